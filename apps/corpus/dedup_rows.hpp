// The rows that the stages of `dedup` read and write. The other pipelines share some of them.
#pragma once

#include <cstdint>
#include <mr/mr.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "report_text.hpp"
#include "shingles.hpp"
#include "text_hash.hpp"

namespace corpus {

using mr::View;
using std::uint64_t;

struct Document {
  View text;
  std::optional<View> id;
  MR_COLUMNS(text, id)
};

// The lower half of a text's hash is its node in the graph of links, so all copies of a text are
// one node. If two texts have the same node, two groups become one, and Decide tells the texts
// apart by the other half.
struct Signature {
  View file;  // see Escaped()
  uint64_t position = 0;
  std::optional<View> id;
  bool against = false;
  uint64_t length = 0;
  uint64_t node = 0, hash_high = 0;
  mr::Binary sketch, values;      // see sketch.hpp
  std::optional<uint64_t> group;  // set by Gather
  MR_COLUMNS(file, position, id, against, length, node, hash_high, sketch, values, group)
};

struct NodeSketch {
  uint64_t node = 0;
  mr::Binary sketch;
  MR_COLUMNS(node, sketch)
};

// Links a node that shares a band to a node of its group: the smallest, once Groups has converged.
struct Link {
  uint64_t node = 0, group = 0;
  MR_COLUMNS(node, group)
};

struct Removal {
  View file;
  uint64_t position = 0;
  std::optional<View> id;
  View kept_file;
  uint64_t kept_position = 0;
  std::optional<View> kept_id;
  double similarity = 0;
  MR_COLUMNS(file, position, id, kept_file, kept_position, kept_id, similarity)
};

struct RemovedPlace {
  View file;
  uint64_t position = 0;
  MR_COLUMNS(file, position)
};

struct CutPlace {
  View file;
  uint64_t position = 0;
  // The begin and end offsets of each piece to remove. Null if the whole document is removed.
  std::optional<std::vector<std::uint32_t>> cuts;
  MR_COLUMNS(file, position, cuts)
};

// What Sign has read of a file, and Write must read again.
struct SignedFile {
  View file;
  uint64_t documents = 0, digest = 0;
  MR_COLUMNS(file, documents, digest)
};

// A sum, so that the digest of a file does not depend on its splits.
struct FileDigest {
  uint64_t documents = 0, sum = 0;

  void Add(const TextHash& hash, uint64_t position) {
    ++documents;
    sum += MixHash(hash.low, hash.high + position);
  }
};

// The file that a map is reading. One task may read several, or only a split of one.
class CurrentFile {
 public:
  // Call it for each document. When the file changes, it first calls leave().
  void Follow(const mr::Task& task, const auto& leave) {
    if (task.input_name == path_) return;
    leave();
    path_ = task.input_name;
    name_ = Escaped(path_);
  }
  const std::string& name() const { return name_; }

  void Add(const TextHash& hash, uint64_t position) { read_.Add(hash, position); }
  // The documents that were added since the last call.
  FileDigest TakeDigest() { return std::exchange(read_, {}); }

 private:
  std::string path_, name_;
  FileDigest read_;
};

// A statistic for the later stages. The kinds are:
//   documents             `number` documents of `file` were read
//   digest                `number` is the sum of their FileDigest
//   removed               `number` of them were removed
//   example               `text` describes the removal at the position `number`
// Only in dedup:
//   copies                `text` names a kept document with `number` copies
// Only in dedup-paragraphs and decontaminate:
//   bytes, removed bytes  `number` bytes of text in `file`
//   shortened, marked     `number` of its documents
//   frequent              `text` is in `number` documents; `file` only decides ties
//   test set              `number` documents match the test set `text`
//   ignored               `number` test items are too short
struct Tally {
  View kind, file;
  uint64_t number = 0;
  View text;
  MR_COLUMNS(kind, file, number, text)
};

// Tallies are JSON lines, so that all Parquet files in a stage's directory have the same schema.
inline std::string TallyLine(View kind, View file, uint64_t number, View text) {
  return "{\"kind\":" + mr::json_text(kind) + ",\"file\":" + mr::json_text(file) +
         ",\"number\":" + std::to_string(number) + ",\"text\":" + mr::json_text(text) + "}";
}
inline void WriteTally(mr::Out& out, View kind, View file, uint64_t number, View text = "") {
  out.to("tally").line(TallyLine(kind, file, number, text));
}

// How many examples per file and frequent paragraphs the summary shows. Tasks need write no more.
inline constexpr uint64_t kExamples = 2, kFrequentShown = 5;

// Sign and Write must agree on which records are bad.
struct DocumentColumns {
  mr::ColumnParam text{"text", "the column with the document"};
  mr::IdParam id{"id", "a column that the list of removals repeats"};

  static void CheckSize(const Document& document) {
    constexpr std::size_t kBytesMax = 256u << 20;
    if (document.text.size() <= kBytesMax) return;
    throw mr::BadRecord("the document has " + WithCommas(document.text.size()) +
                        " bytes, but the limit is 256 MiB");
  }
};

}  // namespace corpus
