#include "submit/views/byte_progress.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "submit/views/progress.h"

namespace mr::submit {
namespace {

constexpr Duration kFirstByteFrame = std::chrono::milliseconds(300);
constexpr Duration kRedraw = std::chrono::milliseconds(100);
constexpr size_t kBarWidth = 30;

}  // namespace

ByteProgress::ByteProgress(const Console& console, std::string what, uint64_t total_bytes)
    : console_(console),
      what_(std::move(what)),
      total_bytes_(total_bytes),
      next_(std::chrono::steady_clock::now() + kFirstByteFrame) {}

ByteProgress::~ByteProgress() {
  const MutexLock lock(mutex_);
  if (drawn_) console_.Err(NewLine());
}

std::string ByteProgress::NewLine() const {
  const Style& style = console_.err_style();
  return style.Command("G") + style.Command("K");
}

void ByteProgress::Add(uint64_t bytes) {
  const MutexLock lock(mutex_);
  done_bytes_ += bytes;
  const bool shows = console_.err_is_terminal() && !console_.quiet() && !console_.json();
  const Time now = std::chrono::steady_clock::now();
  if (!shows || now < next_) return;
  next_ = now + kRedraw;
  Draw();
}

void ByteProgress::Draw() {
  const uint64_t total = std::max(total_bytes_, done_bytes_);  // the files may have grown
  const double fraction =
      total == 0 ? 1 : static_cast<double>(done_bytes_) / static_cast<double>(total);
  const std::string line = StrCat(what_, "  ", Bar(fraction, kBarWidth, console_.err_style()), "  ",
                                  FormatSize(done_bytes_), " of ", FormatSize(total));
  console_.Err(NewLine() + CutToWidth(line, console_.ErrWidth()));
  drawn_ = true;
}

}  // namespace mr::submit
