// Records of pages of inputs. A page stays until the last job that reads it is forgotten.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "common/base/hash.h"
#include "coordinator/core/state/durable_records/rules.h"

namespace mr::coordinator {

template <>
struct Rules<wire::InputsStored> {
  static Status Validate(const State& state, const wire::InputsStored& record) {
    if (!IsSha256(record.sha256) || !IsIntact(record)) return Refuse("a page of inputs is damaged");
    if (state.input_pages.contains(record.sha256))
      return Refuse("a page of inputs is stored twice");
    return {};
  }
  static void Apply(State& state, wire::InputsStored record) {
    InputPageEntry& entry = state.input_pages[record.sha256];
    entry.page = std::make_shared<const wire::InputsStored>(std::move(record));
  }
  static std::string Describe(const wire::InputsStored& record) {
    return StrCat("InputsStored ", record.sha256.substr(0, 8), " ",
                  Counted(record.sizes.size(), "file"));
  }
  static void Save(const State& state, SnapshotWriter& snapshot) {
    for (const auto& [sha256, entry] : state.input_pages) snapshot.Add(*entry.page);
  }
};

template <>
struct Rules<wire::InputsRemoved> {
  static Status Validate(const State& state, const wire::InputsRemoved& record) {
    const auto found = state.input_pages.find(record.sha256);
    if (found == state.input_pages.end()) return Refuse("a removed page of inputs is not stored");
    if (found->second.uses > 0) return Refuse("a removed page of inputs is still used");
    return {};
  }
  static void Apply(State& state, const wire::InputsRemoved& record) {
    state.input_pages.erase(record.sha256);
  }
  static std::string Describe(const wire::InputsRemoved& record) {
    return StrCat("InputsRemoved ", record.sha256.substr(0, 8));
  }
};

}  // namespace mr::coordinator
