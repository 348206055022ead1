// Collects what the program logs while this object exists.
#pragma once

#include <string>

#include "common/base/logging.h"

namespace mr::test {

class LogLines final : public google::LogSink {
 public:
  LogLines() { google::AddLogSink(this); }
  ~LogLines() override { google::RemoveLogSink(this); }

  const std::string& text() const { return text_; }

 private:
  void send(google::LogSeverity, const char*, const char*, int, const google::LogMessageTime&,
            const char* message, size_t length) override {
    text_ += std::string(message, length) + "\n";
  }

  std::string text_;
};

}  // namespace mr::test
