// The finished tasks of a map-only job with a recipe. They lie outside the job's own directory, so
// no cleanup after the job touches them, and the next job with that recipe can adopt them.
//
//   OUT/.millrace/kept/<name>/            <name> is wire::PlanResults::kept_name
//       m3.result                         what an attempt of map 3 has reported, with a checksum
//       kept-<digest>@0/                  that attempt's directory, or its notes of uploads
//           part-m-00003.kept             no pattern for the parts of an output matches this name
//       taken                             stores only: a job has begun to commit these uploads
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/io/env.h"

namespace mr {

std::string KeptDirectory(const std::string& out, std::string_view name);
std::string KeptResultPath(const std::string& out, std::string_view name, uint32_t map);

// The attempt's name in wire::OutputFile::attempt. Unlike AttemptName(), it is unique among the
// jobs of all clusters.
std::string KeptAuthor(const AttemptId& attempt);
bool IsKeptAuthor(std::string_view author);
// The name that the output file `name` has in the directory of `author` until it is published.
std::string WaitingName(std::string_view author, std::string_view name);

// The names of the kept work in `out`; none if they cannot be listed.
std::vector<std::string> ListKeptWork(Env& env, const std::string& out);
// How many tasks have a result that a job may try to adopt.
uint64_t CountKeptTasks(Env& env, const std::string& out, std::string_view name);

// In a store, it also aborts the uploads. No job that uses this name may be running.
Status RemoveKeptWork(Env& env, const std::string& out, const std::string& name);
// Removes all kept work except `spared`, if the job with this nonce holds the claim on `out`.
Status RemoveOtherKeptWork(Env& env, const std::string& out, uint64_t nonce,
                           std::string_view spared = {});

}  // namespace mr
