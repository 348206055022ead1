#include "submit/client/cluster.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <thread>

#include "common/base/hash.h"
#include "common/base/limits.h"
#include "common/base/location.h"
#include "common/base/strings.h"
#include "common/base/user_name.h"
#include "common/net/key_file.h"
#include "common/net/leader_finder.h"
#include "common/net/name_problem.h"
#include "common/options/condition_types.h"
#include "common/options/input_format.h"
#include "common/options/job_options.h"
#include "common/output/archive_kind.h"
#include "common/socket/endpoint.h"
#include "common/wire/codec.h"
#include "common/wire/request_size.h"
#include "common/wire/tables.h"
#include "submit/errors/error_codes.h"
#include "submit/errors/exit_codes.h"
#include "submit/request/inputs/input_pages.h"

namespace mr::submit {
namespace {

constexpr std::string_view kDefaultEndpoint = "tcp://127.0.0.1:4610";
constexpr int64_t kConnectTimeoutMs = 10'000;
constexpr Duration kLookupPatience = std::chrono::milliseconds(500);

Result<net::Security> ReadKeys(const std::string& path) {
  Result<net::Security> keys = net::ReadKeyFile(path);
  if (keys) return keys;
  const bool is_open_to_others = keys.error().code == ErrorCode::kPermission;
  return Fail(kUsage,
              StrCat("--key-file: ", keys.error().text,
                     is_open_to_others ? "" : ". Make one with: mrsubmit config keygen FILE"));
}

// The protocol version that the job needs. The rows of the options declare theirs; this function
// adds what depends on the plugin, the inputs, the stores or a particular value of an option.
ProtocolNeed ProtocolOfJob(const wire::JobSpec& spec) {
  const wire::JobConfig& config = spec.config;
  const ProtocolNeed of_options = ProtocolOfOptions(config);
  if (of_options.minor > 3) return of_options;
  if (config.plan.needs_minor > 3)
    return {4, "sending HTTP headers, or a side table in an archive"};
  if (of_options.minor > 2) return of_options;
  const auto is_read_only = [](const std::string& path) {
    return CapabilitiesOf(path).is_read_only;
  };
  if (std::ranges::any_of(spec.inputs, is_read_only, &wire::InputFile::path) ||
      std::ranges::any_of(config.code.side_files, [&](auto& f) { return is_read_only(f.second); }))
    return {3, "reading from this kind of URL"};
  if (std::ranges::any_of(spec.inputs, IsArchive)) return {3, "reading archives"};
  if (!config.plan.input_breaks.empty()) return {3, "keeping tasks after a file was added"};
  if (where::DiffersInOlderReleases(config)) return {3, "this spelling of --where"};
  if (!config.plan.table_schemas.empty())
    return {std::max(config.plan.needs_minor, 2u), "this Delta Lake or Iceberg table"};
  if (config.reading.files_as_rows) return {2, "--input-format files"};
  if (wire::SplitsByRows(config)) return {2, "--split-lines for tables"};
  if (config.plan.needs_minor > 1) return {2, "a column that a directory gives"};
  if (!config.plan.input_schema.empty() || config.plan.infers_output_schema)
    return {2, "a job that does not declare its columns"};
  // The message must not name --layout dataset, which partitions imply.
  if (!config.writing.partition_by.empty() || config.plan.keeps_partitions)
    return JobOptionNamed("partition-by").traits.protocol;
  if (config.writing.output_format == wire::OutputFormat::kCsv) return {2, "--output-format csv"};
  if (of_options.minor == 2) return of_options;
  if (config.faults.skip_bad_permille > 0) return {2, "--skip-bad-records with a share"};
  if (config.faults.skip_bad_records > kMaxSkipBadRecords)
    return {2, "--skip-bad-records above 100"};
  if (!config.plan.damaged_files.empty()) return {2, "--skip-damaged-files"};

  if (wire::ReadsTables(config.reading)) return {1, "reading tables"};
  if (config.writing.output_format == wire::OutputFormat::kParquet) return {1, "output in Parquet"};
  if (of_options.minor == 1) return of_options;
  if (config.plan.needs_minor > 0) return {1, "an output directory with _work"};
  for (const wire::S3Settings& s3 : config.stores.s3) {
    if (s3.anonymous || s3.requester_pays || !s3.encryption.empty() || !s3.kms_key.empty())
      return {1, "anonymous access, encryption or requester-pays in S3"};
  }
  const bool has_new_codec = std::ranges::any_of(spec.inputs, [](const wire::InputFile& file) {
    return file.compression >= wire::Compression::kDeflate;
  });
  return has_new_codec ? ProtocolNeed{1, "input in deflate or snappy"} : ProtocolNeed{};
}

Status CheckSize(const wire::SubmitJobRequest& request) {
  const uint64_t bytes = wire::Encode(wire::Request{.cluster = {}, .body = request}).size();
  if (bytes <= wire::kMaxRequestBytes) return {};
  return Fail(
      ErrorCode::kInvalidArgument,
      StrCat("the job's parameters and environment take ", FormatSize(bytes), "; the limit is ",
             FormatSize(wire::kMaxRequestBytes), ". Put long values into a side file (--file)"));
}

wire::WatchJobRequest WatchRequestFor(const Cluster::Watched& watched) {
  wire::WatchJobRequest request;
  request.job = watched.job;
  request.user = UserName();
  request.mine = true;
  request.since_version = watched.since;
  request.wait_ms = watched.wait_ms;
  return request;
}

}  // namespace

Result<std::unique_ptr<Cluster>> Cluster::Connect(const Settings& settings) {
  MR_ASSIGN_OR_RETURN(const int64_t timeout_ms,
                      settings.DurationMs("connect-timeout", kConnectTimeoutMs));
  auto cluster = std::unique_ptr<Cluster>(new Cluster(Console(settings)));
  cluster->timeout_ = std::chrono::milliseconds(timeout_ms);
  net::Security security;
  if (settings.Has("key-file")) {
    MR_ASSIGN_OR_RETURN(security, ReadKeys(settings.Get("key-file")));
  }
  cluster->has_key_file_ = security.own.has_value();
  cluster->context_ = std::make_unique<net::NetContext>(std::move(security));
  auto client = net::Client::Connect(
      *cluster->context_, settings.Get("coordinator", kDefaultEndpoint), "", cluster->timeout_);
  if (!client && client.error().code == ErrorCode::kInvalidArgument)
    return Fail(kUsage, StrCat("--coordinator: ", client.error().text));
  if (!client) return Fail(client.error());
  cluster->client_ = std::move(*client);
  return cluster;
}

Result<std::unique_ptr<Cluster>> Cluster::ConnectTo(const std::string& endpoint, Duration timeout) {
  auto cluster = std::unique_ptr<Cluster>(new Cluster(std::nullopt));
  cluster->timeout_ = timeout;
  cluster->context_ = std::make_unique<net::NetContext>();
  MR_ASSIGN_OR_RETURN(cluster->client_, net::Client::Connect(*cluster->context_, endpoint));
  return cluster;
}

std::unique_ptr<Cluster> Cluster::OfLocalRuns(LocalHistory history) {
  auto cluster = std::unique_ptr<Cluster>(new Cluster(std::nullopt));
  cluster->local_.emplace(std::move(history));
  return cluster;
}

bool Cluster::encrypted() const {
  const auto has_key = [](const std::string& endpoint) {
    return !net::SplitServerKey(endpoint).server_key.empty();
  };
  return has_key_file_ || (client_ && std::ranges::any_of(client_->endpoints(), has_key));
}

void Cluster::Tell(wire::RequestBody body) {
  constexpr Duration kPatience = std::chrono::milliseconds(500);
  if (client_) [[maybe_unused]]
    const Result<wire::ResponseBody> answer = client_->Call(std::move(body), kPatience);
}

Cluster::Silence Cluster::ExplainSilence() const {
  const std::string who = StrCat("coordinator ", net::EndpointsText(client_->endpoints()));
  const double seconds = static_cast<double>(ToMs(timeout_)) / 1000.0;
  if (client_->leaderless()) {
    return {
        StrCat(who, " has no leader: members answer, but none has been leader for ", seconds, " s"),
        "A majority of the members must run and reach each other: check their logs, or wait "
        "longer with --connect-timeout."};
  }
  const std::string silent = StrCat(who, " did not answer within ", seconds, " s");
  const std::string problem = net::NameProblem(client_->endpoints(), kLookupPatience);
  if (!problem.empty()) return {StrCat(silent, ": ", problem), "Name another with -c."};
  return {silent, StrCat("Is mrcoordinator running there? Name another with -c, wait longer with "
                         "--connect-timeout, or run without one: --local. ",
                         has_key_file_ ? "If it is running, does its key file allow your key?"
                                       : "If it runs with --auth curve, add --key-file.")};
}

Error Cluster::Unreachable() const {
  const Silence silence = ExplainSilence();
  return Refuse(kCodeUnreachable, ErrorCode::kTimeout,
                StrCat(silence.problem, ". ", silence.advice))
      .value();
}

void Cluster::TellSilence() const {
  if (!console_) return;
  const std::string problem = net::NameProblem(client_->endpoints(), kLookupPatience);
  console_->Note(StrCat("mrsubmit: no answer yet from coordinator ",
                        net::EndpointsText(client_->endpoints()), problem.empty() ? "" : ": ",
                        problem, "; waiting up to ",
                        std::chrono::duration_cast<std::chrono::seconds>(timeout_).count(),
                        " s (--connect-timeout)"));
}

Result<wire::JobView> Cluster::Watch(JobId job, uint64_t since, uint32_t wait_ms,
                                     int interrupt_fd) {
  MR_ASSIGN_OR_RETURN(wire::JobResponse response,
                      Ask<wire::JobResponse>(WatchRequestFor({job, since, wait_ms}), interrupt_fd));
  return std::move(response.job);
}

// Returns the connection that has a request for the job in flight.
Result<size_t> Cluster::StartWatch(const Watched& watched) {
  auto& all = watch_connections_;
  auto found = std::ranges::find(all, watched.job, &WatchConnection::job);
  if (found != all.end()) return static_cast<size_t>(found - all.begin());
  found = std::ranges::find(all, JobId{}, &WatchConnection::job);
  if (found == all.end()) {
    MR_ASSIGN_OR_RETURN(std::unique_ptr<net::Client> client, client_->Duplicate());
    found = all.insert(all.end(), {std::move(client), {}});
  }
  MR_RETURN_IF_ERROR(found->client->Start(WatchRequestFor(watched), timeout_));
  found->job = watched.job;
  return static_cast<size_t>(found - all.begin());
}

Result<wire::JobView> Cluster::WatchAny(std::span<const Watched> jobs, int interrupt_fd) {
  // A single job needs no second connection.
  const Watched& first = jobs.front();
  if (jobs.size() == 1 &&
      std::ranges::count(watch_connections_, first.job, &WatchConnection::job) == 0)
    return Watch(first.job, first.since, first.wait_ms, interrupt_fd);
  std::vector<size_t> used;
  std::vector<net::Client*> clients;
  for (const Watched& watched : jobs) {
    MR_ASSIGN_OR_RETURN(const size_t index, StartWatch(watched));
    used.push_back(index);
    clients.push_back(watch_connections_[index].client.get());
  }
  MR_ASSIGN_OR_RETURN(net::Client::Answer answer, net::Client::WaitForAny(clients, interrupt_fd));
  watch_connections_[used[answer.index]].job = {};
  if (!answer.response) {
    const Error& error = answer.response.error();
    return Fail(error.code == ErrorCode::kTimeout ? Unreachable() : error);
  }
  if (auto* response = std::get_if<wire::JobResponse>(&*answer.response))
    return std::move(response->job);
  return Fail(ErrorCode::kInternal, "the coordinator answered with an unexpected kind of message");
}

Result<JobId> Cluster::FindJob(const std::string& text) {
  JobId typed;  // none: the newest
  if (!text.empty() && text != "last") {
    MR_ASSIGN_OR_RETURN(typed, ParseJobId(text));
  }
  MR_ASSIGN_OR_RETURN(const wire::JobView job, Watch(typed, 0, 0));
  return job.id;
}

// Asks how much of the plugin has arrived. Waits while the leader copies it to other members.
Result<wire::PutBlobResponse> Cluster::AskUploadProgress(const wire::PutBlobRequest& upload,
                                                         int interrupt_fd) {
  constexpr Duration kPause = std::chrono::milliseconds(100);
  const wire::PutBlobRequest question{upload.sha256, upload.total_bytes, 0, ""};
  for (;;) {
    MR_ASSIGN_OR_RETURN(const auto answer, Ask<wire::PutBlobResponse>(question, interrupt_fd));
    if (answer.complete || answer.received_bytes < upload.total_bytes) return answer;
    std::this_thread::sleep_for(kPause);
  }
}

// A group answers the last piece only when a majority has the plugin, which may take any time.
Result<wire::PutBlobResponse> Cluster::UploadPiece(const wire::PutBlobRequest& piece,
                                                   int interrupt_fd) {
  if (piece.offset + piece.bytes.size() == piece.total_bytes) {
    const auto answer =
        client_->Ask<wire::PutBlobResponse>(piece, net::Client::kFirstTry, interrupt_fd);
    if (answer || answer.error().code != ErrorCode::kTimeout) return answer;
    const auto progress = AskUploadProgress(piece, interrupt_fd);
    if (!progress || progress->complete) return progress;
  }
  return Ask<wire::PutBlobResponse>(piece, interrupt_fd);
}

Status Cluster::Upload(const std::string& sha256, std::string_view bytes, int interrupt_fd) {
  wire::PutBlobRequest request;
  request.sha256 = sha256;
  request.total_bytes = bytes.size();
  MR_ASSIGN_OR_RETURN(wire::PutBlobResponse answer, AskUploadProgress(request, interrupt_fd));
  // A coordinator that restarts during the upload asks for the beginning again. This limits how
  // often.
  int restarts_left = 10;
  uint64_t offset = answer.received_bytes;
  while (!answer.complete) {
    if (offset >= bytes.size()) offset = 0;
    request.offset = offset;
    request.bytes = bytes.substr(offset, wire::kBlobChunkBytes);
    MR_ASSIGN_OR_RETURN(answer, UploadPiece(request, interrupt_fd));
    if (!answer.complete && answer.received_bytes <= offset && restarts_left-- == 0) {
      return Fail(ErrorCode::kUnavailable,
                  StrCat("coordinator ", endpoint(),
                         " does not accept the plugin: it restarts the upload each time"));
    }
    offset = answer.received_bytes;
  }
  return {};
}

// A new group has version 1.0 until its leader has heard from every member.
Status Cluster::AwaitProtocol(uint32_t minor, std::string_view needed_for) {
  constexpr Duration kPause = std::chrono::milliseconds(100);
  for (Duration waited{};; waited += kPause) {
    MR_ASSIGN_OR_RETURN(const auto cluster, Ask<wire::ClusterResponse>(wire::GetClusterRequest{}));
    const auto is_clusters = [&](uint32_t each) {
      return cluster.protocol == wire::ProtocolText(each);
    };
    if (std::ranges::none_of(std::views::iota(0u, minor), is_clusters)) return {};
    if (waited >= timeout_) {
      return Fail(ErrorCode::kUnavailable,
                  StrCat(needed_for, " needs protocol ", wire::ProtocolText(minor),
                         ", but the cluster runs with ", cluster.protocol,
                         ". Upgrade all coordinators, and start each member once; see mrsubmit "
                         "status"));
    }
    std::this_thread::sleep_for(kPause);
  }
}

Result<wire::SubmitJobResponse> Cluster::Submit(const wire::JobSpec& spec, uint64_t nonce,
                                                bool dry_run, std::string secrets) {
  wire::SubmitJobRequest request;
  request.secrets = std::move(secrets);
  request.spec.config = spec.config;
  request.dry_run = dry_run;
  request.nonce = nonce;
  if (const ProtocolNeed need = ProtocolOfJob(spec); need.minor > 0) {
    request.spec.config.plan.needs_minor = need.minor;
    MR_RETURN_IF_ERROR(AwaitProtocol(need.minor, need.feature));
  }
  MR_ASSIGN_OR_RETURN(const auto pages, DivideIntoPages(spec.inputs));
  if (pages.empty()) request.spec.inputs = spec.inputs;
  // To save memory, a page is encoded only when it is sent. Until then, its hash is a placeholder.
  request.input_pages.assign(pages.size(), Sha256Hex(""));
  MR_RETURN_IF_ERROR(CheckSize(request));
  wire::InputPage page;
  // The coordinator removes pages if the submission does not follow soon.
  for (int tries_left = 5;; --tries_left) {
    for (size_t i = 0; i < pages.size(); ++i) {
      page.inputs.assign(pages[i].begin(), pages[i].end());
      const std::string bytes = wire::Encode(page);
      request.input_pages[i] = Sha256Hex(bytes);
      wire::PutBlobRequest put{request.input_pages[i], bytes.size(), 0, bytes,
                               /*is_input_page=*/true};
      MR_RETURN_IF_ERROR(Ask<wire::PutBlobResponse>(std::move(put)));
    }
    Result<wire::SubmitJobResponse> answer = Ask<wire::SubmitJobResponse>(request);
    const bool missing = !answer && answer.error().code == ErrorCode::kNotFound && !pages.empty();
    if (!missing || tries_left == 0) return answer;
  }
}

Result<std::string> Cluster::Download(const std::string& sha256) {
  std::string bytes;
  for (;;) {
    MR_ASSIGN_OR_RETURN(wire::GetBlobResponse piece,
                        Ask<wire::GetBlobResponse>(wire::GetBlobRequest{sha256, bytes.size()}));
    bytes += piece.bytes;
    if (bytes.size() >= piece.total_bytes) return bytes;
    if (piece.bytes.empty()) {
      return Fail(ErrorCode::kDataLoss, StrCat("the stored plugin ", sha256, " is truncated"));
    }
  }
}

Result<wire::JobConfig> FetchConfig(Cluster& cluster, JobId job) {
  MR_ASSIGN_OR_RETURN(wire::GetSpecResponse answer,
                      cluster.Ask<wire::GetSpecResponse>(wire::GetSpecRequest{job, 0, 0}));
  return std::move(answer.spec.config);
}

Result<wire::JobSpec> FetchSpec(Cluster& cluster, JobId job) {
  wire::JobSpec spec;
  for (;;) {
    const wire::GetSpecRequest request{job, static_cast<uint32_t>(spec.inputs.size())};
    MR_ASSIGN_OR_RETURN(wire::GetSpecResponse page, cluster.Ask<wire::GetSpecResponse>(request));
    spec.config = std::move(page.spec.config);
    std::move(page.spec.inputs.begin(), page.spec.inputs.end(), std::back_inserter(spec.inputs));
    if (page.inputs_left == 0 || page.spec.inputs.empty()) return spec;
  }
}

WorkerSlots FetchWorkerSlots(Cluster& cluster, const wire::JobView& job) {
  if (job.id.local()) return {{"local", job.slots_total}};  // its only worker
  const auto answer = cluster.Ask<wire::ClusterResponse>(wire::GetClusterRequest{});
  return answer ? SlotsOfWorkers(answer->workers) : WorkerSlots();
}

Status ForEachTaskPage(Cluster& cluster, wire::ListTasksRequest request,
                       const std::function<Status(std::vector<wire::TaskView>)>& take) {
  for (request.offset = 0;;) {
    MR_ASSIGN_OR_RETURN(wire::ListTasksResponse page,
                        cluster.Ask<wire::ListTasksResponse>(request));
    if (page.tasks.empty()) return {};
    request.offset += static_cast<uint32_t>(page.tasks.size());
    MR_RETURN_IF_ERROR(take(std::move(page.tasks)));
    if (request.offset >= page.total) return {};
  }
}

Status ForEachTaskPageAndFinish(Cluster& cluster, wire::ListTasksRequest request,
                                const std::function<Status(std::vector<wire::TaskView>)>& take) {
  MR_RETURN_IF_ERROR(ForEachTaskPage(cluster, request, take));
  request.phase = Phase::kFinish;
  return ForEachTaskPage(cluster, request, take);
}

Result<std::vector<wire::TaskView>> ListAllTasks(Cluster& cluster, wire::ListTasksRequest request) {
  std::vector<wire::TaskView> tasks;
  const auto keep = [&tasks](std::vector<wire::TaskView> page) -> Status {
    for (wire::TaskView& task : page) tasks.push_back(std::move(task));
    return {};
  };
  MR_RETURN_IF_ERROR(ForEachTaskPage(cluster, std::move(request), keep));
  return tasks;
}

Result<std::vector<wire::JobEvent>> ListNewEvents(Cluster& cluster, JobId job,
                                                  wire::EventNumber& last) {
  std::vector<wire::JobEvent> events;
  wire::ListEventsRequest request{job, last};
  for (;;) {
    MR_ASSIGN_OR_RETURN(wire::ListEventsResponse page,
                        cluster.Ask<wire::ListEventsResponse>(request));
    if (page.events.empty()) break;
    request.after = page.events.back().seq;
    for (wire::JobEvent& event : page.events) events.push_back(std::move(event));
  }
  last = request.after;
  return events;
}

}  // namespace mr::submit
