// The part of the server that tells clients about the members.
#include <utility>

#include "common/base/strings.h"
#include "coordinator/server/server.h"

namespace mr::coordinator {

// A disk that is silent now can only be another member's: this one would wait for its own. So the
// own one is mentioned afterwards.
void Server::ShowSilentDisks(wire::ClusterResponse& cluster) const {
  constexpr Duration kMentionFor = std::chrono::minutes(10);
  const auto elapsed = [](Duration duration) {
    return StrCat(std::chrono::duration_cast<std::chrono::seconds>(duration).count(), " s");
  };
  const Replica& replica = parts_.replica;
  for (const GroupMember& member : replica.group().members) {
    const Duration silence = replica.disk_silence_of(member.node);
    if (silence == Duration()) continue;
    cluster.alarms.push_back(
        StrCat("member ", member.node.value, ": its disk has not answered for ", elapsed(silence)));
  }
  const auto last = replica.disk() ? replica.disk()->last_silence() : std::nullopt;
  if (!last) return;
  const auto& [end, length] = *last;
  const Duration ago = parts_.clock.Read().mono - end;
  if (ago > kMentionFor) return;
  cluster.alarms.push_back(
      StrCat("the disk of the coordinator's state directory did not answer for ", elapsed(length),
             ", until ", elapsed(ago), " ago"));
}

void Server::ShowMembers(wire::ClusterResponse& cluster) const {
  const Replica& replica = parts_.replica;
  if (std::string refused = DescribeRefused(parts_.state.refused()); !refused.empty())
    cluster.alarms.push_back(std::move(refused));
  ShowSilentDisks(cluster);
  cluster.protocol = wire::ProtocolText(parts_.state.state().minor);
  if (replica.group().alone()) return;
  cluster.term = replica.term().value;
  cluster.commit_index = replica.commit().value;
  cluster.applied_index = replica.applied().value;
  const std::vector<PeerStatus> peers = replica.peers();
  for (const GroupMember& member : replica.group().members) {
    wire::MemberView view;
    view.node = member.node.value;
    view.endpoint = member.endpoint.substr(0, member.endpoint.find('#'));
    view.answers = member.node == replica.self();
    view.leads =
        member.node == replica.leader().node && (!view.answers || replica.hears_majority());
    view.http = replica.http_of(member.node);
    if (const auto minor = replica.minor_of(member.node)) {
      view.protocol = wire::ProtocolText(*minor);
      if (!wire::WorkTogether(*minor, wire::OwnMinor()))
        cluster.alarms.push_back(StrCat("member ", member.node.value, " speaks protocol ",
                                        view.protocol, ", and the others ",
                                        wire::ProtocolText(wire::OwnMinor()),
                                        ": install the version in between on all members first"));
    }
    view.match_index = view.answers ? replica.applied().value : 0;
    for (const PeerStatus& peer : peers) {
      if (peer.node != member.node) continue;
      view.answers = peer.answers;
      view.match_index = peer.match.value;
    }
    cluster.members.push_back(std::move(view));
  }
}

}  // namespace mr::coordinator
