// Checks the values of a plugin's parameters by the rules of the SDK (mr::to<T>): a job accepts
// every value that passes here.
#pragma once

#include <string>
#include <string_view>

namespace mr::submit {

// Empty if `value` fits the type, else the expected form: "a whole number, for instance 3".
// mr_param_def lists the types. A type that is unknown here accepts any value: the task checks it
// again.
std::string WantedForm(std::string_view type, std::string_view value);

// The type as users see it: "int", "int,int,…", "word|file".
std::string ShownType(std::string_view type);

}  // namespace mr::submit
