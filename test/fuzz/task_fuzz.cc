// What a worker reads from a task process, where user code can write anything: the messages on the
// link, and the black box after the task's death. The first byte selects one of them.
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <memory>

#include "common/base/logging.h"
#include "common/wire/codec.h"
#include "test/fuzz/fuzz.h"
#include "test/support/one_of_each.h"
#include "worker/diagnosis/death.h"
#include "worker/diagnosis/examine_death.h"
#include "worker/process/task_link.h"

namespace mr::fuzz {
namespace {

void ReadLink(std::string_view bytes) {
  int ends[2];
  PCHECK(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) == 0);
  worker::FrameSocket link(ends[0]);
  const ssize_t sent = ::send(ends[1], bytes.data(), bytes.size(), 0);
  ::close(ends[1]);
  ssize_t taken = 0;
  for (;;) {
    const auto message = link.Next();
    if (!message) break;
    CHECK(message->has_value()) << "the link is closed, but the worker would wait";
    taken += 4 + static_cast<ssize_t>((*message)->size());
    (void)wire::Decode<wire::FromTaskMessage>(**message);
  }
  CHECK_LE(taken, sent);
}

void ReadBlackBox(std::string_view bytes) {
  const auto box = std::make_unique<worker::BlackBox>();
  std::memcpy(static_cast<void*>(box.get()), bytes.data(), std::min(bytes.size(), sizeof *box));
  box->magic = worker::BlackBox::kMagic;
  const worker::DeathReport death =
      worker::ExamineDeath(*box, SIGSEGV, "the end of the log\n", "/no/mrtask", std::nullopt);
  wire::AttemptOutcome outcome;
  outcome.failure = worker::FailureOfDeath(death, std::nullopt);
  CHECK(!outcome.failure->message.empty());
  // The coordinator keeps it, and shows it.
  CHECK_LT(wire::Encode(wire::FromTaskMessage{wire::AttemptEnded{outcome}}).size(), 100'000u);
}

std::string Framed(const std::string& message) {
  const auto size = static_cast<uint32_t>(message.size());
  std::string frame(sizeof size, '\0');
  std::memcpy(frame.data(), &size, sizeof size);
  return frame + message;
}

}  // namespace

void OneInput(std::string_view bytes) {
  if (bytes.empty()) return;
  bytes[0] % 2 == 0 ? ReadLink(bytes.substr(1)) : ReadBlackBox(bytes.substr(1));
}

std::vector<std::string> Seeds() {
  std::string messages(1, '\0');
  for (const auto& message : test::OneOfEach<wire::FromTaskMessage>())
    messages += Framed(wire::Encode(message));
  worker::BlackBox box;
  box.where.phase = MR_PHASE_MAP;
  box.death = worker::BlackBox::kSignal;
  box.signal_number = SIGSEGV;
  box.frame_count = 2;
  std::strcpy(box.frame_text[0], "/cache/a.so+0x1234 _ZN3Job3mapEv");
  std::strcpy(box.frame_text[1], "0x7fff0000");
  return {messages, std::string(1, '\1').append(reinterpret_cast<char*>(&box), sizeof box)};
}

}  // namespace mr::fuzz
