#include "submit/pipeline/counter_warnings.h"

#include "common/base/strings.h"
#include "common/wire/engine_counters.h"

namespace mr::submit {
namespace {

// The user's counters that are not zero, as "a, b"; empty if there are none.
std::string CountedByUser(const StoredCounters& counters) {
  std::vector<std::string> names;
  for (const auto& [name, value] : ValuesOfCounters(counters)) {
    if (!name.starts_with(wire::kEngineCounterPrefix) && !IsZero(value)) names.push_back(name);
  }
  return Join(names, ", ");
}

// Empty if no counter has a name like this one.
std::string SimilarCounter(const std::string& name, const StoredCounters& counters) {
  std::vector<std::string> names;
  for (const auto& [each, value] : ValuesOfCounters(counters)) names.push_back(each);
  return std::string(Nearest(name, names));
}

}  // namespace

std::vector<std::string> WarningsOfUntilZero(std::string_view stage, const std::string& until_zero,
                                             const StoredCounters& counters) {
  if (counters.contains(until_zero)) return {};
  const std::string similar = SimilarCounter(until_zero, counters);
  const std::string others = CountedByUser(counters);
  if (similar.empty() && others.empty()) return {};
  return {StrCat("stage ", stage, ": the loop has ended after one round, because ",
                 Printable(until_zero), " was never counted. ",
                 similar.empty()
                     ? StrCat("Check until-zero; the round counted ", Printable(others))
                     : StrCat("Did you mean until-zero = \"", Printable(similar), "\"?"))};
}

std::vector<std::string> WarningsOfCounterReference(const std::string& name,
                                                    const StoredCounters& counters) {
  if (counters.contains(name)) return {};
  const std::string similar = SimilarCounter(name, counters);
  if (similar.empty()) return {};
  return {StrCat("the reference to #", Printable(name), " is 0, because that was never counted. ",
                 "Did you mean #", Printable(similar), "?")};
}

}  // namespace mr::submit
