// Copies files byte for byte. `mrsubmit make` uses it to copy the last round of a loop to the
// pipeline's output. With --per-file, the engine gives each copy the name of its original.
#include <cstdint>
#include <string>

#include <mr/mr.hpp>

struct Copy : mr::MapOnly {
  static constexpr const char* kHelp = "copies files; with --per-file, under their own names";
  using Input = mr::File;
  using Output = mr::RawBytes;

  void map(mr::File& file, Out& out) {
    std::string buffer(1u << 20, '\0');
    for (std::uint64_t offset = 0; offset < file.size(); offset += buffer.size())
      out.raw(View(buffer).substr(0, file.read(offset, buffer)));
  }
};
MR_JOB_NAMED(Copy, "mr.copy");
