// expect: RuleIsMissing<NewRequest>
#include "coordinator/core/requests/rights.h"
struct NewRequest {};
std::string_view Action() { return mr::coordinator::kRule<NewRequest>.action; }
