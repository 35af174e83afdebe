// Faults: what tests ask of the server over /faults, and which request each one
// strikes. docs/development/fake-api-server.md has the fields.
//
// Thread safety: one thread.
// Invariants: at most kMostFaults; the first fault that matches strikes, so a
// script of faults runs in the order in which it was posted.
#ifndef TENURE_LAB_API_SERVER_FAULTS_H_
#define TENURE_LAB_API_SERVER_FAULTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lab/api_server/api_message.h"
#include "sidecar/support/base/instant.h"

namespace tenure::api_server {

enum class FaultAction {
  kDelay,          // a slow network: the request or its answer comes late
  kSlowAdmission,  // a slow webhook: a write waits, then ends at its ?timeout=
  kSlowStorage,    // a slow etcd: the same, but the write lands all the same
  kFail,           // answer `status`
  kClose,          // end the connection without an answer
  kSilence,        // never answer, keep the connection open
  kStale,          // answer a read from an older version
  kFreezeWatch,    // hold back all events, also of watches already open
  kMuteWatch,      // what is open now stays open and never tells anything again
};

// "" matches any.
struct FaultTarget {
  std::string verb;  // as RBAC names it
  std::string name_space;
  std::string name;

  bool Covers(const FaultTarget& other) const;
};

struct Fault {
  FaultTarget match;
  std::optional<std::int64_t> remaining;  // nothing: until it is removed
  std::int64_t strikes = 0;
  FaultAction action = FaultAction::kFail;
  bool applied = false;  // a write takes effect first
  Duration delay{0};
  int status = 500;  // kFail
  std::optional<int> retry_after_seconds;
  bool reset = false;     // RST instead of FIN
  std::size_t steps = 1;  // kStale: how many versions back
};

class Faults {
 public:
  static constexpr std::size_t kMostFaults = 64;

  // POST adds one, GET lists them, DELETE removes all.
  http::Reply Handle(const http::Request& request);

  // The fault that strikes this request, counted down.
  std::optional<Fault> Take(const FaultTarget& target);

  bool Frozen(const FaultTarget& watch) const;

  // The next kMuteWatch that nobody has carried out yet. It acts once, upon the
  // watches open at that time.
  std::optional<FaultTarget> TakeMute();

 private:
  std::vector<Fault> faults_;
};

// What kFail answers.
http::Reply FaultAnswer(const Fault& fault);

}  // namespace tenure::api_server

#endif  // TENURE_LAB_API_SERVER_FAULTS_H_
