#include "common/net/leader_finder.h"

#include <algorithm>
#include <utility>

#include "common/base/strings.h"
#include "common/socket/endpoint.h"

namespace mr::net {
namespace {

using std::chrono::milliseconds;

constexpr uint32_t kHopsMax = 2;
constexpr Duration kFirstPause = milliseconds(50);
constexpr Duration kLongestPause = milliseconds(500);

bool Contains(const std::vector<std::string>& list, const std::string& endpoint) {
  return std::find(list.begin(), list.end(), endpoint) != list.end();
}

}  // namespace

LeaderFinder::LeaderFinder(std::vector<std::string> endpoints, RandomBelow random)
    : given_(std::move(endpoints)), random_(std::move(random)), backoff_(kFirstPause) {
  Shuffle(given_);
  known_ = given_;
  current_ = known_.front();
  next_ = 1;
}

void LeaderFinder::Shuffle(std::vector<std::string>& endpoints) {
  for (size_t i = endpoints.size(); i > 1; --i) std::swap(endpoints[i - 1], endpoints[random_(i)]);
}

void LeaderFinder::SetGiven(std::vector<std::string> endpoints) {
  if (std::is_permutation(endpoints.begin(), endpoints.end(), given_.begin(), given_.end())) return;
  const std::vector<std::string> before = std::exchange(given_, std::move(endpoints));
  Shuffle(given_);
  Learn(members_);
  if (Contains(given_, current_)) return;
  const auto newcomer =
      std::find_if(given_.begin(), given_.end(),
                   [&](const std::string& endpoint) { return !Contains(before, endpoint); });
  current_ = newcomer == given_.end() ? given_.front() : *newcomer;
  tried_ = 0;
  hops_ = 0;
}

void LeaderFinder::Learn(const std::vector<std::string>& members) {
  members_ = members;
  known_ = given_;
  for (const std::string& member : members_) {
    const std::string keyed = WithKeyOf(given_, member, SplitServerKey(current_).server_key);
    if (ParseEndpoint(SplitServerKey(keyed).endpoint) && !Contains(known_, keyed))
      known_.push_back(keyed);
  }
}

// `term`: the one that current() has named.
void LeaderFinder::ForgetTermsIfGroupIsNew(uint64_t term) {
  if (term == 0 || term >= newest_epoch_) return;
  // Only the addresses in members_ count: given_ may have a second name for the same member.
  const std::string member = SplitServerKey(current_).endpoint;
  if (Contains(members_, member) && !Contains(behind_, member)) behind_.push_back(member);
  // Without members_, the epoch came from a standalone coordinator, which is its own majority.
  if (!members_.empty() && 2 * behind_.size() <= members_.size()) return;
  newest_epoch_ = newest_term_ = 0;
  behind_.clear();
  silent_.clear();
}

void LeaderFinder::OnNotLeader(const std::string& leader, uint64_t term, Time now) {
  ForgetTermsIfGroupIsNew(term);
  const bool fresh = term >= newest_term_;
  newest_term_ = std::max(newest_term_, term);
  ask_at_ = now;
  ++tried_;
  if (fresh && !leader.empty() && ParseEndpoint(SplitServerKey(leader).endpoint)) {
    std::string named = WithKeyOf(known_, leader, SplitServerKey(current_).server_key);
    const bool known_silent = named == silent_ && term <= silent_term_;
    if (named != current_ && !known_silent && hops_ < kHopsMax) {
      ++hops_;
      current_ = std::move(named);
      return;
    }
  }
  if (tried_ >= known_.size() || hops_ >= kHopsMax) Pause(now);
  Next();
}

void LeaderFinder::OnSilence() {
  ++tried_;
  silent_ = current_;
  silent_term_ = newest_term_;
  Next();
}

bool LeaderFinder::OnAnswer(uint64_t epoch, const std::vector<std::string>& members) {
  if (epoch == 0) return true;  // the sender does not know its epoch
  ForgetTermsIfGroupIsNew(epoch);
  const bool alone = members.empty();
  if (!alone && epoch < newest_epoch_) return false;
  newest_epoch_ = epoch;
  newest_term_ = alone ? epoch : std::max(newest_term_, epoch);
  if (members != members_) Learn(members);
  tried_ = 0;
  hops_ = 0;
  backoff_ = kFirstPause;
  behind_.clear();
  silent_.clear();
  return true;
}

void LeaderFinder::Next() {
  for (size_t i = 0; i < known_.size(); ++i) {
    const std::string& candidate = known_[next_++ % known_.size()];
    if (candidate == current_) continue;
    current_ = candidate;
    return;
  }
}

void LeaderFinder::Pause(Time now) {
  const auto half = static_cast<uint64_t>(backoff_.count()) / 2;
  ask_at_ = now + Duration(static_cast<int64_t>(half + random_(half + 1)));
  backoff_ = std::min(2 * backoff_, kLongestPause);
  tried_ = 0;
  hops_ = 0;
}

std::string WithKeyOf(const std::vector<std::string>& list, const std::string& endpoint,
                      const std::string& other_key) {
  const KeyedEndpoint wanted = SplitServerKey(endpoint);
  for (const std::string& known : list) {
    if (SplitServerKey(known).endpoint == wanted.endpoint) return known;
  }
  if (!wanted.server_key.empty() || other_key.empty()) return endpoint;
  return StrCat(endpoint, "#", other_key);
}

std::string EndpointsText(const std::vector<std::string>& endpoints) {
  std::string text;
  for (size_t i = 0; i < endpoints.size(); ++i) {
    if (i > 0) text += i + 1 == endpoints.size() ? " or " : ", ";
    text += SplitServerKey(endpoints[i]).endpoint;
  }
  return text;
}

}  // namespace mr::net
