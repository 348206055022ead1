// What the client uploads before it submits or changes a job: plugins, and pages of inputs. Only a
// group stores them; the single coordinator has both plugins from its start.
#include <utility>

#include "common/base/hash.h"
#include "common/wire/codec.h"
#include "test/sim/cluster.h"
#include "test/sim/plugins.h"

namespace mr::sim {
namespace {

constexpr size_t kPieceBytes = 200;

}  // namespace

// Moves all inputs but the first into pages of one to three.
void Cluster::PageInputs(Wanted& job) {
  std::vector<wire::InputFile>& inputs = job.spec.inputs;
  wire::InputPage page;
  for (size_t i = 1; i < inputs.size(); ++i) {
    page.inputs.push_back(inputs[i]);
    if (i + 1 == inputs.size() || page.inputs.size() > world_.random().Below(3))
      job.input_pages.push_back(wire::Encode(std::exchange(page, {})));
  }
  inputs.resize(1);
}

void Cluster::PlanUploads(Wanted& job) {
  if (options_.members == 1) return;
  const bool is_mended = job.id || job.spec.config.code.plugin_sha256 == kMendedPlugin.sha256;
  const auto& [bytes, sha256] = is_mended ? kMendedPlugin : kFaultyPlugin;
  job.uploads = {{sha256, bytes.size(), 0, bytes}};
  if (job.id) return;
  for (const std::string& page : job.input_pages)
    job.uploads.push_back({Sha256Hex(page), page.size(), 0, page, /*is_input_page=*/true});
}

void Cluster::SendUpload(size_t index) {
  wire::PutBlobRequest piece = wanted_[index].uploads.front();
  if (!piece.is_input_page) piece.bytes = piece.bytes.substr(piece.offset, kPieceBytes);
  CallCoordinator(index, next_request_++, std::move(piece));
}

// After an error, which a faulty disk causes, the client starts over a little later.
void Cluster::HearUpload(size_t index, const wire::ResponseBody& answer) {
  std::deque<wire::PutBlobRequest>& uploads = wanted_[index].uploads;
  const auto* put = std::get_if<wire::PutBlobResponse>(&answer);
  uploads.front().offset = put == nullptr ? 0 : put->received_bytes;
  if (put == nullptr) return;
  if (put->complete) uploads.pop_front();
  SendNext(index);
}

}  // namespace mr::sim
