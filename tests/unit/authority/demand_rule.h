// The fixture for the rules of Demand.
#ifndef TENURE_TESTS_UNIT_AUTHORITY_DEMAND_RULE_H_
#define TENURE_TESTS_UNIT_AUTHORITY_DEMAND_RULE_H_

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>

#include "sidecar/core/authority/policy/demand.h"
#include "tests/unit/authority/authority_bench.h"

namespace tenure {

// A standby beside an idle holder.
class DemandRule : public testing::Test {
 protected:
  DemandRule() {
    record_.holder = "other";
    record_.generation = "7";
    record_.activity = "7 idle 0";
    Renew();
  }

  const Instant& Now() const { return now_.instant; }
  void Pass(Duration by) { PassTime(&now_, by); }
  void See() {
    demand_.OnRecord(std::exchange(seen_, record_), record_, Now());
  }
  void Renew() {
    record_.write = record_.holder + ":" + std::to_string(++writes_);
    See();
  }
  void Poll(int times, Duration apart = std::chrono::hours(1)) {
    for (int i = 0; i < times; ++i) {
      Pass(apart);
      demand_.OnPoll(Now());
      Renew();
    }
  }
  std::string Requested() const { return demand_.RequestFor(record_, Now()); }
  Duration GivesWayIn() const { return demand_.GivesWayIn(record_, Now()); }
  Duration AcquireDelay() const {
    return demand_.AcquireDelay(record_, Duration{0}, Now());
  }

  Demand demand_{Yielding()};
  Moment now_;
  LeaseRecord record_;
  LeaseRecord seen_;
  int writes_ = 0;
};

}  // namespace tenure

#endif  // TENURE_TESTS_UNIT_AUTHORITY_DEMAND_RULE_H_
