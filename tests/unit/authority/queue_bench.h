// The fixture of the queue's tests.
#ifndef TENURE_TESTS_UNIT_AUTHORITY_QUEUE_BENCH_H_
#define TENURE_TESTS_UNIT_AUTHORITY_QUEUE_BENCH_H_

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <string>

#include "tests/unit/authority/authority_bench.h"

namespace tenure {

// A standby with declared demand, beside a holder that the test moves.
class Queueing : public testing::Test, public AuthorityBench {
 protected:
  Queueing() : AuthorityBench(Yielding()) {}

  void Begin(const std::string& queue = "") {
    server.CreateByHand(Free());
    Hold(queue);
    Edit([](LeaseRecord* record) { record->write += "renewed"; });
    Step(Watched{true});
    RunAnswering(std::chrono::seconds(1));
  }
  void Edit(const sim::ApiServerModel::Edit& edit) {
    server.EditByHand(edit);
    Step(WatchEvent{WatchEvent::Kind::kChanged, *server.lease(), ""});
  }
  void Hold(const std::string& queue) {
    Edit([&](LeaseRecord* record) {
      record->holder = "other";
      record->duration_seconds = 15;
      record->generation = record->resource_version;
      record->write = "other:" + record->resource_version;
      record->queue = queue;
    });
  }
  void Release(const std::string& queue) {
    Edit([&](LeaseRecord* record) {
      record->holder = "";
      record->duration_seconds = 1;
      record->released = record->renew_time = now.wall;
      record->queue = queue;
    });
  }
  Duration TimeToHold() {
    const Duration from = now.instant.boot;
    RunAnswering(std::chrono::seconds(0));
    while (Told() != Certainty::kHeld &&
           now.instant.boot < from + std::chrono::minutes(1)) {
      RunAnswering(std::chrono::milliseconds(10));
    }
    return now.instant.boot - from;
  }
  void RunJob() {
    const std::int64_t generation = Ask().generation;
    Step(StartWork{generation});
    Step(FinishWork{generation});
    RunAnswering(std::chrono::seconds(0));
  }
  std::string Queue() const { return server.lease()->queue; }
  static std::string Place() { return ShortHash("pod_uid") + " -"; }
  static std::string Own(int turn = 500) {
    return ShortHash(Options().identity) + " " + std::to_string(turn);
  }
};

}  // namespace tenure

#endif  // TENURE_TESTS_UNIT_AUTHORITY_QUEUE_BENCH_H_
