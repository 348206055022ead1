// The jobs of the pipeline dedup.toml, in its order.
//
// Documents are ordered: those of `against` first, then the longest, then by path and position. A
// document is removed only if it matches an earlier one that is kept. Pairs, Groups and Gather only
// bring together the documents that could match; Decide applies the rule.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <mr/mr.hpp>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "external_sort.hpp"
#include "kept_documents.hpp"
#include "link_forest.hpp"
#include "minhash.hpp"
#include "report_text.hpp"
#include "text_hash.hpp"

namespace corpus {
namespace {

using mr::View;
using std::uint64_t;

// ---- the rows

struct Document {
  View text;
  std::optional<View> id;
  MR_COLUMNS(text, id)
};

// The lower half of a text's hash is its node in the graph of links, so all copies of a text are
// one node. If two texts have the same node, two groups become one, which changes no decision.
struct Signature {
  View file;  // see Escaped()
  uint64_t position = 0;
  std::optional<View> id;
  bool against = false;
  uint64_t length = 0;
  uint64_t node = 0, hash_high = 0;
  mr::Binary bands, values;       // as in Fingerprint
  std::optional<uint64_t> group;  // set by Gather
  MR_COLUMNS(file, position, id, against, length, node, hash_high, bands, values, group)
};

struct Bands {
  uint64_t node = 0;
  mr::Binary bands;
  MR_COLUMNS(node, bands)
};

// A node that may have a match, and a node of its group. Groups ends with the smallest one.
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

// A fact for the summary. The kinds are:
//   documents  `number` documents of `file` were signed
//   removed    `number` of them were removed
//   example    `text` describes the removal at the position `number`
//   copies     `text` names a kept document with `number` copies
struct Tally {
  View kind, file;
  uint64_t number = 0;
  View text;
  MR_COLUMNS(kind, file, number, text)
};

// As JSON lines, so that the directory of a stage has only one kind of Parquet files.
void WriteTally(mr::Out& out, View kind, View file, uint64_t number, View text = "") {
  out.to("tally").line("{\"kind\":\"", kind, "\",\"file\":", mr::json_text(file),
                       ",\"number\":", number, ",\"text\":", mr::json_text(text), '}');
}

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

// ---- sign

struct Sign : mr::MapOnly {
  static constexpr const char* kHelp = "writes the place and the hashes of each document";
  static constexpr bool kExactOffsets = true;  // Write finds a document by its position
  using Input = mr::Rows<Document>;
  using Output = mr::Rows<Signature>;
  enum class Match { kNear, kExact };

  DocumentColumns columns;
  mr::Param<Match> match{"match",
                         "which duplicates to find",
                         {{"near", Match::kNear}, {"exact", Match::kExact}},
                         Match::kNear};
  mr::Param<std::uint32_t> words{"words", "words in a shingle", 5};
  mr::Param<std::uint32_t> bands{"bands", "bands of a signature", 14};
  mr::Param<std::uint32_t> rows{"rows", "MinHash values in a band", 8};
  mr::Param<bool> fold_digits{"fold_digits", "all numbers count as the same word", false};

  void setup(Task&) {
    if (*words < 1 || *words > kMaxShingleWords)
      throw mr::Fatal("-P words must be from 1 to " + WithCommas(kMaxShingleWords));
    const uint64_t values = uint64_t{*bands} * *rows;
    if (values < 1 || values > kMaxMinHashValues)
      throw mr::Fatal("-P bands times -P rows must be from 1 to " + WithCommas(kMaxMinHashValues));
    if (*match == Match::kNear)
      hasher_.emplace(MinHashOptions{*words, *bands, *rows, *fold_digits});
  }

  void map(const Document& document, Out& out) {
    DocumentColumns::CheckSize(document);
    if (task().input_name != path_) {
      finish(out);
      path_ = task().input_name;
      row_.file = file_ = Escaped(path_);
      row_.against = task().input_tag == "against";
    }
    const TextHash hash = HashText(document.text);
    row_.position = task().record_offset();
    row_.id = document.id;
    row_.length = document.text.size();
    row_.node = hash.low;
    row_.hash_high = hash.high;
    row_.bands.bytes.clear();
    row_.values.bytes.clear();
    if (hasher_ && hasher_->Sign(document.text)) {
      row_.bands.bytes = BytesOf(hasher_->bands());
      row_.values.bytes = BytesOf(hasher_->signature());
    }
    out.row(row_);
    if (!row_.against) ++documents_;
  }

