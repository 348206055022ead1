// Expands the inputs of the command line into the job's list of input files. input_content.h
// decides how to decompress them.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "common/wire/diagnostic.h"
#include "common/wire/job.h"
#include "submit/request/inputs/directory_filter.h"

namespace mr::submit {

// One INPUT of the command line: a file, a directory with everything below it, or a pattern with *
// ? [ ] {a,b} and ** (any number of directories). Each may be in a store, too: s3://BUCKET/KEY.
struct InputPattern {
  std::string text;
  std::string tag;         // -I TAG=PATH
  bool is_listed = false;  // from --input-list, so no shell has expanded it
  friend bool operator==(const InputPattern& a, const InputPattern& b) {
    return a.text == b.text && a.tag == b.tag;
  }
};

// Is told how many files are done, possibly by several threads. `total` is 0 if it is unknown.
using InputProgress = std::function<void(uint64_t done, uint64_t total)>;

// Returns files in the user's order; those of one directory or pattern are sorted by path.
// Directories and patterns skip names that begin with '_' or '.': other tools use them for markers
// and unfinished files. They also skip the manifest of `mrsubmit gen`. Links are followed, but one
// directory or pattern yields each file only once, however many links lead to it. For the overlap
// of several, see repeated_files.h. Returned paths are absolute, and Compression::kAuto means that
// the file has not been inspected yet. Directories and patterns skip the content of `output_dir`
// (absolute, or empty). An input that names it is refused: the job would read an earlier result and
// then replace it. Errors: kNotFound naming an input that is missing or matches nothing. Anything
// that cannot be read is also an error and never silently skipped: unreadable directories, dangling
// links, pipes and devices.
//
// As in Hadoop, it is enough if one alternative of {a,b} matches; `warnings` names the others. A
// marker such as _SUCCESS that is named together with the parts beside it is skipped too, because
// that is what a shell makes of OUT/*.
//
// An input that names a whole Delta or Iceberg table yields the files of its snapshot
// (lake_tables.h). Otherwise, files of such a table or of Hudi are refused with kUnsupported, and
// those that Spark has not committed are left out. Both only get a warning if the user has chosen
// them one by one: a single file, or those of an --input-list.
//
// Sets InputFile::partition. Of the directories that `filter` rules out, it lists only as many as
// it takes to find one partitioned file for each tag. With `keeps_dead_links`, a URL that does not
// exist is a file with kDeadLinkVersion, which the check for damaged files then reports.
Result<std::vector<wire::InputFile>> ExpandInputs(
    Env& env, const std::vector<InputPattern>& patterns, const std::string& output_dir = "",
    wire::Diagnostics* warnings = nullptr, const InputProgress& progress = {},
    DirectoryFilter* filter = nullptr, bool keeps_dead_links = false);

// Where an input leads, and what wire::PartitionOf() takes for it. They differ if the input has
// wire::kPartitionMark. Errors: those of DataPath().
struct InputPlace {
  std::string path;
  std::string base;
};
Result<InputPlace> PlaceOfInput(std::string_view text);

// Calls look(i) for files[i] with each of the ascending `indexes`, several at a time. Returns the
// error of the first file that has one.
Status LookAtInputs(Env& env, std::span<const wire::InputFile> files,
                    std::span<const size_t> indexes, const std::function<Status(size_t)>& look,
                    const InputProgress& progress = {});

// Whether the input is still what it was at its submission.
bool IsUnchanged(const wire::InputFile& then, const FileStat& now);

// Whether directories and patterns skip this name.
bool IsHidden(std::string_view name);

}  // namespace mr::submit
