#include "worker/table/parquet/module/pages.h"

#include <arrow/buffer.h>
#include <arrow/io/interfaces.h>
#include <parquet/column_page.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "worker/table/parquet/module/problem.h"
#include "worker/table/parquet/module/snappy.h"

namespace mr::parquet_module {

FileBytes::FileBytes(const mr_parquet_source& source, CountingPool& pool)
    : source_(source), pool_(pool), budget_(source.in_store ? source.memory_bytes / 2 : 0) {
  pool_.set_reclaim([this] { return HalveBudget(); });
}

void FileBytes::Announce(std::vector<ByteRange> ranges) {
  ranges_ = std::move(ranges);
  Plan();
}

std::vector<ByteRange> FileBytes::ReadsFor(std::vector<ByteRange> ranges) const {
  // All columns advance at the same pace, so windows are needed in order of relative position.
  std::multimap<double, ByteRange> by_position;
  for (const Span& span : SpansOf(std::move(ranges))) {
    const auto [begin, end] = span.range;
    for (int64_t at = begin; at < end && span.window_bytes > 0; at += span.window_bytes) {
      by_position.emplace(static_cast<double>(at - begin) / static_cast<double>(end - begin),
                          ByteRange{at, std::min(end, at + span.window_bytes)});
    }
  }
  std::vector<ByteRange> reads;
  reads.reserve(by_position.size());
  for (const auto& [position, window] : by_position) reads.push_back(window);
  return reads;
}

std::vector<FileBytes::Span> FileBytes::SpansOf(std::vector<ByteRange> ranges) const {
  constexpr int64_t kGapBytesMax = (1 << 20) - 1;
  std::ranges::sort(ranges, {}, &ByteRange::begin);
  const auto bytes_held = [&](int64_t window) {
    int64_t sum = 0;
    for (const ByteRange& range : ranges) sum += std::min(window, range.size());
    return sum;
  };
  int64_t window = budget_;
  while (bytes_held(window) > budget_) window = window * 7 / 8;
  int64_t spare = budget_ - bytes_held(window);

  std::vector<Span> spans;
  bool last_is_whole = false;
  for (const ByteRange& range : ranges) {
    const bool whole = range.size() <= window;
    const int64_t gap = spans.empty() ? 0 : range.begin - spans.back().range.end;
    if (whole && last_is_whole && gap <= std::min(kGapBytesMax, spare)) {
      Span& span = spans.back();
      span.range.end = std::max(span.range.end, range.end);
      span.window_bytes = span.range.size();
      span.merged = true;
      spare -= std::max<int64_t>(gap, 0);
    } else {
      spans.push_back({range, window, false, {}, nullptr});
    }
    last_is_whole = whole;
  }
  return spans;
}

bool FileBytes::HalveBudget() {
  if (std::none_of(spans_.begin(), spans_.end(), [](const Span& span) { return !!span.buffer; }))
    return false;
  budget_ /= 2;
  Plan();
  return true;
}

void FileBytes::Read(int64_t offset, int64_t size, uint8_t* to) {
  while (size > 0) {
    const auto behind = std::partition_point(
        spans_.begin(), spans_.end(), [&](const Span& span) { return span.range.begin <= offset; });
    if (behind == spans_.begin() || offset >= behind[-1].range.end) return Fetch(offset, size, to);
    Span& span = behind[-1];
    if (offset < span.held.begin || offset >= span.held.end) {
      const int64_t begin = span.merged ? span.range.begin : offset;
      const ByteRange wanted{begin, std::min(span.range.end, begin + span.window_bytes)};
      span.held = {};
      span.buffer = nullptr;
      if (!span.merged && wanted.size() <= size) return Fetch(offset, size, to);
      if (wanted.size() + 64 > pool_.available()) {  // Arrow rounds sizes up
        budget_ /= 2;
        Plan();
        continue;
      }
      span.buffer = ValueOf(arrow::AllocateBuffer(wanted.size(), &pool_));
      Fetch(wanted.begin, wanted.size(), span.buffer->mutable_data());
      span.held = wanted;
    }
    const int64_t step = std::min(size, span.held.end - offset);
    std::memcpy(to, span.buffer->data() + (offset - span.held.begin), step);
    offset += step;
    to += step;
    size -= step;
  }
}

void FileBytes::Fetch(int64_t offset, int64_t size, uint8_t* to) const {
  if (source_.read(source_.host, offset, size, to) != 0) Throw(MR_PARQUET_CALLBACK, "");
}

int64_t FirstByteOf(const parquet::ColumnChunkMetaData& chunk) {
  // Some writers set the offset of a dictionary that does not exist to 0. Others leave it out, and
  // give the dictionary's offset as that of the data.
  const int64_t dictionary = chunk.has_dictionary_page() ? chunk.dictionary_page_offset() : 0;
  const int64_t data = chunk.data_page_offset();
  return dictionary > 0 && dictionary < data ? dictionary : data;
}

Chunk Chunk::Of(const parquet::FileMetaData& footer, int row_group, int column, int64_t data_end) {
  using Version = parquet::ApplicationVersion;
  const auto group = footer.RowGroup(row_group);
  const auto entry = group->ColumnChunk(column);
  Chunk chunk;
  chunk.column = footer.schema()->Column(column);
  if (!entry->file_path().empty()) {
    Throw(MR_PARQUET_UNSUPPORTED,
          "its data is in another file, " + entry->file_path() + "; name that file as the input");
  }
  chunk.codec = entry->compression();
  if (!entry->can_decompress()) {
    Throw(MR_PARQUET_UNSUPPORTED, "the codec " + arrow::util::Codec::GetCodecAsString(chunk.codec) +
                                      " is not supported; write the file with zstd or snappy");
  }
  const int64_t begin = FirstByteOf(*entry);
  const int64_t size = entry->total_compressed_size();
  if (begin < 4 || begin > data_end || size <= 0 || size > data_end - begin)
    ThrowDamaged("the footer places the column outside of the file's data");
  if (entry->type() != chunk.column->physical_type())
    ThrowDamaged("the footer gives the column two different types");
  chunk.range = {begin, begin + size};
  // These versions of parquet-mr did not count the dictionary's header.
  if (footer.writer_version().VersionLt(Version::PARQUET_816_FIXED_VERSION()))
    chunk.range.end = std::min(data_end, chunk.range.end + 100);
  chunk.always_compressed =
      footer.writer_version().VersionLt(Version::PARQUET_CPP_10353_FIXED_VERSION());
  chunk.levels = chunk.column->max_repetition_level() > 0 ? entry->num_values() : group->num_rows();
  if (chunk.levels < group->num_rows()) ThrowDamaged("the footer gives it fewer values than rows");
  chunk.uncompressed_bytes = std::max<int64_t>(entry->total_uncompressed_size(), 0);
  return chunk;
}

// The bytes of a chunk. A page is read together with the header that follows it. Unlike Arrow's
// buffered stream, this one keeps no buffer of a page's size between pages.
class ChunkStream final : public arrow::io::InputStream {
 public:
  ChunkStream(ByteRange range, FileBytes& file, CountingPool& pool, int64_t read_ahead_bytes)
      : left_(range), file_(file), pool_(pool), ahead_(read_ahead_bytes) {}

