#include "common/codec/warc_file.h"

#include <memory>
#include <utility>

#include "common/base/content.h"
#include "common/codec/byte_source.h"

namespace mr {

Result<bool> IsWarcFile(Env& env, const wire::InputFile& file) {
  MR_ASSIGN_OR_RETURN(auto opened, env.OpenForRead(file.path));
  MR_ASSIGN_OR_RETURN(const FileStat stat, opened->Stat());
  if (!stat.is_regular) return false;
  std::string head(kContentHeadBytes, '\0');
  wire::Compression compression = file.compression;
  if (compression == wire::Compression::kNone || compression == wire::Compression::kAuto) {
    MR_ASSIGN_OR_RETURN(const size_t got, opened->ReadAt(0, head));
    head.resize(got);
    if (compression == wire::Compression::kAuto)
      compression = CompressionFor(CheckReadable(file.path, head).value_or(ContentKind::kPlain));
    if (compression == wire::Compression::kNone) return BeginsAsWarc(head);
  }
  head.assign(kWarcMagic.size(), '\0');
  const Result<size_t> got =
      Decompress(compression, MakePlainSource(std::move(opened), stat.size_bytes))->Read(head);
  if (got) return BeginsAsWarc(head);
  const ErrorCode code = got.error().code;
  if (code == ErrorCode::kDataLoss || code == ErrorCode::kUnsupported) return false;
  return Fail(got.error());
}

Result<bool> IsWarcFile(Env& env, const std::string& path) {
  wire::InputFile file;
  file.path = path;
  file.compression = wire::Compression::kAuto;
  return IsWarcFile(env, file);
}

}  // namespace mr
