#include "worker/userjob/window_sink.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "common/base/strings.h"
#include "worker/userjob/fork_guard.h"
#include "worker/userjob/host_scope.h"

namespace mr::worker {

WindowSink::WindowSink(BlackBox& black_box, Consumer consumer, Namer namer, size_t bytes)
    : black_box_(black_box), consumer_(std::move(consumer)), namer_(std::move(namer)) {
  face_.owner = this;
  face_.sink.size = sizeof(mr_sink);
  face_.sink.more = More;
  face_.sink.named = namer_ ? Named : nullptr;
  Resize(bytes);
}

void WindowSink::Resize(size_t bytes) {
  window_.reset();  // the old window is empty: free it before allocating
  window_ = std::make_unique_for_overwrite<char[]>(bytes + kSlackBytes);
  std::memset(window_.get() + bytes, 0, kSlackBytes);
  capacity_ = bytes;
  face_.sink.cursor = window_.get();
  face_.sink.end = window_.get() + bytes;
}

void WindowSink::OfferKeys(KeyConsumer consumer) {
  key_consumer_ = std::move(consumer);
  keys_ = key_consumer_ ? std::make_unique_for_overwrite<mr_input_key[]>(kKeys) : nullptr;
  face_.sink.key_cursor = keys_.get();
  face_.sink.key_end = keys_ ? keys_.get() + kKeys : nullptr;
}

void WindowSink::OfferRows(RowConsumer consumer) {
  row_consumer_ = std::move(consumer);
  face_.sink.write_batch = WriteBatch;
  face_.sink.keep = Keep;
  face_.sink.set = Set;
}

bool WindowSink::Flush() {
  if (failure_) return false;
  char* begin = window_.get();
  char* cursor = face_.sink.cursor;
  face_.sink.cursor = begin;
  if (cursor == begin) return true;
  if (cursor < begin || cursor > begin + capacity_) {
    FailOutside();
    return false;
  }
  auto taken = consumer_(std::string_view(begin, static_cast<size_t>(cursor - begin)));
  if (!taken) Fail(std::move(taken).error());
  return taken.has_value();
}

bool WindowSink::FlushKeys() {
  if (failure_) return false;
  mr_input_key* const begin = keys_.get();
  mr_input_key* const cursor = std::exchange(face_.sink.key_cursor, begin);
  if (cursor == begin) return true;
  if (begin == nullptr || cursor < begin || cursor > begin + kKeys) {
    FailOutside();
    return false;
  }
  auto taken = key_consumer_({begin, cursor});
  if (!taken) Fail(std::move(taken).error());
  return taken.has_value();
}

void WindowSink::FailOutside() {
  Fail(FailureOf(
      wire::FailureCause::kBadOutput,
      "the plugin moved the sink's cursor outside its window: it must call more() before it "
      "writes"));
}

void WindowSink::Fail(wire::Failure failure) {
  if (!failure_) failure_ = std::move(failure);
}

int WindowSink::More(mr_sink* sink, size_t need) {
  WindowSink& self = Of(sink);
  RefuseForkedOff(self.black_box_);
  PhaseScope scope(self.black_box_, MR_PHASE_NONE);
  if (!self.Flush() || !self.FlushKeys()) return 1;
  if (need <= self.capacity_) return 0;
  if (need > kMaxBytes) {
    // Another attempt would exceed it, too.
    self.Fail(FailureOf(
        wire::FailureCause::kFatal,
        StrCat("the plugin tried to write ", FormatSize(need), " at once, above the limit of ",
               FormatSize(kMaxBytes), " per record: emit smaller records")));
    return 1;
  }
  self.Resize(std::min(std::bit_ceil(need), kMaxBytes));
  return 0;
}

// `misuse`: what is wrong with the call, or null.
template <class Take>
int WindowSink::TakeRows(const char* misuse, Take take) {
  RefuseForkedOff(black_box_);
  PhaseScope scope(black_box_, MR_PHASE_NONE);
  if (!Flush()) return 1;  // the consumer must see bytes and rows in the order of their writing
  if (misuse != nullptr) {
    Fail(FailureOf(wire::FailureCause::kBadOutput, misuse));
  } else if (Attempted<void> taken = take(); !taken) {
    Fail(std::move(taken).error());
  }
  return failure_ ? 1 : 0;
}

int WindowSink::WriteBatch(mr_sink* sink, const ArrowSchema* schema, const ArrowArray* batch) {
  WindowSink& self = Of(sink);
  const bool is_complete = schema != nullptr && batch != nullptr;
  return self.TakeRows(is_complete ? nullptr : "the plugin called write_batch() with NULL",
                       [&] { return self.row_consumer_.write_batch(*schema, *batch); });
}

int WindowSink::Keep(mr_sink* sink, const uint8_t* bitmap) {
  WindowSink& self = Of(sink);
  const char* misuse = bitmap == nullptr ? "the plugin called keep() with NULL" : nullptr;
  if (self.black_box_.where.phase != MR_PHASE_MAP)
    misuse = "the plugin called keep() outside map(), where there are no rows to keep";
  return self.TakeRows(misuse, [&] { return self.row_consumer_.keep(bitmap); });
}

int WindowSink::Set(mr_sink* sink, uint32_t row, uint32_t column, mr_bytes value) {
  WindowSink& self = Of(sink);
  const bool has_rows = self.black_box_.where.phase == MR_PHASE_MAP;
  return self.TakeRows(has_rows ? nullptr : "the plugin called set() outside map()",
                       [&] { return self.row_consumer_.set(row, column, value); });
}

mr_sink* WindowSink::Named(mr_sink* sink, mr_bytes name) {
  WindowSink& self = Of(sink);
  PhaseScope scope(self.black_box_, MR_PHASE_NONE);
  if (self.failure_) return nullptr;
  WindowSink* other = self.namer_(std::string_view(name.data, name.size));
  return other == nullptr ? nullptr : &other->abi();
}

}  // namespace mr::worker