  // While this is set, Read() returns buffers that have a size but no bytes.
  void SkipPageBodies(bool skips) { skips_ = skips; }

  // Arrow first asks for a size that suits almost any header, and for more if that was too little.
  arrow::Result<std::string_view> Peek(int64_t size) override { return Look(size); }
  std::string_view Look(int64_t size) {
    if (size <= parquet::kDefaultPageHeaderSize) size = std::min(size, ahead_);
    size = std::min(size, left_.size());
    if (size == 0) return {};
    Hold(size, ahead_);
    return {buffer_->data_as<char>() + (left_.begin - held_.begin), static_cast<size_t>(size)};
  }

  arrow::Result<std::shared_ptr<arrow::Buffer>> Read(int64_t size) override {
    if (size < 0 || size > left_.size()) ThrowDamaged("a page ends behind its column");
    if (skips_) {
      left_.begin += size;
      return std::make_shared<arrow::Buffer>(nullptr, size);
    }
    Hold(size, ahead_);
    auto bytes = arrow::SliceBuffer(buffer_, left_.begin - held_.begin, size);
    left_.begin += size;
    if (size > ahead_) Replace(held_.end - left_.begin);
    return bytes;
  }

  arrow::Result<int64_t> Read(int64_t size, void* to) override {
    std::memcpy(to, ValueOf(Read(size))->data(), size);
    return size;
  }
  arrow::Result<int64_t> Tell() const override { return left_.begin; }
  arrow::Status Close() override { return arrow::Status::OK(); }
  bool closed() const override { return false; }

 private:
  void Hold(int64_t size, int64_t more) {
    if (!buffer_ || left_.begin + size > held_.end) Replace(std::min(size + more, left_.size()));
  }

  // Makes a buffer with the next `size` bytes. No byte of the file is read twice.
  void Replace(int64_t size) {
    std::shared_ptr<arrow::Buffer> next = ValueOf(arrow::AllocateBuffer(size, &pool_));
    const int64_t kept = std::clamp<int64_t>(held_.end - left_.begin, 0, size);
    if (kept > 0)
      std::memcpy(next->mutable_data(), buffer_->data() + (left_.begin - held_.begin), kept);
    file_.Read(left_.begin + kept, size - kept, next->mutable_data() + kept);
    buffer_ = std::move(next);
    held_ = {left_.begin, left_.begin + size};
  }

