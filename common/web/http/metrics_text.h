// Writes the Prometheus text format (version 0.0.4). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/duration_histogram.h"

namespace mr::http {

class MetricsText {
 public:
  // Begins a metric family; its samples follow. `type`: gauge, counter or histogram.
  void Family(std::string_view name, std::string_view type, std::string_view help);
  // `labels`: the text between the braces, with escaped values; may be empty.
  void Sample(std::string_view name, std::string_view labels, uint64_t value);
  void Seconds(std::string_view name, std::string_view labels, int64_t milliseconds);
  // All samples of one histogram, in seconds.
  void Histogram(std::string_view name, std::string_view labels,
                 const DurationHistogram& histogram);
  // The families process_…; `program`: the name for their help texts.
  void Process(std::string_view program, int64_t cpu_ms, uint64_t resident_bytes,
               int64_t started_unix_ms, uint64_t open_files);
  std::string Take() { return std::move(text_); }

 private:
  std::string text_;
};

// name="value", with the value escaped.
std::string Label(std::string_view name, std::string_view value);

}  // namespace mr::http
