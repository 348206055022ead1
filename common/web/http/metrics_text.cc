#include "common/web/http/metrics_text.h"

#include "common/base/strings.h"

namespace mr::http {
namespace {

std::string Braced(std::string_view labels) {
  return labels.empty() ? std::string() : StrCat("{", labels, "}");
}

// "2.5": exact, without zeros at the end.
std::string DecimalSeconds(Duration duration) {
  constexpr int64_t kPerSecond = std::chrono::nanoseconds(std::chrono::seconds(1)).count();
  const int64_t ns = duration.count();
  std::string text = StrCat(ns / kPerSecond, ".", StrCat(kPerSecond + ns % kPerSecond).substr(1));
  text.erase(text.find_last_not_of('0') + 1);
  if (text.back() == '.') text.pop_back();
  return text;
}

}  // namespace

void MetricsText::Family(std::string_view name, std::string_view type, std::string_view help) {
  text_ += StrCat("# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
}

void MetricsText::Sample(std::string_view name, std::string_view labels, uint64_t value) {
  text_ += StrCat(name, Braced(labels), " ", value, "\n");
}

void MetricsText::Seconds(std::string_view name, std::string_view labels, int64_t milliseconds) {
  const std::string rest = StrCat(1000 + milliseconds % 1000).substr(1);
  text_ += StrCat(name, Braced(labels), " ", milliseconds / 1000, ".", rest, "\n");
}

void MetricsText::Histogram(std::string_view name, std::string_view labels,
                            const DurationHistogram& histogram) {
  const std::string before = labels.empty() ? "" : StrCat(labels, ",");
  uint64_t count = 0;  // a sample includes all smaller buckets
  for (size_t i = 0; i < histogram.counts().size(); ++i) {
    const bool last = i == histogram.bounds().size();
    count += histogram.counts()[i];
    Sample(StrCat(name, "_bucket"),
           StrCat(before, Label("le", last ? "+Inf" : DecimalSeconds(histogram.bounds()[i]))),
           count);
  }
  text_ += StrCat(name, "_sum", Braced(labels), " ", DecimalSeconds(histogram.sum()), "\n");
  Sample(StrCat(name, "_count"), labels, count);
}

void MetricsText::Process(std::string_view program, int64_t cpu_ms, uint64_t resident_bytes,
                          int64_t started_unix_ms, uint64_t open_files) {
  Family("process_cpu_seconds_total", "counter", StrCat("CPU time of ", program, " itself."));
  Seconds("process_cpu_seconds_total", "", cpu_ms);
  Family("process_resident_memory_bytes", "gauge", StrCat("Memory of ", program, " itself."));
  Sample("process_resident_memory_bytes", "", resident_bytes);
  Family("process_open_fds", "gauge", StrCat("Open files and connections of ", program, "."));
  Sample("process_open_fds", "", open_files);
  Family("process_start_time_seconds", "gauge", StrCat("When ", program, " started."));
  Seconds("process_start_time_seconds", "", started_unix_ms);
}

std::string Label(std::string_view name, std::string_view value) {
  std::string escaped;
  for (const char c : value) {
    if (c == '\\' || c == '"') escaped.push_back('\\');
    escaped += c == '\n' ? std::string("\\n") : std::string(1, c);
  }
  return StrCat(name, "=\"", escaped, "\"");
}

}  // namespace mr::http