  void finish(Out& out) {
    if (documents_ > 0) WriteTally(out, "documents", file_, std::exchange(documents_, 0));
  }

 private:
  template <class T>
  static View BytesOf(std::span<const T> items) {
    return {reinterpret_cast<const char*>(items.data()), items.size_bytes()};
  }

  std::optional<MinHasher> hasher_;
  std::string path_, file_;
  Signature row_;
  uint64_t documents_ = 0;  // of that file
};

// ---- pairs and groups

// The reduces get the numbers that belong to one number in ascending order, and write links.
struct LinkingJob : mr::Job<std::tuple<uint64_t, uint64_t>, mr::None, mr::First<1>> {
  using Output = mr::Rows<Link>;

  void setup(Task& task) { forest_.SetBudget(task.memory_budget() / 8); }
  void finish(Out& out) { forest_.Flush(Writer{out}); }

 protected:
  void Join(uint64_t a, uint64_t b, Out& out) { forest_.Link(a, b, Writer{out}); }

 private:
  struct Writer {
    void operator()(uint64_t node, uint64_t root) const { out.row(Link{node, root}); }
    Out& out;
  };
  LinkForest forest_;
};

struct Pairs : LinkingJob {
  static constexpr const char* kHelp = "links the documents that share a band or a text";
  using Input = mr::Rows<Bands>;

  void map(const Bands& row, Emit& emit) {
    if (row.bands.size() == 0) emit({row.node, row.node}, {});
    ForEachBand(row.bands.view(), [&](uint64_t band) { emit({band, row.node}, {}); });
  }

  // Copies of the first member link it to itself.
  void reduce(uint64_t /*band*/, Values& members, Out& out) {
    const uint64_t first = std::get<1>(members.key());
    std::optional<uint64_t> previous;
    for (members.advance(); !members.done(); members.advance()) {
      const uint64_t member = std::get<1>(members.key());
      if (member != previous) Join(first, member, out);
      previous = member;
    }
  }
};

// One round of finding connected components. A node with a smaller neighbour joins all of its
// neighbours, so paths shrink to half their length even if the forest holds only a few links.
struct Groups : LinkingJob {
  static constexpr const char* kHelp = "moves links towards the smallest member of their group";
  using Input = mr::Rows<Link>;
  mr::Counter changed{"changed"};

  void map(const Link& link, Emit& emit) {
    emit({link.node, link.group}, {});
    if (link.node != link.group) emit({link.group, link.node}, {});
  }

  void reduce(uint64_t node, Values& neighbours, Out& out) {
    uint64_t previous = std::min(std::get<1>(neighbours.key()), node);
    Join(node, previous, out);
    if (previous == node) return;  // each larger neighbour keeps its link to this root
    for (; !neighbours.done(); neighbours.advance()) {
      const uint64_t neighbour = std::get<1>(neighbours.key());
      if (neighbour == previous || neighbour == node) continue;
      Join(node, neighbour, out);
      ++changed;
      previous = neighbour;
    }
  }
};

// ---- gather

// The key is the node, and whether the value is more than a group.
struct Gather : mr::Job<std::tuple<uint64_t, bool>, Signature, mr::First<1>> {
  static constexpr const char* kHelp = "gives signatures their groups, and drops the others";
  using Input = std::tuple<mr::TaggedRows<"signatures", Signature>, mr::TaggedRows<"links", Link>>;
  using Output = mr::Rows<Signature>;

  void map(const Signature& signature, Emit& emit) { emit({signature.node, true}, signature); }
  void map(const Link& link, Emit& emit) {
    Signature only_group;
    only_group.group = link.group;
    emit({link.node, false}, only_group);
  }

  void reduce(uint64_t /*node*/, Values& values, Out& out) {
    if (std::get<1>(values.key())) return;
    const std::optional<uint64_t> group = values.value().group;
    for (Signature signature : values) {
      if (signature.group) continue;
      signature.group = group;
      out.row(signature);
    }
  }
};

// ---- decide

// The group, and the order of the rule: not of `against`, length, file, position.
using Rank = std::tuple<uint64_t, bool, mr::Desc<uint64_t>, View, uint64_t>;
// The id, the two halves of the text's hash, bands and values.
using Content = std::tuple<std::optional<View>, uint64_t, uint64_t, View, View>;

struct Decide : mr::Job<Rank, Content, mr::First<1>> {
  static constexpr const char* kHelp = "lists the documents that match an earlier, kept one";
  using Input = mr::Rows<Signature>;
  using Output = mr::Rows<Removal>;
  mr::Param<double> similarity{"similarity", "the least share of equal MinHash values", 0.75};

