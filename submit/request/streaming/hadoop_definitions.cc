#include "submit/request/streaming/hadoop_definitions.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "common/base/strings.h"
#include "common/options/option.h"

namespace mr::submit {
namespace {

tl::unexpected<Error> WrongDefinition(std::string text) {
  return Fail(ErrorCode::kInvalidArgument, std::move(text));
}

// Hadoop's keys in both spellings, and what they set here: an option of `mrsubmit stream`, or a
// parameter of its plugin. Neither: the functions below read the key.
struct Key {
  std::string_view name, old_name, option = {}, param = {};
};
constexpr std::string_view kInputClass = "mapreduce.job.inputformat.class";
constexpr std::string_view kPartitionerClass = "mapreduce.job.partitioner.class";
constexpr std::string_view kComparatorClass = "mapreduce.job.output.key.comparator.class";
constexpr std::string_view kCodecClass = "mapreduce.output.fileoutputformat.compress.codec";
constexpr std::string_view kCompress = "mapreduce.output.fileoutputformat.compress";
constexpr std::string_view kOrder = "mapreduce.partition.keycomparator.options";
constexpr std::string_view kPartition = "mapreduce.partition.keypartitioner.options";
constexpr std::string_view kPartitionFields = "num.key.fields.for.partition";
constexpr std::string_view kLinesPerMap = "mapreduce.input.lineinputformat.linespermap";
constexpr std::string_view kIgnoreKey = "stream.map.input.ignoreKey";
constexpr std::string_view kSplitSize = "mapreduce.input.fileinputformat.split.maxsize";
constexpr std::string_view kTimeout = "mapreduce.task.timeout";
constexpr std::string_view kExitMatters = "stream.non.zero.exit.is.failure";
constexpr std::string_view kMapSeparator = "stream.map.output.field.separator";
constexpr std::array kKeys = {
    Key{"mapreduce.job.reduces", "mapred.reduce.tasks", "reducers"},
    Key{"mapreduce.job.name", "mapred.job.name", "name"},
    Key{"mapreduce.map.maxattempts", "mapred.map.max.attempts", "max-attempts"},
    Key{kSplitSize, "mapred.max.split.size", "split-size"},
    Key{"stream.stderr.reporter.prefix", "", "reporter-prefix"},
    Key{"stream.num.map.output.key.fields", "", "key-fields"},
    Key{kMapSeparator, "", "separator"},
    Key{"stream.reduce.input.field.separator", "", "", "reducer_separator"},
    Key{"stream.num.reduce.output.key.fields", "", "", "result_key_fields"},
    Key{"stream.reduce.output.field.separator", "", "", "result_separator"},
    Key{"mapreduce.output.textoutputformat.separator", "mapred.textoutputformat.separator",
        "output-separator"},
    Key{"mapreduce.input.keyvaluelinerecordreader.key.value.separator",
        "key.value.separator.in.input.line", "", "input_separator"},
    Key{kInputClass, "mapred.input.format.class"},
    Key{"mapreduce.job.outputformat.class", "mapred.output.format.class"},
    Key{kPartitionerClass, "mapred.partitioner.class"},
    Key{kComparatorClass, "mapred.output.key.comparator.class"},
    Key{kCodecClass, "mapred.output.compression.codec"},
    Key{kCompress, "mapred.output.compress"},
    Key{kOrder, "mapred.text.key.comparator.options"},
    Key{kPartition, "mapred.text.key.partitioner.options"},
    Key{kPartitionFields, ""},
    Key{kLinesPerMap, "mapred.line.input.format.linespermap"},
    Key{kIgnoreKey, ""},
    Key{kTimeout, "mapred.task.timeout"},
    Key{kExitMatters, ""},
    Key{"stream.map.input", ""},
};

// Keys whose value names a class, and the classes that have a meaning here.
struct Classes {
  std::string_view key, option, known;
};
constexpr std::array kClasses = {
    Classes{kInputClass, "-inputformat",
            "TextInputFormat KeyValueTextInputFormat NLineInputFormat"},
    Classes{"mapreduce.job.outputformat.class", "-outputformat", "TextOutputFormat"},
    Classes{kPartitionerClass, "-partitioner", "HashPartitioner KeyFieldBasedPartitioner"},
    Classes{kComparatorClass, kComparatorClass, "KeyFieldBasedComparator"},
    Classes{kCodecClass, kCodecClass, "DefaultCodec GzipCodec ZStandardCodec"},
    Classes{"stream.map.input", "-io", "text"},
};

// The definitions by their new names.
class Values {
 public:
  void Set(std::string_view key, std::string value) {
    values_[std::string(key)] = std::move(value);
  }
  std::string Get(std::string_view key) const {
    const auto found = values_.find(std::string(key));
    return found == values_.end() ? "" : found->second;
  }
  // Without its package.
  std::string Class(std::string_view key) const {
    const std::string name = Get(key);
    return name.substr(name.rfind('.') + 1);  // npos + 1 is 0
  }

