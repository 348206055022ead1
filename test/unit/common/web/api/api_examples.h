// What the tests of the API's answers share.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace mr::api {

inline constexpr int64_t kBegin = 1'700'000'000'000;  // 2023-11-14T22:13:20Z
inline constexpr JobId kJob{42, 99};

inline std::string ErrorOf(const Result<Json>& result) {
  return result ? "no error" : result.error().text;
}

}  // namespace mr::api
