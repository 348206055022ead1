// The text of a job's result. Every value must fit the type that was inferred for its column, and
// the batches must not depend on how the text is divided into blocks.
#include <string>
#include <vector>

#include "common/base/logging.h"
#include "test/fuzz/fuzz.h"
#include "worker/table/text/result_table.h"

namespace mr::fuzz {

void OneInput(std::string_view bytes) {
  const Json typed = ParseJson(R"({"members": {"/d": ["decimal"], "/t": ["datetime"]}})");
  const auto printed_bytes = [&](size_t cut) {
    const auto source = [&](const table::TextSink& sink) {
      if (sink(bytes.substr(0, cut))) sink(bytes.substr(cut));
      return Status();
    };
    std::string printed;
    const Status done = table::PrintTextPieces(source, typed, [&](std::string_view piece) {
      printed += piece;
      return true;
    });
    CHECK(done) << done.error().text;
    return printed;
  };
  CHECK(printed_bytes(0) == printed_bytes(bytes.size() / 2));
}

std::vector<std::string> Seeds() {
  return {"tea\t1\t[1.5,2]\nmilk\t\t{\"a\":true}\n",
          R"({"a":[1,{"b":"\ud800"}],"d":"-1.50E+3","t":"2026-01-31T01:02:03Z"})"
          "\n"
          R"({"a":1e-7,"d":2,"n":[18446744073709551615,null]})"};
}

}  // namespace mr::fuzz
