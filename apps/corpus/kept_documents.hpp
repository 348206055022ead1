// The rule of `dedup`: which of the documents that were kept so far does the next one match?
#pragma once

#include <cstdint>
#include <cstring>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "minhash.hpp"
#include "text_hash.hpp"

namespace corpus {

// The hashes of a text. `bands` and `values` are empty if the text can only match exactly.
struct Fingerprint {
  TextHash hash;
  std::string_view bands;   // 8 bytes each
  std::string_view values;  // 2 bytes each
};

// Calls visit(hash) for each band.
template <class Visit>
void ForEachBand(std::string_view bands, Visit visit) {
  for (std::uint64_t band = 0; bands.size() >= sizeof band; bands.remove_prefix(sizeof band)) {
    std::memcpy(&band, bands.data(), sizeof band);
    visit(band);
  }
}

class KeptDocuments {
 public:
  // Bounds the work for a document, however many others share a band with it.
  static constexpr std::uint32_t kComparedPerBand = 64;

  struct Document {
    const std::string* file = nullptr;
    std::uint64_t position = 0;
    std::optional<std::string> id = {};
    std::uint64_t copies = 0;  // documents that were removed as its duplicates
  };
  struct Match {
    Document* kept = nullptr;  // null: none
    double similarity = 0;
  };

  Document* FindEqual(const TextHash& hash) {
    Document* equal = nullptr;
    ForEachEntry(hash.low, [&](std::uint32_t index) {
      if (kept_[index].hash == hash) equal = &kept_[index].document;
    });
    return equal;
  }

  // Returns the document with the same text, or else the most similar document that shares a band
  // and reaches `least_similarity`. The earliest document wins a tie.
  Match Find(const Fingerprint& text, double least_similarity) {
    if (Document* const equal = FindEqual(text.hash)) return {equal, 1};
    ++searches_;
    std::size_t best = kNone, best_count = 0;
    ForEachBand(text.bands, [&](std::uint64_t band) {
      ForEachEntry(band, [&](std::uint32_t index) {
        Kept& other = kept_[index];
        if (other.last_search == searches_ || other.values.size() != text.values.size()) return;
        other.last_search = searches_;
        const std::size_t count = CountEqualValues(text.values, other.values);
        if (count < best_count || (count == best_count && index > best)) return;
        best = index;
        best_count = count;
      });
    });
    if (best == kNone) return {};
    const double similarity = 2.0 * best_count / static_cast<double>(text.values.size());
    return similarity >= least_similarity ? Match{&kept_[best].document, similarity} : Match();
  }

  void Add(const Fingerprint& text, Document document) {
    bytes_ += sizeof(Kept) + text.values.size() + (document.id ? document.id->size() : 0);
    kept_.push_back({std::move(document), text.hash, std::string(text.values)});
    AddEntry(text.hash.low);
    ForEachBand(text.bands, [&](std::uint64_t band) {
      std::uint32_t earlier = 0;
      ForEachEntry(band, [&](std::uint32_t) { ++earlier; });
      if (earlier < kComparedPerBand) AddEntry(band);
    });
  }

  void Clear() {
    kept_.clear();
    entries_.clear();
    buckets_.assign(kBucketsMin, kNone);
    bytes_ = 0;
  }

  std::size_t size() const { return kept_.size(); }
  // The caller must stop before 2^32 entries, which take 64 GiB.
  std::uint64_t bytes() const {
    return bytes_ + entries_.size() * sizeof(Entry) + buckets_.size() * sizeof(std::uint32_t);
  }

 private:
  static constexpr std::uint32_t kNone = UINT32_MAX;
  static constexpr std::size_t kBucketsMin = 32;

  struct Kept {
    Document document;
    TextHash hash;
    std::string values;
    std::uint64_t last_search = 0;  // so that several common bands cost one comparison
  };
  // An entry of the chained hash table that maps the hashes of bands and texts to documents.
  struct Entry {
    std::uint64_t key;
    std::uint32_t index, next;
  };

  std::uint32_t& BucketOf(std::uint64_t key) { return buckets_[key & (buckets_.size() - 1)]; }

  template <class Visit>
  void ForEachEntry(std::uint64_t key, Visit visit) {
    for (std::uint32_t at = BucketOf(key); at != kNone; at = entries_[at].next) {
      if (entries_[at].key == key) visit(entries_[at].index);
    }
  }

  // Maps `key` to the newest document.
  void AddEntry(std::uint64_t key) {
    entries_.push_back({key, static_cast<std::uint32_t>(kept_.size() - 1), kNone});
    std::size_t first = entries_.size() - 1;
    if (entries_.size() > buckets_.size()) {
      buckets_.assign(2 * buckets_.size(), kNone);
      first = 0;
    }
    for (auto at = static_cast<std::uint32_t>(first); at < entries_.size(); ++at)
      entries_[at].next = std::exchange(BucketOf(entries_[at].key), at);
  }

  std::deque<Kept> kept_;
  std::deque<Entry> entries_;
  std::vector<std::uint32_t> buckets_ = std::vector<std::uint32_t>(kBucketsMin, kNone);
  std::uint64_t bytes_ = 0;  // of kept_
  std::uint64_t searches_ = 0;
};

}  // namespace corpus
