// The code of the spawner process, and the messages on its socket. Both ends are the same program
// on the same machine, so plain structs are enough.
#pragma once

#include <cstddef>
#include <cstdint>

#include "worker/sandbox/task_start.h"

namespace mr::worker {

struct SpawnRequest {
  enum Kind : uint32_t {
    kSpawn = 1,
    kRemoveAtEnd = 2,
    kSignal = 3,
    kMountMemory = 4,  // kMounted follows
    kResizeMemory = 5
  };
  uint32_t kind;
  int32_t signal_number;
  uint64_t id;
  uint64_t bytes;   // kMountMemory, kResizeMemory: how much it may hold
  uint32_t full;    // kSpawn: as TaskStart::full
  char path[4096];  // the program or the directory; sent up to its NUL
};

struct SpawnerMessage {
  enum Kind : uint32_t { kSpawned = 1, kExited = 2, kMounted = 3 };
  uint32_t kind;
  // kSpawned: 0 = failed; else link, black box and log descriptors are attached.
  // kMounted: 0 = failed; else the root of the memory is attached.
  int32_t pid;
  uint64_t id;
  int32_t wait_status;
  int32_t error_number;
  uint64_t peak_memory_bytes;
  int64_t cpu_ms;
  uint32_t stuck;  // kExited: as in Exited
  char step[256];  // what failed
};

inline constexpr size_t kDescriptorsMax = 3;  // that come with a message

// Serves until the socket closes. `start`: as for Spawner::Fork.
[[noreturn]] void RunSpawner(int socket, const TaskStart& start);

}  // namespace mr::worker
