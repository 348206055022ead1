#include "common/options/line_pattern.h"

#define PCRE2_CODE_UNIT_WIDTH 0  // the names of functions end in their width
#include <pcre2.h>

#include <string>

#include "common/base/shared_library.h"
#include "common/base/strings.h"

namespace mr {
namespace {

struct PcreLibrary : SharedLibrary {
  PcreLibrary() : SharedLibrary("libpcre2-8.so.0") {}
  MR_IMPORT_AS(compile, pcre2_compile_8);
  MR_IMPORT_AS(jit_compile, pcre2_jit_compile_8);
  MR_IMPORT_AS(code_free, pcre2_code_free_8);
  MR_IMPORT_AS(match, pcre2_match_8);
  MR_IMPORT_AS(match_data_create, pcre2_match_data_create_8);
  MR_IMPORT_AS(match_data_free, pcre2_match_data_free_8);
  MR_IMPORT_AS(get_error_message, pcre2_get_error_message_8);
};

const PcreLibrary& Pcre() {
  static const PcreLibrary library;
  return library;
}

std::string PcreMessage(int error) {
  char text[256] = "";
  Pcre().get_error_message(error, reinterpret_cast<PCRE2_UCHAR8*>(text), sizeof text);
  return text;
}

// PCRE2 can search invalid text itself, but then not even ".*" passes an invalid byte.
std::string ReplaceInvalidBytes(std::string_view line) {
  std::string valid;
  while (!line.empty()) {
    size_t size = 1;
    while (size <= 4 && !IsValidUtf8(line.substr(0, size))) ++size;
    valid += size <= 4 ? line.substr(0, size) : "\xef\xbf\xbd";
    line.remove_prefix(size <= 4 ? size : 1);
  }
  return valid;
}

}  // namespace

Result<StartPattern> StartPattern::Compile(std::string_view pattern) {
  const PcreLibrary& pcre = Pcre();
  if (!pcre.problem().empty()) {
    return Fail(
        ErrorCode::kUnsupported,
        StrCat("--input-format start:REGEX needs PCRE2 (Debian: libpcre2-8-0): ", pcre.problem()));
  }
  int error = 0;
  size_t offset = 0;
  pcre2_code_8* const code =
      pcre.compile(reinterpret_cast<PCRE2_SPTR8>(pattern.data()), pattern.size(),
                   PCRE2_UTF | PCRE2_UCP | PCRE2_NEVER_BACKSLASH_C, &error, &offset, nullptr);
  if (code == nullptr) {
    return Fail(ErrorCode::kInvalidArgument,
                StrCat("--input-format: the regular expression is invalid after ", offset,
                       " of its bytes: ", PcreMessage(error)));
  }
  pcre.jit_compile(code, PCRE2_JIT_COMPLETE);  // if this fails, PCRE2 interprets the pattern
  StartPattern result;
  result.code_.reset(code, pcre.code_free);
  result.match_.reset(pcre.match_data_create(1, nullptr), pcre.match_data_free);
  return result;
}

Result<bool> StartPattern::Matches(std::string_view line) const {
  std::string valid;
  if (!IsValidUtf8(line)) line = valid = ReplaceInvalidBytes(line);
  const auto match = [&](uint32_t options) {
    return Pcre().match(code_.get(), reinterpret_cast<PCRE2_SPTR8>(line.data()), line.size(), 0,
                        options | PCRE2_NO_UTF_CHECK, match_.get(), nullptr);
  };
  int found = match(0);
  if (found == PCRE2_ERROR_JIT_STACKLIMIT) found = match(PCRE2_NO_JIT);
  if (found >= 0 || found == PCRE2_ERROR_NOMATCH) return found >= 0;
  return Fail(ErrorCode::kInvalidArgument,
              StrCat("cannot tell whether the line starts a record (", PcreMessage(found),
                     "); begin the pattern with ^, and avoid nested repetitions such as (a+)*"));
}

}  // namespace mr
