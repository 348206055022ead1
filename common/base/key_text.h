// Shows keys and values as their authors wrote them, not in the order-preserving encoding of
// <mr/codec.hpp> in which the engine handles them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace mr {

// Decodes `bytes` into printable text: ada, -7 or ("ada", [1.5, 2], null). `type` is one of:
//   * a type as plugins name it: "tuple<string,desc<int64>>";
//   * "first 2 of TYPE", for a group that consists of the first parts of a key;
//   * "ordered", for a streaming key: bytes that give its order, the key, and the size of the
//     former in four big-endian bytes;
//   * "python", also as a part, for the bytes of millrace/_api/_keys.py.
// With `is_cut`, `bytes` is only the beginning, and the text ends with "…". Returns nothing if the
// type is unknown, the bytes do not fit it, or they are a single string that is not UTF-8.
std::optional<std::string> DecodeKey(std::string_view type, std::string_view bytes,
                                     bool is_cut = false);

// The same, but bytes that cannot be decoded are shown with escapes.
std::string KeyText(std::string_view type, std::string_view bytes, bool is_cut = false);

}  // namespace mr
