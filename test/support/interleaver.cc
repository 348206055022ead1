#include "test/support/interleaver.h"

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/common_interface_defs.h>
#endif

#include <algorithm>
#include <utility>

#include "common/base/logging.h"

namespace mr::test {
namespace {

constexpr size_t kStackBytes = 256u << 10;

Interleaver* g_running = nullptr;                    // for Enter(), which cannot have an argument
std::vector<std::unique_ptr<char[]>> g_free_stacks;  // making them costs more than a run

// AddressSanitizer must know the current stack, or it cannot clear the frames that an exception
// leaves. Returns the stack that it knew before.
stack_t AnnounceStack([[maybe_unused]] const stack_t& next) {
  stack_t previous{};
#ifdef __SANITIZE_ADDRESS__
  void* fake_stack = nullptr;
  const void* bottom = nullptr;
  __sanitizer_start_switch_fiber(&fake_stack, next.ss_sp, next.ss_size);
  __sanitizer_finish_switch_fiber(fake_stack, &bottom, &previous.ss_size);
  previous.ss_sp = const_cast<void*>(bottom);
#endif
  return previous;
}

}  // namespace

size_t Interleaver::Start(std::function<void()> body) {
  auto strand = std::make_unique<Strand>();
  strand->body = std::move(body);
  if (g_free_stacks.empty())
    g_free_stacks.push_back(std::make_unique_for_overwrite<char[]>(kStackBytes));
  strand->stack = std::move(g_free_stacks.back());
  g_free_stacks.pop_back();
  CHECK_EQ(::getcontext(&strand->context), 0);
  strand->context.uc_stack.ss_sp = strand->stack.get();
  strand->context.uc_stack.ss_size = kStackBytes;
  strand->context.uc_link = &main_;  // Enter() must return, or ThreadSanitizer keeps its frame
  ::makecontext(&strand->context, &Interleaver::Enter, 0);
  strands_.push_back(std::move(strand));
  alive_.push_back(strands_.size() - 1);
  return strands_.size() - 1;
}

void Interleaver::Run() {
  while (!alive_.empty()) {
    current_ = alive_[pick_(alive_.size())];
    g_running = this;
    const stack_t own = AnnounceStack(strands_[current_]->context.uc_stack);
    CHECK_EQ(::swapcontext(&main_, &strands_[current_]->context), 0);
    AnnounceStack(own);
    Strand& strand = *strands_[current_];
    if (strand.body) continue;
    // It has ended.
    g_free_stacks.push_back(std::move(strand.stack));
    std::erase(alive_, current_);
  }
}

void Interleaver::Yield() {
  const size_t next = alive_[pick_(alive_.size())];
  if (next == current_) return;
  ucontext_t& from = strands_[current_]->context;
  current_ = next;
  AnnounceStack(strands_[next]->context.uc_stack);
  CHECK_EQ(::swapcontext(&from, &strands_[next]->context), 0);
}

void Interleaver::Enter() {
  Interleaver& self = *g_running;
  self.strands_[self.current_]->body();
  self.strands_[self.current_]->body = nullptr;
}

}  // namespace mr::test
