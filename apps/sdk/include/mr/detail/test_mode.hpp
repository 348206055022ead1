// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Shared by plugins and the test host, which may be of different releases.
#pragma once

namespace mr::detail {

// The host sets this parameter in the run that it compares the others with. In that run, views of
// a group stay valid, kMissingField follows the last field of a line, and setup() of a map task
// gets kNoInputName.
inline constexpr char kReferenceRunParam[] = "mr::test reference run";
inline constexpr char kMissingField[] = "<mr::fields: no such field>";
inline constexpr char kNoInputName[] = "<input_name in setup()>";

}  // namespace mr::detail
