// Orders of a replay, for tests.
#pragma once

#include "common/wire/capsule.h"

namespace mr::submit {

// Map 7 of j43, which reads bytes 100 to 200 of /in/a.txt, and /in/b.txt.
inline wire::CapsuleOrder MapOrder() {
  wire::CapsuleOrder order;
  order.assignment.attempt = {{JobId{43, 1}, Phase::kMap, 7}, 2, 1};
  order.assignment.config.code.job_name = "Totals";
  order.assignment.config.code.plugin_name = "totals.so";
  order.assignment.config.code.plugin_build.build_id = "3f9c1b7e55aa00ff";
  order.assignment.work =
      wire::MapWork{{{{"/in/a.txt", "", 300, 5}, 100, 200}, {{"/in/b.txt", "", 50, 5}, 0, 50}}};
  return order;
}

inline wire::CapsuleOrder ReduceOrder() {
  wire::CapsuleOrder order = MapOrder();
  order.assignment.attempt.task = {JobId{43, 1}, Phase::kReduce, 3};
  wire::ReduceWork work;
  work.partition = 3;
  order.assignment.work = work;
  return order;
}

// An exception at record 12 of /in/b.txt.
inline wire::Failure ThrownAtRecord() {
  wire::Failure failure;
  failure.cause = wire::FailureCause::kException;
  failure.type = "std::invalid_argument";
  failure.message = "not a number: 'x'";
  failure.function = "map";
  failure.input_path = "/in/b.txt";
  failure.record_no = 11;
  failure.at_record = true;
  failure.thrown_at = {"Totals::map at totals.cpp:31", "operator() (mrtask)"};
  return failure;
}

}  // namespace mr::submit
