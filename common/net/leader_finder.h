// Chooses which of several coordinators to ask. Pure: no clock, socket or random device.
//
// The candidates come from the configuration, which may be read again, and from the members
// themselves. So a client that knows only one of three members finds the other two if that one
// dies.
//
// Order: the last member that answered, then the one that a member names as the leader, then the
// others, shuffled. A hint (a named leader) is followed only if
//   - its term is not older than the newest known one,
//   - it does not name a member that has just been silent in that term, and
//   - fewer than two hints in a row have been followed. After two, the client pauses and asks the
//     next member, so that two members that name each other cannot trap it.
// Refusals come at once, so the pauses after them grow from 50 ms to 500 ms, with jitter: an
// election takes no longer. A timeout needs no further pause.
//
// A leader's term is stored by a majority, and a member's term never decreases. So if a majority
// names older terms than a leader that has answered, the group was set up again, and the known
// terms are forgotten.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/base/clock.h"

namespace mr::net {

class LeaderFinder {
 public:
  using RandomBelow = std::function<uint64_t(uint64_t bound)>;  // uniform in [0, bound)

  // `endpoints`: as for RequestChannel::Connect, at least one.
  LeaderFinder(std::vector<std::string> endpoints, RandomBelow random);

  const std::string& current() const { return current_; }  // the member to ask next
  Time ask_at() const { return ask_at_; }                  // the earliest time to ask it
  const std::vector<std::string>& given() const { return given_; }
  bool several() const { return known_.size() > 1; }

  // Replaces the configured list. If it no longer contains current(), a new entry is asked next. An
  // unchanged list has no effect.
  void SetGiven(std::vector<std::string> endpoints);

  // current() does not lead. `leader`: the member that it names as the leader of `term`, without a
  // key; may be empty.
  void OnNotLeader(const std::string& leader, uint64_t term, Time now);
  // current() could not be reached, or did not answer in time.
  void OnSilence();
  // `members` as in wire::Response. False: the answer comes from an older leader than the newest
  // known one and must be ignored. A coordinator that is not replicated is always believed: it may
  // have been set up again, so that its epochs start over.
  bool OnAnswer(uint64_t epoch, const std::vector<std::string>& members);

 private:
  void Shuffle(std::vector<std::string>& endpoints);
  void Learn(const std::vector<std::string>& members);
  void ForgetTermsIfGroupIsNew(uint64_t term);
  void Next();
  void Pause(Time now);

  std::vector<std::string> given_;    // shuffled
  std::vector<std::string> members_;  // from the newest answer
  std::vector<std::string> known_;    // given_, then the members_ that are not in it
  RandomBelow random_;
  std::string current_;
  size_t next_ = 0;    // in known_
  size_t tried_ = 0;   // members asked without success since the last pause or answer
  uint32_t hops_ = 0;  // hints followed since then
  // newest_term_ comes from hints and answers, newest_epoch_ from answers only. Answers are
  // compared only with answers: a member that was cut off during its campaign may name a term that
  // has no leader.
  uint64_t newest_term_ = 0;
  uint64_t newest_epoch_ = 0;
  // The members_ that have named a term before newest_epoch_ since the last accepted answer.
  std::vector<std::string> behind_;
  // The member that did not answer, and the newest term known at that time. Other members name it
  // as the leader until they notice.
  std::string silent_;
  uint64_t silent_term_ = 0;
  Duration backoff_{};
  Time ask_at_{};
};

// `endpoint` with its key. Members know each other's addresses without keys, so the key comes from
// `list`. If `endpoint` is not in `list` and has no key of its own, it gets `other_key`, which may
// be empty.
std::string WithKeyOf(const std::vector<std::string>& list, const std::string& endpoint,
                      const std::string& other_key);

// "tcp://a:1, tcp://b:1 or tcp://c:1", without keys.
std::string EndpointsText(const std::vector<std::string>& endpoints);

}  // namespace mr::net
