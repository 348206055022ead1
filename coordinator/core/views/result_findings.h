// The rules of findings.cc that say that a job's result may be wrong.
#pragma once

#include <optional>

#include "common/wire/finding.h"
#include "coordinator/core/views/job_facts.h"

namespace mr::coordinator {

std::optional<wire::Finding> BinaryInputs(const JobFacts& facts);
std::optional<wire::Finding> CrInputs(const JobFacts& facts);
std::optional<wire::Finding> NonUtf8Inputs(const JobFacts& facts);
std::optional<wire::Finding> UnmatchedInputs(const JobFacts& facts);
std::optional<wire::Finding> RecordlessInputs(const JobFacts& facts);
std::optional<wire::Finding> NoMemberRead(const JobFacts& facts);
std::optional<wire::Finding> EmptyRows(const JobFacts& facts);
std::optional<wire::Finding> BrokenRows(const JobFacts& facts);
std::optional<wire::Finding> DifferingParts(const JobFacts& facts);
std::optional<wire::Finding> DifferingMaps(const JobFacts& facts);

}  // namespace mr::coordinator
