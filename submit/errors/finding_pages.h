// What `mrsubmit help MR2001` prints: for each finding (coordinator/core/views/findings.cc) when it
// is given, an example, and what to do.
#pragma once

#include <algorithm>
#include <iterator>

#include "common/wire/finding.h"
#include "submit/errors/error_pages.h"

namespace mr::submit {

// In ascending order.
inline constexpr ErrorCodeRow kFindingRows[] = {
    {"MR2001", "One partition is much larger than the others.",
     R"(Each reduce task gets one partition. One that is more than three times as large as the median
makes the others wait for its task.

  partition 3 has 4.1 GiB; the median partition has 512.0 MiB

- If a few keys make it large, more reduce tasks do not help. Add a combiner, or make the
  key finer: (country, city) instead of country.
- Otherwise, --reducers N with a larger N spreads the keys better.
)"},
    {"MR2002", "One key has a large share of the map output.",
     R"(All records with equal keys go to the same reduce task. This key has more than 10 % of them.

  61 % of the map output has the key "-" (41,012,331 records)

- Keys such as "", "-" or "null" often stand for missing values: leave them out in map().
- A combiner merges the records in the map tasks, before they are sent.
- Or spread the key: emit "KEY#0" to "KEY#9", and merge these ten in a second job.
- An mr::Join spreads the right rows of the hot keys that a sample finds. If no sample was taken,
  -P find_hot=on asks for one; join() must not rely on getting all pairs of a key. If the sample has
  missed keys, -P hot=7,42 names them. If most of a key's rows are left rows, swap the sides
  instead: -P hot copies them to every reduce task. This finding also reports such copies.
)"},
    {"MR2003", "A task takes much longer than the others.",
     R"(It takes more than three times the median of its phase, and more than 5 seconds. Neither a
larger input nor a hot key explains that.

  j42-m107 has run for 41.2 s on node03; the median is 3.1 s; a backup attempt runs on node05

- A backup attempt may finish first. mrsubmit tasks JOB shows both.
- If the worker is slow in other jobs, too: mrsubmit drain WORKER
- mrsubmit logs TASK shows what it is doing.
)"},
    {"MR2004", "Map tasks are slow on one worker.",
     R"(They take more than twice as long there as on the other workers, and half a second more.

  tasks take 8.4 s on node03 and 3.1 s on the other workers (medians)

- mrsubmit drain WORKER stops giving it tasks. --undo brings it back.
- Look for other programs on this host, a full disk, or a disk that fails.
- mrworker --slots may be too high for its CPUs.
)"},
    {"MR2005", "The combiner removes hardly any records.",
     R"(It costs time, but the map output stays almost as large.

  the combiner turned 119,000,000 records into 100,000,000 and took 20 % of the map tasks' time

- --combiner off runs the job without it. The result is the same.
- It may still pay for other inputs, so keep it in the code.
)"},
    {"MR2006", "A combiner would make the map output much smaller.",
     R"(Many records of a map task have equal keys, and all of them are sent to the reduce tasks.

  map output has 9 records per key in each map task, and no combiner merges them

- Write using Combine = … in the job if partial results can be merged, as for sums, maxima
  and counts. mr::Sum, mr::Min and mr::Max as Reduce do it by themselves.
- For mrsubmit stream, give --combine COMMAND. In Python, add combine(key, values).
- MR_SIMPLE has no combiner: merge the values in the map function, or write an mr::Job.
- If the job was started with --combiner off, leave that out.
- mrsubmit test PLUGIN checks that the combiner does not change the result.
)"},
    {"MR2007", "Map tasks are so short that starting them takes much of the time.",
     R"(There are more than 1,000, and half of them take less than half a second.

  the median of 18,684 map tasks took 120 ms, for 1.2 MiB of input each

- --split-size with a larger size gives each task more input. Small files are packed together.
)"},
    {"MR2008", "There are too few reduce tasks.",
     R"(Slots are idle while a few reduce tasks run, the partitions are more than four times as large as
--part-size, or a partition is much larger than the memory that a task has to sort it.

  75 % of the slots were idle while 2 reduce tasks ran for 41.0 s

- --reducers N, with the number that the finding names. The output then has N parts.
- Without --reducers, a run with --overwrite learns the size of the map output from the last run.
- Keep a single reduce task if it must see all keys, as for a total or the top ten.
)"},
    {"MR2009", "Map tasks write their output to disk several times.",
     R"(A map task collects its output in memory. When this is full, it is sorted and written to the
scratch disk, and all of these files are merged at the end.

  map tasks spilled 3.2 times each; a map emits 900.0 MiB on average

- --task-memory SIZE with the suggested size holds the output of most tasks.
- If the workers lack the memory, a smaller --split-size helps as well.
)"},
    {"MR2010", "Many attempts have failed.",
     R"(More than 2 % of the attempts failed through the job's fault. Each of them is run again.

  9 of 170 attempts failed; most often (7): std::runtime_error: connection refused

- mrsubmit tasks JOB --failed lists them.
- mrsubmit replay TASK repeats such a failure on your machine.
)"},
    {"MR2011", "The job is waiting.",
     R"(None of its tasks has run for more than 10 seconds, although some could.

  no task has run for 12 s: no worker is connected

- mrsubmit explain JOB says what each task waits for.
- mrsubmit workers shows which workers take tasks.
)"},
    {"MR2012", "One task has to read a large file alone.",
     R"(Most compressed files are not split, so other slots are idle while one task reads.

  /data/in/all.tsv.gz (40.0 GiB) cannot be split, so one map task reads all of it; …

- Store the input as several files, about as many as there are slots or more.
- bgzip makes a .gz file that can be split. bzip2 files are split, too.
- CSV is not split if it is compressed, or with --max-failed-tasks or --task-per-split.
- If a CSV file has a header, use mr::CsvHead or --skip-header 1.
)"},
    {"MR2013", "The plugin was built without optimisation.",
     R"(User code can be several times slower without it.

  the tasks have used 480 s of CPU time, and the plugin was built without optimisation

- Compile with -O2. With CMake: -DCMAKE_BUILD_TYPE=Release
- -g can stay: it costs no time, and failures then name source lines.
)"},
    {"MR2014", "An input file may not be the text that the job took it for.",
     R"(The job has read the file as it is, so the result may be wrong or incomplete.

  the result may be wrong: the input has 2 files with binary data

- mrsubmit logs JOB --all-attempts --grep 'input file' names the files.
- Binary data: the format or compression is unknown. Convert the file to text, or leave it out.
- CR as line end: --input-format 'delimited:\r' reads such lines.
- Not UTF-8: the job got the bytes as they are. Convert the file with iconv.
- No line that matches: try the pattern of --input-format start:REGEX with grep -P.
- No record: the file has only a header or blank lines, or --skip-header is too large.
- Rows of CSV with only empty fields: they were left out, because spreadsheets pad tables so. To
  keep rows of nulls, add a column that is never empty, or use Parquet.
)"},
    {"MR2015", "A key or value contains a TAB or a line break.",
     R"(TSV output has no escapes, so a program that reads it sees other rows or fields than the job
wrote. A TAB in the last field of a row does not count, unless that field is part of a tuple.

  a TAB or line break inside a key or value breaks 3 rows of the output

- --output-format jsonl writes each key and value as JSON.
- using Output = mr::KeyValueFile writes \t and \n instead, and using Input = mr::KeyValueFile
  reads them back.
)"},
    {"MR2016", "The parts of an output have different columns or formats.",
     R"(A filter writes each row as its input has it, so its parts differ if its input files do. Each
part is right. But a program that reads them as one table may take the columns of the first part
for all, and so drop columns or round values.

  part-m-00000.parquet and part-m-00007.parquet have different columns or formats

- mrsubmit describe OUT lists the sets of columns, and _SUCCESS names the input of each part.
- Run the filter once for each kind of input.
- A job that writes rows (mr::Rows, or map() in Python) gives all parts the same columns.
)"},
    {"MR2017", "The job keeps losing finished maps, so it copies their outputs.",
     R"(More than one worker has taken finished maps with it, and at least one map in twenty had to
run again. Since then, workers copy each map output to the job's output location at once.

  the job has lost 7 finished maps with their workers, so it copies each output as soon as it is
  complete

- --copy-maps on copies from the start, so the first losses cost nothing either.
- A worker that gets SIGTERM copies its outputs within --drain-timeout. Give it more time.
- --copy-dir names a faster or cheaper place, and --copy-maps off forbids copies.
)"},
    {"MR2018", "The job loses work as fast as it does it.",
     R"(Workers die or leave before their work is used, so the job shows no estimate of its end.
Either it has lost more finished maps than it ever had, and is no further than before. Or all that
it runs has been lost more than twice since a task was last completed.

  412 finished maps were lost with their workers, and it has never had more than 26 of 40

- Copies of map outputs outlive their workers. Leave out --copy-maps off, and upgrade coordinators
  and workers that are too old for copies.
- If the job warns that copies fail, or if they are slow, name another place with --copy-dir.
- If tasks take longer than workers live, use a lower --split-size, or a higher -r.
- If workers die only with one task, that task may be the cause: see mrsubmit events JOB.
)"},
    {"MR2019", "A map that ran twice has written different records.",
     R"(A map runs again if its output is lost. If it then writes other records, the reduce tasks that
may have read the first ones run again too. So no record is lost or repeated, but the job takes
longer, and another run of it gives another result.

  8 map tasks ran again and wrote different records; the output has only the later ones, but the
  result differs between runs

Version 0.2.0 did not repeat those reduce tasks. If a job has the counter mr.mixed_maps, its output
may lack or repeat records: run it again.

- Derive random keys and samples from the record, and not from the clock or the process.
- mrsubmit verify JOB --rerun 8 runs map tasks again, and shows what differs.
- --audit fail makes such a job fail instead of publishing its output.
)"},
    {"MR2020", "Reduce tasks have waited for the map outputs of one worker.",
     R"(Each reduce task fetches from every worker that has run a map, so one slow disk or network link
delays all of them.

  40 reduce tasks waited 95 s in all for the map outputs on w7

- Check the disks and the network of that machine.
- mrsubmit drain WORKER copies its outputs, and other workers then serve them.
- With --copy-maps on, that happens without a command.
)"},
};
static_assert(std::equal(std::begin(kFindingRows), std::end(kFindingRows),
                         std::begin(wire::kFindingCodes), std::end(wire::kFindingCodes),
                         [](const ErrorCodeRow& row, std::string_view code) {
                           return row.code == code;
                         }));

}  // namespace mr::submit
