// Notes in the inputs of a job what workers cannot find out alone.
#pragma once

#include "common/io/env.h"
#include "common/wire/job.h"
#include "submit/request/inputs/input_files.h"

namespace mr::submit {

// Sets InputFile::data_begin of files that several tasks will read, if the job skips a header.
//
// Sets InputFile::sample_hash of one file in each directory, so that a worker notices if the
// directory is another one there, even if names, sizes and times are equal. In a job with
// --growing-inputs, all files get one, because nothing else tells whether a grown file is the same.
//
// Sets InputFile::cuts for --split-lines and lines:N. Unless `slots` is 0, files of lines:N stay
// whole if they keep that many slots busy. Raises `task_lines` to the lines between two cuts.
//
// Call it after JudgeInputs(). Errors: kInvalidArgument if a header is longer than 1 MiB; those of
// Env::OpenForRead() and ReadAt().
Status MarkInputs(Env& env, wire::JobSpec& spec, const InputProgress& progress = {},
                  uint32_t slots = 0, uint64_t* task_lines = nullptr);

}  // namespace mr::submit