  void setup(Task& task) {
    if (!(*similarity >= 0 && *similarity <= 1))
      throw mr::Fatal("-P similarity must be from 0 to 1, for instance 0.75");
    budget_bytes_ = std::min<uint64_t>(task.memory_budget() / 2, uint64_t{32} << 30);
    removals_ = std::make_unique<ExternalSort>(std::string(task.scratch_dir) + "/removals",
                                               task.memory_budget() / 8);
  }

  void map(const Signature& s, Emit& emit) {
    emit({s.group.value_or(0), !s.against, {s.length}, s.file, s.position},
         {s.id, s.node, s.hash_high, s.bands.view(), s.values.view()});
  }

  void reduce(uint64_t /*group*/, Values& documents, Out&) {
    kept_.Clear();
    for (uint64_t seen = 0; !documents.done(); documents.advance(), ++seen) {
      if (kept_.bytes() > budget_bytes_) RefuseGroup(seen, documents);
      const auto [group, may_go, length, file, position] = documents.key();
      const auto [id, node, hash_high, bands, values] = documents.value();
      const Fingerprint text{{node, hash_high}, bands, values};
      if (!may_go && kept_.FindEqual(text.hash) != nullptr) continue;
      const auto match = may_go ? kept_.Find(text, *similarity) : KeptDocuments::Match();
      if (match.kept == nullptr) {
        kept_.Add(text, {&Intern(file), position, std::optional<std::string>(id)});
        continue;
      }
      KeptDocuments::Document& kept = *match.kept;
      removals_->Add(mr::encode(
          Removal{file, position, id, *kept.file, kept.position, kept.id, match.similarity}));
      // The last rule makes the choice independent of the order of the groups.
      if (++kept.copies < most_copies_) continue;
      std::string place = PlaceText(*kept.file, kept.position, kept.id);
      if (kept.copies > most_copies_ || place < most_copied_) most_copied_ = std::move(place);
      most_copies_ = kept.copies;
    }
  }

  // An encoded row sorts like its columns.
  void finish(Out& out) {
    constexpr uint64_t kExamples = 2;
    std::string file;
    uint64_t removed = 0;  // from that file
    mr::Arena arena;
    removals_->Drain([&](View bytes) {
      arena.clear();
      const auto row = mr::decode<Removal>(bytes, arena);
      out.row(row);
      if (row.file != file) {
        if (removed > 0) WriteTally(out, "removed", file, std::exchange(removed, 0));
        file = row.file;
      }
      if (removed++ >= kExamples) return;
      WriteTally(out, "example", file, row.position,
                 PlaceText(row.file, row.position, row.id) + " matches " +
                     PlaceText(row.kept_file, row.kept_position, row.kept_id));
    });
    if (removed > 0) WriteTally(out, "removed", file, removed);
    WriteTally(out, "copies", "", most_copies_, most_copied_);
  }

 private:
  const std::string& Intern(View file) {
    const auto known = files_.find(file);
    return known != files_.end() ? *known : *files_.emplace(file).first;
  }

  [[noreturn]] void RefuseGroup(uint64_t seen, Values& rest) const {
    for (; !rest.done(); rest.advance()) ++seen;
    throw mr::Fatal("a group of " + WithCommas(seen) +
                    " linked documents is too large: the first " + WithCommas(kept_.size()) +
                    " that are kept fill half of the task's memory. Raise --task-memory, or link "
                    "fewer documents with more -P rows");
  }

  uint64_t budget_bytes_ = 0;
  KeptDocuments kept_;
  std::set<std::string, std::less<>> files_;
  std::unique_ptr<ExternalSort> removals_;
  uint64_t most_copies_ = 0;
  std::string most_copied_;
};

// ---- summary

// The key is the file, and the kind, number and text of a tally.
struct Summary : mr::Job<std::tuple<View, View, uint64_t, View>, mr::None, mr::First<1>> {
  static constexpr const char* kHelp = "writes the summary that mrsubmit make prints";
  using Input = mr::Rows<Tally>;

  void map(const Tally& tally, Emit& emit) {
    emit({tally.file, tally.kind, tally.number, tally.text}, {});
    if (tally.kind != "copies") return;
    const View path = task().input_name;
    emit({"", "directory", 0, path.substr(0, path.rfind('/'))}, {});
  }

