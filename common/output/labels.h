// The labels by which the jobs of a pipeline, and their receipts, say what they are.
//
// A label's name and value are UTF-8 text of at most kMaxShownNameBytes, without control
// characters; the coordinator refuses a job with any other. Users cannot set the labels of this
// file, and a job that repeats another does not get them: see IsReservedLabel.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace mr {

using Labels = std::map<std::string, std::string>;

// A SHA-256 of everything that the output depends on. Labels whose names begin with this one may
// hold digests of the recipe's parts.
inline constexpr char kRecipeLabel[] = "mr.recipe";
// Identifies the pipeline: LabelValue() of its final output, an absolute path or a URL.
inline constexpr char kPipelineLabel[] = "mr.pipeline";
inline constexpr char kPipelineNameLabel[] = "mr.pipeline-name";
inline constexpr char kStageLabel[] = "mr.stage";  // the stage's name
inline constexpr char kAfterLabel[] = "mr.after";  // the stages it depends on, comma-separated
inline constexpr char kRoundLabel[] = "mr.round";  // of a loop, from 1
inline constexpr char kLoopLabel[] = "mr.loop";    // the recipe that all rounds of a loop share
inline constexpr char kBatchLabel[] = "mr.batch";  // of an incremental stage

// Returns `text` if it is a valid label value. Otherwise returns its tail in printable form and a
// hash of the whole text, so that different texts get different values.
std::string LabelValue(std::string_view text);

// The value of a label; empty if there is none with this name. It is inline because the coordinator
// does not link this library.
inline std::string LabelOf(const Labels& labels, const std::string& name) {
  const auto found = labels.find(name);
  return found == labels.end() ? "" : found->second;
}

}  // namespace mr
