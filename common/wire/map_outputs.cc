#include "common/wire/map_outputs.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>

#include "common/base/limits.h"

namespace mr::wire {
namespace {

constexpr size_t kNumbers = 4;  // of each output
// Each output gets its own string, so a long name would multiply the size of a message.
constexpr size_t kMaxCopyNameBytes = 64;

// Returns the place of `key` in `list`. If the key is new, the list gets an entry made of `fields`.
template <class Key, class T, class... Fields>
uint32_t PlaceOf(std::map<Key, uint32_t>& places, const Key& key, std::vector<T>& list,
                 const Fields&... fields) {
  const auto [place, added] = places.try_emplace(key, static_cast<uint32_t>(list.size()));
  if (added) list.push_back(T{fields...});
  return place->second;
}

}  // namespace

MapOutputTable MapOutputs::Table() const {
  MapOutputTable table;
  table.numbers.reserve(kNumbers * size());
  std::map<std::tuple<WorkerId, SessionId, std::string_view>, uint32_t> holders;
  std::map<std::pair<JobId, uint64_t>, uint32_t> lives;
  for (const MapOutput& output : list()) {
    const TaskId& task = output.attempt.task;
    const uint32_t life = PlaceOf(lives, {task.job, output.attempt.epoch}, table.lives, task.job,
                                  output.attempt.epoch);
    const uint32_t holder =
        PlaceOf(holders, {output.worker.worker, output.worker.session, output.endpoint},
                table.holders, output.worker, output.endpoint);
    table.numbers.insert(table.numbers.end(), {task.index, output.attempt.number, life, holder});
  }
  if (std::ranges::all_of(list(), [](const MapOutput& output) { return output.copy.empty(); }))
    return table;
  std::map<std::string_view, uint32_t> copies;
  for (const MapOutput& output : list())
    table.copy_places.push_back(PlaceOf(copies, {output.copy}, table.copies, output.copy));
  return table;
}

std::optional<MapOutputs> MapOutputs::From(const MapOutputTable& table) {
  const std::vector<uint32_t>& numbers = table.numbers;
  if (numbers.size() % kNumbers != 0 || numbers.size() / kNumbers > kMaxMapTasks)
    return std::nullopt;
  std::vector<MapOutput> list;
  list.reserve(numbers.size() / kNumbers);
  for (size_t i = 0; i < numbers.size(); i += kNumbers) {
    const uint32_t life = numbers[i + 2], holder = numbers[i + 3];
    if (life >= table.lives.size() || holder >= table.holders.size()) return std::nullopt;
    const AttemptId attempt{
        {table.lives[life].job, Phase::kMap, numbers[i]}, numbers[i + 1], table.lives[life].epoch};
    const MapOutputTable::Holder& place = table.holders[holder];
    list.push_back({attempt, place.worker, place.endpoint});
  }
  if (!table.copy_places.empty() && table.copy_places.size() != list.size()) return std::nullopt;
  for (size_t i = 0; i < table.copy_places.size(); ++i) {
    const uint32_t place = table.copy_places[i];
    if (place >= table.copies.size() || table.copies[place].size() > kMaxCopyNameBytes)
      return std::nullopt;
    list[i].copy = table.copies[place];
  }
  return MapOutputs(std::move(list));
}

}  // namespace mr::wire