 private:
  std::map<std::string, std::string> values_;
};

Status CheckClasses(const Values& values) {
  for (const Classes& row : kClasses) {
    const std::string name = values.Class(row.key);
    const std::vector<std::string_view> known = Split(row.known, ' ');
    if (name.empty() || std::ranges::count(known, name) > 0) continue;
    const bool is_input = row.key == kInputClass;
    return WrongDefinition(StrCat(row.option, " ", Printable(values.Get(row.key)),
                                  " has no meaning here; known: ",
                                  Join(std::vector<std::string>(known.begin(), known.end()), ", "),
                                  is_input ? ". For other files, see --input-format" : ""));
  }
  return {};
}

// What the mapper gets. With any format but the first, this includes the key.
void ReadInputForm(const Values& values, HadoopDefinitions& read) {
  const std::string format = values.Class(kInputClass);
  const std::string ignore = values.Get(kIgnoreKey);
  const bool is_text = format.empty() || format == "TextInputFormat";
  const bool with_key = ignore.empty() ? !is_text : ignore == "false";
  if (format == "KeyValueTextInputFormat") {
    read.params["input"] = with_key ? "pairs" : "values";
  } else if (with_key) {
    read.params["input"] = "offsets";
  }
  if (format != "NLineInputFormat") return;
  // Small splits, so that the lines are spread over many tasks.
  constexpr uint64_t kBytesPerLine = 64;
  const std::string given = values.Get(kLinesPerMap);
  const std::string lines = given.empty() ? "1" : given;
  read.params["lines_per_command"] = lines;
  const Result<uint64_t> count = ParseNumber(Range{Unit::kCount, 1, 1'000'000'000}, lines);
  if (count) read.options.emplace("split-size", StrCat(*count * kBytesPerLine));
}

// Both have an effect only with their class.
Status ReadOrderAndPartition(const Values& values, HadoopDefinitions& read) {
  const std::string order = values.Get(kOrder);
  if (!values.Get(kComparatorClass).empty() && !order.empty()) read.options["sort-fields"] = order;
  std::string partition = values.Get(kPartition);
  const std::string fields = values.Get(kPartitionFields);
  if (partition.empty() && !fields.empty()) partition = StrCat("-k1,", fields);
  if (values.Class(kPartitionerClass) != "KeyFieldBasedPartitioner" || partition.empty()) return {};
  constexpr std::string_view kFromTheFirst = "-k1,";
  const bool is_known =
      partition.starts_with(kFromTheFirst) &&
      partition.find_first_not_of("0123456789", kFromTheFirst.size()) == std::string::npos;
  if (!is_known)
    return WrongDefinition(
        StrCat(kPartition, "=", Printable(partition),
               ": only the first fields can choose the reduce task, as with -k1,2"));
  read.options["partition-fields"] = partition.substr(kFromTheFirst.size());
  return {};
}

void ReadSwitches(const Values& values, HadoopDefinitions& read) {
  if (values.Get(kExitMatters) == "false") read.options["accept-exit"] = "any";
  if (values.Get(kCompress) == "true")
    read.options["compress-output"] =
        values.Class(kCodecClass) == "ZStandardCodec" ? "zstd" : "gzip";
  const std::string timeout = values.Get(kTimeout);
  if (!timeout.empty()) read.options["task-timeout"] = timeout == "0" ? "365d" : timeout + "ms";
  // There, this concerns only the mapper's lines.
  if (values.Get(kMapSeparator).empty()) return;
  for (const char* const each : {"reducer_separator", "result_separator"})
    read.params.emplace(each, "\\t");
}

}  // namespace

Result<HadoopDefinitions> ReadDefinitions(const std::vector<std::string>& definitions) {
  HadoopDefinitions read;
  Values values;
  for (const std::string& definition : definitions) {
    const size_t equals = std::min(definition.find('='), definition.size());
    const std::string key = definition.substr(0, equals);
    const std::string value = definition.substr(std::min(equals + 1, definition.size()));
    const auto known = std::ranges::find_if(
        kKeys, [&](const Key& each) { return each.name == key || each.old_name == key; });
    if (known == kKeys.end()) {
      read.unused.push_back(key);
      continue;
    }
    values.Set(known->name, value);
    if (!known->option.empty()) read.options[std::string(known->option)] = value;
    if (!known->param.empty()) read.params[std::string(known->param)] = value;
  }
  MR_RETURN_IF_ERROR(CheckClasses(values));
  MR_RETURN_IF_ERROR(ReadOrderAndPartition(values, read));
  ReadInputForm(values, read);
  ReadSwitches(values, read);
  return read;
}

}  // namespace mr::submit
