// What clients see of jobs, tasks and workers (common/wire/views.h), as JSON. mrsubmit --json and
// the web API print the same objects, and receipts use the same names.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/counter_values.h"
#include "common/json/json.h"
#include "common/wire/control.h"

namespace mr {

// JSON has no numbers for infinities and NaN.
Json CounterJson(const CounterValue& value);
// {"user":{…},"engine":{…}}, there without the prefix "mr.".
Json ToJson(const wire::Counters& counters);

Json ToJson(const wire::PhaseProgress& phase);
Json ToJson(const wire::OutputFile& file);
Json ToJson(const wire::Failure& failure);
Json ToJson(const wire::FailureReport& report);
// {"map":{…},"shuffle":{…},"reduce":{…}}
Json PhasesJson(const wire::JobView& job);
// `now_unix_ms`: for elapsed_s, if the job has not ended.
Json ToJson(const wire::JobView& job, int64_t now_unix_ms);

Json ToJson(const wire::PartitionView& partition);

Json ToJson(const wire::AttemptView& attempt);
// {"read":0.2,"map":1.4,…}: the stages that took time.
Json ToJson(const wire::StageTimes& stages);
Json ToJson(const wire::TaskView& task);
Json ToJson(const wire::WaitingTasks& group);
Json ToJson(const wire::ExplainResponse& answer);
// Without saves_s if there is no estimate.
Json ToJson(const wire::Finding& finding);
Json ToJson(const wire::FoundKey& key);
// Only with those of job, task, attempt and worker that it concerns.
Json ToJson(const wire::JobEvent& event);

Json ToJson(const wire::WorkerView& worker);
Json ToJson(const wire::MemberView& member);
// Workers are counted, but not listed.
Json ToJson(const wire::ClusterResponse& cluster);

// A list of such objects. `more`: the other arguments of ToJson.
template <class T, class... More>
Json ListJson(const std::vector<T>& items, const More&... more) {
  Json list = Json::array();
  for (const T& item : items) list.push_back(ToJson(item, more...));
  return list;
}

}  // namespace mr
