// mr-docgen-reference SOURCES WORDCOUNT.so: rewrites the generated files in the sources. It is
// separate from mr-docgen so that an installation does not have to compile the JSON examples.
#include "common/base/output.h"
#include "common/base/strings.h"
#include "common/io/env.h"
#include "packaging/docgen/reference/pages.h"

int main(int argc, char** argv) {
  if (argc != 3) {
    mr::PrintError("usage: mr-docgen-reference SOURCES WORDCOUNT.so\n");
    return 2;
  }
  for (const mr::docgen::MadeFile& file : mr::docgen::ReferenceFiles(argv[1], argv[2])) {
    const mr::Status written =
        mr::ReplaceFile(mr::PosixEnv(), mr::JoinPath(argv[1], file.name), file.text);
    if (written) continue;
    mr::PrintError(mr::StrCat("mr-docgen-reference: ", written.error().text, "\n"));
    return 1;
  }
  return 0;
}
