#include "submit/gen/sorted_output.h"

#include "common/base/parallel.h"
#include "common/base/strings.h"
#include "submit/views/output_reader.h"

namespace mr::submit {
namespace {

Result<TeraOrder> ReadOrder(Env& env, const std::string& path) {
  if (path.ends_with(".parquet")) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat(path, " is Parquet, but --sorted checks only the records of terasort"));
  }
  TeraOrderCheck check;
  MR_RETURN_IF_ERROR(ReadOutputFile(env, path, [&](std::string_view bytes) {
    check.Take(bytes);
    return true;
  }));
  const Result<TeraOrder> order = check.End();
  return order ? order : Fail(InContext(path, order.error()));
}

}  // namespace

Result<SortedOutput> ReadSortedOutput(Env& env, const std::string& directory) {
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> parts,
                      OutputParts(env, directory, std::nullopt));
  std::vector<TeraOrder> orders(parts.size());
  MR_RETURN_IF_ERROR(RunInParallel(parts.size(), ProcessorCount(), [&](size_t i, size_t) {
    return ReadOrder(env, parts[i]).map([&](const TeraOrder& order) { orders[i] = order; });
  }));
  SortedOutput output;
  for (size_t i = 0; i < parts.size(); ++i) {
    const uint64_t before = output.order.records;
    output.order.Add(orders[i]);
    if (output.order.out_of_order > 0 && output.first_wrong.empty()) {
      output.first_wrong =
          StrCat("record ", output.order.first_wrong - before + 1, " of ", BaseName(parts[i]));
    }
  }
  return output;
}

Json SortedJson(const std::string& directory, const TeraOrder& order,
                const std::vector<std::string>& problems) {
  Json line = JsonLine("sorted");
  line.update({{"output", directory},
               {"ok", problems.empty()},
               {"records", order.records},
               {"duplicates", order.duplicates},
               {"out_of_order", order.out_of_order},
               {"checksum", JsonBits(order.checksum)},
               {"problems", problems}});
  return line;
}

}  // namespace mr::submit
