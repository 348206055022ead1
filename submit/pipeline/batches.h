// The batches of an incremental stage. Each is a job with an output of its own:
//
//   STAGE/batch-ID.files   the list of its inputs (batch_list.h), written before the job starts
//   STAGE/batch-ID/        its output
//
// Lists only keep files together from one run to the next. Whether a batch is up to date is decided
// by the recipe in its output, as for any stage. So a list that is lost, damaged or left over can
// cost time, but cannot make a result wrong.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "common/io/env.h"
#include "submit/pipeline/freshness.h"
#include "submit/pipeline/recipe.h"
#include "submit/pipeline/stored_output.h"

namespace mr::submit {

inline constexpr uint64_t kBatchBytesPerSlot = uint64_t{1} << 30;  // the default of batch-size
inline constexpr size_t kMaxBatchFiles = 10'000;

struct Batch {
  std::string id;
  Recipe recipe;  // its inputs are the batch's files
  // output.directory is the job's output. After the job, replace it by ReadStoredOutput().
  StoredOutput output;
  Freshness freshness;
  std::vector<size_t> positions;  // of its files among the stage's inputs, ascending
  std::string missing_list;       // the text of its list, unless that is stored already

  bool runs() const { return freshness.state != Freshness::State::kCurrent; }
};

struct BatchPlan {
  // Each input is in exactly one batch. They are in the order of their first files.
  std::vector<Batch> batches;
  size_t files = 0;
  size_t files_to_run = 0;
  std::string reason;  // "new: crawl/12-25/a.parquet and 11 more"; empty if nothing has changed
  bool discards_tasks = false;  // a batch with kept work is replaced

  // "batch-ID" for each batch: what RemoveStageOutputs() must keep.
  std::set<std::string> Names() const;
  // How long the job of `batch` takes at the rate of the largest batch that is up to date.
  std::optional<double> ExpectedSeconds(const Batch& batch) const;
};

// Called only if there are new files, because the default needs the size of the cluster.
using BatchBytes = std::function<Result<uint64_t>()>;

// Writes nothing. Takes the stage's directory, and its recipe with all inputs. For --force, set
// recipe.always_runs. Errors: those of Env and `batch_bytes`; kUnsupported if a newer version wrote
// a list.
Result<BatchPlan> PlanBatches(Env& env, const std::string& directory, Recipe recipe,
                              const BatchBytes& batch_bytes);

// Stores the batch's list, unless it exists. Call it before the batch's job is submitted, and for a
// batch that does not run: it may have lost its list.
Status WriteBatchList(Env& env, const Batch& batch);

// PartsOf() for all batches, whose outputs must be whole. `per_file`: the job writes a part for
// each input file, so that the parts can have exactly the order of the inputs.
std::vector<RecipeFile> PartsOfBatches(const std::vector<Batch>& batches, bool per_file,
                                       std::string_view name = {}, const std::string& tag = {});

}  // namespace mr::submit