  ByteRange left_;
  FileBytes& file_;
  CountingPool& pool_;
  const int64_t ahead_;
  bool skips_ = false;
  ByteRange held_;
  std::shared_ptr<arrow::Buffer> buffer_;
};

namespace {

// The size of the next page after decompression, or 0 if it is unknown. Arrow tells it only after
// it has allocated that much. It is the second of the Thrift integers with which a header begins.
int64_t AnnouncedPageBytes(ChunkStream& stream) {
  constexpr char kNextFieldIsInt32 = 0x15;
  const std::string_view header = stream.Look(8);
  if (header.size() < 8 || header[0] != kNextFieldIsInt32 || header[2] != kNextFieldIsInt32)
    return 0;
  int64_t zigzag = 0;
  for (int i = 0; i < 5; ++i) {
    zigzag |= int64_t{header[3 + i] & 0x7f} << (7 * i);
    if ((header[3 + i] & 0x80) == 0) break;
  }
  return zigzag / 2;
}

std::unique_ptr<parquet::PageReader> OpenPages(const Chunk& chunk,
                                               std::shared_ptr<ChunkStream> stream,
                                               CountingPool& pool, bool decodes) {
  parquet::ReaderProperties properties(&pool);
  properties.set_page_checksum_verification(decodes);
  properties.set_thrift_string_size_limit(
      std::min<int64_t>(chunk.range.size(), parquet::kDefaultMaxPageHeaderSize));
  const bool decompresses = decodes && chunk.codec != parquet::Compression::SNAPPY;
  return parquet::PageReader::Open(std::move(stream), chunk.levels,
                                   decompresses ? chunk.codec : parquet::Compression::UNCOMPRESSED,
                                   properties, *chunk.column, chunk.always_compressed);
}

constexpr char kPageTooLarge[] = "a page claims more bytes than the footer gives the whole column";

// Returns the next page. Checks its value count, and subtracts the count from `levels_left`.
std::shared_ptr<parquet::Page> NextCountedPage(parquet::PageReader& pages, int64_t& levels_left) {
  std::shared_ptr<parquet::Page> page = pages.NextPage();
  if (!page) ThrowDamaged("the pages have fewer values than the footer says");
  if (page->type() == parquet::PageType::DICTIONARY_PAGE) return page;
  levels_left -= static_cast<const parquet::DataPage&>(*page).num_values();
  if (levels_left < 0) ThrowDamaged("the pages have more values than the footer says");
  return page;
}

int64_t CheckedEntries(const parquet::Page& dictionary, int64_t bytes) {
  const int64_t entries = static_cast<const parquet::DictionaryPage&>(dictionary).num_values();
  if (entries > bytes) ThrowDamaged("the dictionary claims more values than it has bytes");
  return entries;
}

}  // namespace

PageSource::PageSource(const Chunk& chunk, FileBytes& file, CountingPool& pool,
                       int64_t read_ahead_bytes)
    : chunk_(chunk),
      pool_(pool),
      stream_(std::make_shared<ChunkStream>(chunk.range, file, pool, read_ahead_bytes)),
      levels_left_(chunk.levels) {}

// Arrow calls this between the header and the body of each data page.
bool PageSource::SkipsPage(int64_t levels) {
  const bool skips = levels_to_skip_ > 0 && levels <= levels_to_skip_;
  stream_->SkipPageBodies(skips && seeks_);
  if (!skips) {
    levels_to_skip_ = 0;
    return false;
  }
  levels_to_skip_ -= levels;
  levels_left_ -= levels;
  skipped_levels_ += levels;
  return true;
}

// Replaces the bytes of `page`. `announced_bytes` is needed only for a dictionary, and may be 0.
void PageSource::DecompressSnappy(parquet::Page& page, int64_t announced_bytes) {
  constexpr char kCorrupt[] = "a page has corrupt Snappy data";
  int64_t level_bytes = 0;  // at the front, and not compressed
  if (page.type() == parquet::PageType::DATA_PAGE_V2) {
    const auto& data = static_cast<const parquet::DataPageV2&>(page);
    if (!data.is_compressed()) return;
    level_bytes =
        int64_t{data.definition_levels_byte_length()} + data.repetition_levels_byte_length();
  }
  if (level_bytes < 0 || level_bytes > page.size()) ThrowDamaged("a page ends within its levels");
  const std::span stream(page.data() + level_bytes, page.data() + page.size());
  // Some writers store no stream if a page has no values.
  const std::optional<size_t> value_bytes = stream.empty() ? 0 : Snappy::SizeOf(stream);
  if (!value_bytes) ThrowDamaged(kCorrupt);
  const int64_t bytes = level_bytes + static_cast<int64_t>(*value_bytes);
  if (page.type() != parquet::PageType::DICTIONARY_PAGE)
    announced_bytes = static_cast<const parquet::DataPage&>(page).uncompressed_size();
  if (announced_bytes > bytes) ThrowDamaged("a page claims more bytes than its Snappy data has");
  if (bytes > INT32_MAX || (announced_bytes != 0 && bytes != announced_bytes))
    ThrowDamaged(kCorrupt);
  if (stream.empty()) return;

  if (!decompressed_) decompressed_ = ValueOf(arrow::AllocateResizableBuffer(bytes, &pool_));
  Check(decompressed_->Resize(bytes, /*shrink_to_fit=*/false));
  uint8_t* const values = std::copy_n(page.data(), level_bytes, decompressed_->mutable_data());
  const bool has_numbers = chunk_.column->physical_type() != parquet::Type::BYTE_ARRAY;
  const auto decompress = has_numbers ? Snappy::Decompress<true> : Snappy::Decompress<false>;
  if (!decompress(stream, {values, *value_bytes})) ThrowDamaged(kCorrupt);
  page = parquet::Page(decompressed_, page.type());  // the members of the subclass stay
}

std::shared_ptr<parquet::Page> PageSource::NextPage() {
  // Some writers leave out the size of a chunk, or understate it. Ordinary pages are harmless.
  constexpr int64_t kOrdinaryPageBytes = 2 << 20;
  while (levels_left_ > 0) {
    const int64_t announced_bytes = AnnouncedPageBytes(*stream_);
    if (chunk_.uncompressed_bytes > 0 &&
        announced_bytes > std::max(chunk_.uncompressed_bytes, kOrdinaryPageBytes))
      ThrowDamaged(kPageTooLarge);
    if (!pages_) pages_ = OpenPages(chunk_, stream_, pool_, /*decodes=*/true);
    if (levels_to_skip_ > 0) {
      pages_->set_data_page_filter(
          [this](const parquet::DataPageStats& page) { return SkipsPage(page.num_values); });
    }
    std::shared_ptr<parquet::Page> page = NextCountedPage(*pages_, levels_left_);
    if (chunk_.codec == parquet::Compression::SNAPPY) DecompressSnappy(*page, announced_bytes);
    if (page->type() == parquet::PageType::DICTIONARY_PAGE) {
      CheckedEntries(*page, page->size());
      // Frees the buffers, which would otherwise stay as large as the dictionary.
      pages_ = nullptr;
      decompressed_ = nullptr;
      return page;
    }
    const auto& data = static_cast<const parquet::DataPage&>(*page);
    encoding_ = data.encoding();
    if (data.num_values() > 0) return page;  // Arrow treats an empty page as the end
  }
  return nullptr;
}

PageSurvey SurveyPages(const Chunk& chunk, FileBytes& file, CountingPool& pool) {
  const auto stream =
      std::make_shared<ChunkStream>(chunk.range, file, pool, PageSource::kReadAheadBytesMax);
  stream->SkipPageBodies(true);
  const auto pages = OpenPages(chunk, stream, pool, /*decodes=*/false);
  PageSurvey survey;
  int64_t total_bytes = 0;
  for (int64_t levels_left = chunk.levels; levels_left > 0; ++survey.pages) {
    const int64_t bytes = AnnouncedPageBytes(*stream);
    total_bytes += bytes;
    if (chunk.uncompressed_bytes > 0 && total_bytes > chunk.uncompressed_bytes)
      ThrowDamaged(kPageTooLarge);
    const std::shared_ptr<parquet::Page> page = NextCountedPage(*pages, levels_left);
    survey.stored_bytes = std::max<int64_t>(survey.stored_bytes, page->size());
    if (page->type() == parquet::PageType::DICTIONARY_PAGE) {
      survey.dictionary_bytes = bytes;
      survey.dictionary_entries = CheckedEntries(*page, bytes);
      continue;
    }
    const auto& data = static_cast<const parquet::DataPage&>(*page);
    survey.data_bytes = std::max(survey.data_bytes, bytes);
    const bool shares_prefixes = data.encoding() == parquet::Encoding::DELTA_BYTE_ARRAY;
    survey.shares_prefixes |= shares_prefixes;
    if (shares_prefixes || data.encoding() == parquet::Encoding::DELTA_LENGTH_BYTE_ARRAY)
      survey.delta_levels = std::max<int64_t>(survey.delta_levels, data.num_values());
  }
  return survey;
}

}  // namespace mr::parquet_module
