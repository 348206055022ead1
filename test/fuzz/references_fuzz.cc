// The references in a pipeline file (submit/pipeline/references.h).
#include "submit/pipeline/references.h"

#include "common/base/logging.h"
#include "test/fuzz/fuzz.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  using submit::Reference;
  // Any text can be written so that it is no reference.
  const Reference plain{Reference::Kind::kText, std::string(bytes)};
  CHECK(submit::ParseReference(submit::ReferenceText(plain)) == plain);

  const Result<Reference> reference = submit::ParseReference(bytes);
  if (!reference) CHECK(bytes.starts_with('@'));
  if (!reference || reference->kind == Reference::Kind::kText) return;
  CHECK_EQ(submit::ReferenceText(*reference), bytes);
  // These become parts of paths.
  if (reference->names_stage()) CHECK_EQ(reference->name.find_first_of("/."), std::string::npos);
  if (reference->kind == Reference::Kind::kOutput)
    CHECK_EQ(reference->detail.find('/'), std::string::npos);
}

std::vector<std::string> Seeds() {
  return {"@input", "@input/old?", "@params.x", "@start", "@start/errors", "@a#g.n", "@@a@b"};
}

}  // namespace mr::fuzz
