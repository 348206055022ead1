// Answers the child's request for a side table, which the engine reads.
#pragma once

#include <algorithm>
#include <cstdint>
#include <exception>
#include <string>

#include <mr/keyed_rows.hpp>
#include <mr/mr.hpp>

#include "batch.hpp"
#include "interpreter.hpp"

namespace python {

// The reply has the table's batches, one after the other, each preceded by a Header.
inline void ReplyWithSideTable(const mr::Task& task, const std::string& name, Interpreter& child) {
  struct Reading {
    std::uint64_t bytes_max;
    std::string reply;
    Payload batch;
    std::exception_ptr error;
  };
  constexpr std::uint64_t kReplyBytesMax = UINT32_MAX;
  Reading reading{std::min(mr::detail::MemoryLimit(task) / 2, kReplyBytesMax), {}, {}, {}};
  mr_side_callback callback{};
  callback.size = sizeof callback;
  callback.user = &reading;
  callback.take = [](void* user, const mr_side_rows* rows) {
    Reading& self = *static_cast<Reading*>(user);
    try {
      self.batch.Clear();
      AppendBatch(*rows->schema, *rows->batch, self.batch);
      const Header header{Kind::kBatch, 0, self.batch.size()};
      self.reply.append(reinterpret_cast<const char*>(&header), sizeof header);
      self.reply.append(self.batch.bytes());
      return self.reply.size() > self.bytes_max ? MR_STOP : MR_OK;
    } catch (...) {
      self.error = std::current_exception();
      return MR_STOP;
    }
  };
  const mr_task& abi = *task.abi();
  const int answer = abi.read_side(abi.host, mr::detail::ToBytes(name), MR_ALL_PARTS, &callback);
  if (reading.error) std::rethrow_exception(reading.error);
  if (answer == MR_FAILED) throw mr::detail::Failed{};
  if (reading.reply.size() > reading.bytes_max) {
    throw mr::Fatal("side table " + name + ": its rows take more than " +
                    mr::detail::ShownMebibytes(reading.bytes_max) +
                    ". Read fewer columns, raise --memory, or use a millrace.Join");
  }
  if (answer != MR_OK) throw mr::detail::Stop{};
  child.Reply(reading.reply);
}

}  // namespace python
