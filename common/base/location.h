// Parses the place of an input or output: a path, standard input or output, or a key in a store.
//
// No other code looks for "scheme://". Every path of every program passes through here, by way of
// AbsolutePath and DataPath (common/io/env.h), so a URL is either understood or refused; it never
// becomes a directory called "s3:". Addresses of daemons (tcp://, ipc://) are parsed by
// common/socket/endpoint.h instead.
#pragma once

#include <string>
#include <string_view>

#include "common/base/result.h"
#include "common/store/kinds/store_kinds.h"

namespace mr {

struct Location {
  Scheme scheme = Scheme::kFile;
  std::string authority;  // bucket, or host and port; empty for files
  // kFile: as written, possibly relative; others: the key, without the leading '/'
  std::string path;
  std::string text;  // as given by the user, for messages
  friend bool operator==(const Location&, const Location&) = default;
};

// Errors (all kInvalidArgument): an empty text, a NUL byte, an unknown scheme, a file on another
// host, and "~/…", which a shell would have expanded.
Result<Location> ParseLocation(std::string_view text);

// A path that the operating system can open. Errors: those of ParseLocation; kInvalidArgument for
// "-" and for stores.
Result<std::string> ParseLocalPath(std::string_view text);

// The name of data that jobs read or write: a path as above, or the URL of a store, written in one
// way (s3://BUCKET/KEY, hdfs://HOST:PORT/PATH). Errors: those of ParseLocation; kInvalidArgument
// for "-", and for a URL without its bucket or host.
Result<std::string> ParseDataPath(std::string_view text);

// In these three functions, `data_path` must come from ParseDataPath.
Scheme PlaceOf(std::string_view data_path);  // only for common/store
// Whether the operating system can open the path. Otherwise, each access is a request to a store.
inline bool IsLocalPath(std::string_view data_path) { return PlaceOf(data_path) == Scheme::kFile; }
const StoreCapabilities& CapabilitiesOf(std::string_view data_path);

}  // namespace mr
