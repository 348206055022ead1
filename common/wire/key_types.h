// The types with which DecodeKey (common/base/key_text.h) shows the records of a job.
#pragma once

#include <string>
#include <string_view>

#include "common/wire/contract.h"
#include "common/wire/python_jobs.h"

namespace mr::wire {

// Whether the job is one of `mrsubmit stream`, whose map and reduce are commands.
inline bool IsStreamingJob(std::string_view job_name) {
  return job_name == "stream" || job_name == "stream_as_hadoop" || job_name == "stream_by_fields";
}

inline std::string KeyTypeOf(const JobCode& code) {
  if (code.job_name == "stream_by_fields") return "ordered";
  std::string type = TermOf(code.plugin_build, term::kKeys);
  if (!IsPythonJob(code)) return type;
  // The contract gives only the raw layout of Python keys, and stored jobs depend on that text.
  if (type == "tuple<bytes1,string>") return "python";
  return type == "tuple<tuple<bytes1,string>,uint32>" ? "tuple<python,uint32>" : type;
}

inline std::string GroupTypeOf(const JobCode& code) {
  const std::string groups = TermOf(code.plugin_build, term::kGroups);
  return groups.starts_with("first ") ? groups + " of " + KeyTypeOf(code) : KeyTypeOf(code);
}

inline std::string ValueTypeOf(const JobCode& code) {
  return TermOf(code.plugin_build, term::kValues);
}

}  // namespace mr::wire
