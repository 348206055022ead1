#include "packaging/docgen/reference/json_data.h"

#include "submit/gen/data_files.h"
#include "submit/gen/kinds.h"
#include "submit/gen/sorted_output.h"
#include "submit/project/project.h"

namespace mr {
namespace {

std::string ProjectText() {
  const submit::ProjectTemplate& from = submit::ProjectTemplates().front();
  const std::string name = "wordcount";
  return DumpJson(
      submit::ProjectJson({"/home/alice/wordcount", from.name, submit::MakeProject(from, name),
                           submit::NextCommands(from, name, "/opt/mr", "mrsubmit"), ""}));
}

// What `gen KIND` prints for a small data set. Few words and users keep its lists short.
std::string ManifestOf(std::string_view kind, uint64_t size_bytes) {
  submit::DataRequest request;
  request.size_bytes = size_bytes;
  request.vocabulary = {"tea", "milk", "coffee"};
  for (const submit::DataKind& each : submit::DataKinds()) {
    if (each.name != kind) continue;
    const submit::Dataset data = each.make(request);
    submit::Counts counts(data.counts);
    std::string text;
    for (const submit::DataFile& file : submit::CutIntoFiles(data, 1, each.sizes, request.seed)) {
      for (uint64_t unit = file.begin; unit < file.end; ++unit)
        data.tables[file.table].append(unit, text, counts);
    }
    Json content{{"files", 1}, {"size_bytes", text.size()}};
    content.update(data.answers(counts));
    return DumpJson(submit::MakeManifest(kind, request.seed, content));
  }
  return "{}";
}

std::string SortedText() {
  submit::TeraOrder order;
  order.records = 10'000;
  order.checksum = 0x1388'2f6a'9c04;
  order.out_of_order = 1;
  return DumpJson(submit::SortedJson("/data/out/sorted", order,
                                     {"record 2 of part-r-00001 has a smaller key than the record "
                                      "before it (1 record out of order)"}));
}

}  // namespace

std::vector<JsonExample> DataExamples() {
  return {
      {"`mrsubmit new NAME`",
       "One line.",
       {ProjectText()},
       {{"next", "the commands that build, test and run the project in its directory"}}},
      {"`mrsubmit new --list`", "One line.", {DumpJson(submit::TemplatesJson())}, {}},
      {"`mrsubmit gen`",
       "One line, which is also the content of `manifest.json`. The fields after `records` depend "
       "on the kind of data.",
       {ManifestOf("text", 100'000), ManifestOf("tera", 100'000), ManifestOf("tsv", 2'000),
        ManifestOf("skew", 100'000)},
       {{"top_words", "the ten most frequent ones"},
        {"checksum", "the sum of the records' CRC-32; it does not depend on their order"},
        {"bad_records", "orders without a valid amount"},
        {"orphans", "orders of users who do not exist"},
        {"cents", "of all other orders"},
        {"top_users", "the ten who spent most"},
        {"key", "the most frequent one"},
        {"sum", "of all numbers"}}},
      {"`mrsubmit verify --sorted`",
       "One line.",
       {SortedText()},
       {{"duplicates", "records with the same key as the record before"},
        {"out_of_order", "records with a smaller key than the record before"},
        {"checksum", "as in `mrsubmit gen tera`"},
        {"problems", "everything that is wrong"}}},
  };
}

}  // namespace mr
