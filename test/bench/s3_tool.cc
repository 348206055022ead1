// A small client for tests with a real S3 server. The server and the credentials are those of
// MR_S3_ENDPOINT and AWS_…. Exit code 1 after an error.
//
//   s3_tool make BUCKET        creates the bucket
//   s3_tool put URL <FILE      writes an object
//   s3_tool upload URL DIR     writes each file of the directory as URL/NAME
//   s3_tool get URL >FILE      reads an object
//   s3_tool ls URL             prints all keys that begin with the URL's, one per line
//   s3_tool uploads URL        the same for open uploads
//   s3_tool rm URL             removes all objects that begin with it
//   s3_tool cost URL MB        writes and reads that much; prints the CPU seconds per GB of each
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <iterator>
#include <string>

#include "common/base/location.h"
#include "common/base/parallel.h"
#include "common/io/env.h"
#include "common/store/credentials.h"
#include "common/store/s3_connection.h"
#include "common/store/s3_store.h"

namespace mr {
namespace {

Result<std::vector<std::string>> Keys(ObjectStore& store, const std::string& prefix) {
  std::vector<std::string> keys;
  std::string next;
  do {
    MR_ASSIGN_OR_RETURN(const ObjectPage page, store.List(prefix, "", next));
    for (const ObjectInfo& object : page.objects) keys.push_back(object.key);
    next = page.next;
  } while (!next.empty());
  return keys;
}

Status UploadDirectory(ObjectStore& store, const std::string& prefix,
                       const std::string& directory) {
  constexpr size_t kThreads = 8;
  MR_ASSIGN_OR_RETURN(const auto names, PosixEnv().ListDirectory(directory));
  return RunInParallel(names.size(), kThreads, [&](size_t i, size_t) -> Status {
    MR_ASSIGN_OR_RETURN(const std::string body,
                        ReadWholeFile(PosixEnv(), directory + "/" + names[i]));
    return store.Put(prefix + names[i], body, IfExists::kReplace, {}).map([](const auto&) {});
  });
}

// The requests have the sizes that tasks use: a part for each write, and 8 MiB for each read.
Status PrintCost(ObjectStore& store, const std::string& key, uint64_t total_bytes) {
  const std::string part(store.part_bytes(), 'x');
  std::string piece(8u << 20, ' ');
  const auto print = [&](size_t request_bytes, const auto& request) -> Status {
    MR_RETURN_IF_ERROR(request());  // loads libcurl, and connects
    const std::clock_t began = std::clock();
    uint64_t done = 0;
    for (; done < total_bytes; done += request_bytes) MR_RETURN_IF_ERROR(request());
    const double seconds = static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
    std::cout << seconds * 1e9 / static_cast<double>(done) << "\n";
    return {};
  };
  MR_RETURN_IF_ERROR(
      print(part.size(), [&] { return store.Put(key, part, IfExists::kReplace, {}); }));
  MR_RETURN_IF_ERROR(print(piece.size(), [&] { return store.Get(key, 0, piece, ""); }));
  if (!part.starts_with(piece)) return Fail(ErrorCode::kDataLoss, "the store returned wrong bytes");
  return {};
}

Status Run(const std::string& verb, const std::string& where, const std::string& argument) {
  StoreAccess access;
  const char* const endpoint = std::getenv("MR_S3_ENDPOINT");
  access.settings.s3.emplace_back();
  access.settings.s3[0].endpoint = endpoint == nullptr ? "" : endpoint;
  access.find_keys = kFindS3Keys;
  access.patience_ms = 30'000;
  if (verb == "make")
    return S3Connection(where, access.settings.s3[0], access).Send({"PUT"}).map([](const auto&) {});
  MR_ASSIGN_OR_RETURN(const Location place, ParseLocation(where));
  MR_ASSIGN_OR_RETURN(const auto store, MakeS3Store(place.authority, access));
  if (verb == "put") {
    const std::string body{std::istreambuf_iterator<char>(std::cin), {}};
    return store->Put(place.path, body, IfExists::kReplace, {}).map([](const auto&) {});
  }
  if (verb == "upload") return UploadDirectory(*store, place.path + "/", argument);
  if (verb == "cost") return PrintCost(*store, place.path, std::stoull(argument) * 1'000'000);
  if (verb == "get") {
    MR_ASSIGN_OR_RETURN(const ObjectInfo info, store->Head(place.path));
    std::string body(info.size_bytes, '\0');
    MR_ASSIGN_OR_RETURN(const size_t got, store->Get(place.path, 0, body, info.etag));
    std::cout.write(body.data(), static_cast<std::streamsize>(got));
    return {};
  }
  if (verb == "uploads") {
    MR_ASSIGN_OR_RETURN(const auto uploads, store->ListUploads(place.path));
    for (const UploadId& upload : uploads) std::cout << upload.key << "\n";
    return {};
  }
  MR_ASSIGN_OR_RETURN(const std::vector<std::string> keys, Keys(*store, place.path));
  for (const std::string& key : keys) {
    if (verb == "ls") std::cout << key << "\n";
    if (verb == "rm") MR_RETURN_IF_ERROR(store->Delete({&key, 1}));
  }
  return {};
}

}  // namespace
}  // namespace mr

int main(int argc, char** argv) {
  const std::string verb = argc > 1 ? argv[1] : "";
  if (argc != (verb == "upload" || verb == "cost" ? 4 : 3)) return 2;
  const mr::Status done = mr::Run(verb, argv[2], argc == 4 ? argv[3] : "");
  if (!done) std::cerr << "s3_tool: " << done.error().text << "\n";
  return done ? 0 : 1;
}