  void reduce(View file, Values& tallies, Out&) {
    uint64_t documents = 0, removed = 0, example_count = 0;
    std::string examples;
    for (; !tallies.done(); tallies.advance()) {
      const auto [same_file, kind, number, text] = tallies.key();
      if (kind == "documents") documents += number;
      if (kind == "removed") removed += number;
      if (kind == "example" && example_count++ < 2) examples.append("\t").append(text) += '\n';
      if (kind == "directory") list_ = text;
      if (kind == "copies" && number > most_copies_) {
        most_copies_ = number;
        most_copied_ = text;
      }
    }
    documents_ += documents;
    removed_ += removed;
    if (removed == 0) return;
    const std::string share = std::string(file) + ": " + Percent(removed, documents) + " removed";
    if (const double ratio = 1.0 * removed / static_cast<double>(documents); ratio > top_ratio_) {
      top_ratio_ = ratio;
      most_affected_ = share;
    }
    if (10 * removed > 9 * documents && ++emptied_files_ <= kWarningsMax)
      warnings_ += "warning\t" + share + ", for example:\n" + examples;
  }

  void finish(Out& out) {
    out.line(WithCommas(documents_),
             documents_ == 1 ? " document: " : " documents: ", WithCommas(documents_ - removed_),
             " kept, ", WithCommas(removed_), " removed (", Percent(removed_, documents_), ')');
    if (removed_ == 0) return;
    out.line("most copies\t", WithCommas(most_copies_), " of ", most_copied_);
    out.line("most affected\t", most_affected_);
    out.line("why\tmrsubmit cat ", ShellWord(Escaped(list_)));
    out.text(warnings_);
    if (emptied_files_ > kWarningsMax)
      out.line("warning\t", WithCommas(emptied_files_), " files in all have lost more than 90 %");
  }

 private:
  static constexpr uint64_t kWarningsMax = 3;
  uint64_t documents_ = 0, removed_ = 0, most_copies_ = 0, emptied_files_ = 0;
  double top_ratio_ = 0;
  std::string most_copied_, most_affected_, list_, warnings_;
};

// ---- write

struct Write : mr::Filter<Document> {
  static constexpr const char* kHelp = "copies each file without its removed documents";
  DocumentColumns columns;
  mr::SideRows<RemovedPlace> removals{"removals", "the output of Decide"};
  mr::Counter kept{"kept"}, removed{"removed"};

  bool keep(const Document& document) {
    DocumentColumns::CheckSize(document);
    if (file_.empty()) {
      file_ = Escaped(task().input_name);
      Load(0);
    }
    const bool stays = next_ == positions_.size() || positions_[next_] != task().record_offset();
    ++(stays ? kept : removed);
    if (!stays && ++next_ == positions_.size() && has_more_) Load(positions_.back() + 1);
    return stays;
  }

  // The engine notices other changes of the file by its size and time.
  void finish(Out&) {
    if (next_ == positions_.size()) return;
    throw mr::Fatal(PlaceText(file_, positions_[next_], std::nullopt) +
                    " is listed for removal, but no document begins there: the file has changed "
                    "since it was signed. Run the pipeline with --force sign");
  }

 private:
  // Reads this file's removals from the position `from` on, as many as the budget allows.
  void Load(uint64_t from) {
    const std::size_t count_max = task().memory_budget() / 256;
    uint64_t end = UINT64_MAX;
    positions_.clear();
    removals.between<&RemovedPlace::file>(file_, file_, [&](const RemovedPlace& place) {
      if (place.position < from || place.position >= end) return;
      positions_.push_back(place.position);
      if (positions_.size() < 2 * count_max) return;
      std::sort(positions_.begin(), positions_.end());
      end = positions_[count_max];
      positions_.resize(count_max);
    });
    std::sort(positions_.begin(), positions_.end());
    has_more_ = end != UINT64_MAX;
    next_ = 0;
  }

  std::string file_;
  std::vector<uint64_t> positions_;
  std::size_t next_ = 0;
  bool has_more_ = false;
};

MR_JOB(Sign);
MR_JOB(Pairs);
MR_JOB(Groups);
MR_JOB(Gather);
MR_JOB(Decide);
MR_JOB(Summary);
MR_JOB(Write);

}  // namespace
}  // namespace corpus
