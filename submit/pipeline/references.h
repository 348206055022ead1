// Parses the @references of a pipeline file, and builds errors that name a line of it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "common/base/result.h"
#include "submit/errors/error_codes.h"
#include "submit/pipeline/pipeline.h"

namespace mr::submit {

struct Reference {
  enum class Kind : uint8_t {
    kText,     // no reference: `name` is the text, with @ for each @@
    kInput,    // @input or @input/DETAIL
    kParam,    // @params.NAME
    kOutput,   // @NAME or @NAME/DETAIL
    kCounter,  // @NAME#DETAIL
  };
  Kind kind = Kind::kText;
  std::string name = {};
  std::string detail = {};
  bool is_optional = false;  // @input/DETAIL?
  friend bool operator==(const Reference&, const Reference&) = default;

  bool names_stage() const { return kind == Kind::kOutput || kind == Kind::kCounter; }
};

// A reference is a whole value that begins with a single @. Errors: kInvalidArgument listing the
// valid forms.
Result<Reference> ParseReference(std::string_view text);
// The text that ParseReference() reads as `reference`.
std::string ReferenceText(const Reference& reference);

// Why `name` cannot be the name of a stage; empty if it can.
std::string WhyNoStageName(std::string_view name);

// "ORIGIN: stage NAME: TEXT". `origin` and `stage` may be empty.
tl::unexpected<Error> RefuseAt(std::string_view origin, std::string_view stage,
                               std::string_view text, uint16_t help_page = kCodePipeline);
// The same for `error`, which keeps its help page if it has one. `advice` follows its text.
tl::unexpected<Error> RefuseAt(std::string_view origin, std::string_view stage, const Error& error,
                               std::string_view advice = {});
// RefuseAt() for an error about the stage's options. It points to the first of the stage's keys
// that the message mentions, or else to the stage's header.
tl::unexpected<Error> RefuseOption(const Stage& stage, Error error);
// The file and line of `key` in Stage::origins, or else those of the stage's header.
const std::string& OriginOfKey(const Stage& stage, const std::string& key);
// " Did you mean NEAREST?" in printable form, or `otherwise` if no candidate is near to `word`.
std::string SuggestName(std::string_view word, std::span<const std::string> candidates,
                        std::string_view otherwise = "");

}  // namespace mr::submit
