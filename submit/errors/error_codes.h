// Searchable error codes, printed in square brackets after the error text: [MR1001]. MR02xx: the
// plugin. MR03xx: refused before start. MR04xx: the cluster. MR10xx: the user's code. MR11xx: the
// engine's environment.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/wire/failure_codes.h"
#include "submit/errors/error_pages.h"

namespace mr::submit {

inline constexpr std::string_view kCodePlugin = ExplainedCode("MR0210");
inline constexpr std::string_view kCodeNoJobNamed = ExplainedCode("MR0211");
inline constexpr std::string_view kCodeInputMissing = ExplainedCode("MR0301");
inline constexpr std::string_view kCodeOutputExists = ExplainedCode("MR0302");
inline constexpr std::string_view kCodeParameter = ExplainedCode("MR0304");
inline constexpr std::string_view kCodeParameterValue = ExplainedCode("MR0305");
inline constexpr std::string_view kCodeNoMatch = ExplainedCode("MR0311");
inline constexpr std::string_view kCodeSideFile = ExplainedCode("MR0312");
inline constexpr std::string_view kCodeInputContent = ExplainedCode("MR0313");
inline constexpr std::string_view kCodeTable = ExplainedCode("MR0314");
inline constexpr std::string_view kCodeNoParquet = ExplainedCode("MR0315");
inline constexpr std::string_view kCodePipeline = ExplainedCode("MR0316");
inline constexpr std::string_view kCodeUnreachable = ExplainedCode("MR0401");

using wire::CodeOf;  // of a FailureCause

// "TEXT   [MR0210]"
std::string WithCode(std::string_view text, std::string_view mr_code);
// The last code that `text` shows in brackets, as a part of it; empty if there is none.
std::string_view CodeIn(std::string_view text);
// Fail() with that text.
tl::unexpected<Error> Refuse(std::string_view mr_code, ErrorCode code, std::string text);

}  // namespace mr::submit
