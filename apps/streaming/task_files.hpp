// Files that commands write into $mapreduce_task_output_dir. They are passed to the engine as
// further outputs of the task, so only the files of the attempt that commits appear.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <vector>

#include <mr/mr.hpp>

namespace streaming {

inline std::string TaskFilesDirectory(const mr::Task& task) {
  return std::string(task.scratch_dir) + "/.output";
}

// Call it after the task's last command. `sink` is the task's output, or null if it has none.
// `is_complete` means that no command has left a background process running. Throws mr::Fatal
// rather than lose a file.
inline void PublishTaskFiles(const mr::Task& task, mr_sink* sink, bool is_complete) {
  std::error_code removed;  // a command may have removed the directory; then there are no files
  for (const auto& file : std::filesystem::directory_iterator(TaskFilesDirectory(task), removed)) {
    const std::string name = file.path().filename();
    const auto refuse = [&name](const char* why) {
      throw mr::Fatal(mr::detail::Quote(name) + " in $mapreduce_task_output_dir " + why);
    };
    if (sink == nullptr)
      refuse(
          "is from a mapper, but the reduce tasks write this job's output. Write the file in "
          "the reducer, or run with -numReduceTasks 0; temporary files belong in $MR_SCRATCH");
    if (!file.is_regular_file())
      refuse("is not a file, and an output has no subdirectories. Put the files directly there");
    if (!is_complete)
      refuse("may be incomplete, because the command has left a process running. Let it wait");
    mr::Out out = mr::Out(sink).to("./" + name);
    std::ifstream bytes(file.path(), std::ios::binary);
    std::vector<char> buffer(256 << 10);
    while (bytes.read(buffer.data(), static_cast<std::streamsize>(buffer.size())).gcount() > 0)
      out.raw(mr::View(buffer.data(), static_cast<std::size_t>(bytes.gcount())));
    if (bytes.bad() || !bytes.eof()) refuse("cannot be read");
  }
}

}  // namespace streaming
