// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Declares a function that users may expect, so that the error for a call says what to do instead.
#pragma once

// Unlike a static_assert, this keeps `requires { values.size(); }` false. Clang prints TEXT. GCC
// prints only the signature of a deleted function, so the name of its return type is the HINT.
#if defined(__clang__)
#define MR_DETAIL_UNAVAILABLE(HINT, TEXT, ...) __attribute__((unavailable(TEXT))) void __VA_ARGS__
#else
#define MR_DETAIL_UNAVAILABLE(HINT, TEXT, ...) ::mr::hint::HINT __VA_ARGS__ = delete
#endif

namespace mr::hint {
struct ValuesAreReadOnce_CopyThemIntoAVectorFirst {};
struct TakeValuesByNonConstReference {};
struct OutIsNoStream_CallLineOrText {};
}  // namespace mr::hint
