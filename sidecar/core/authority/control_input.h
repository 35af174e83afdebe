// Requests from the control socket and the command line. Each gets a
// ControlReply in the output of the same step.
#ifndef TENURE_AUTHORITY_CONTROL_INPUT_H_
#define TENURE_AUTHORITY_CONTROL_INPUT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "sidecar/core/authority/run_id.h"

namespace tenure {

struct StartWork {  // POST /v1/work
  std::int64_t generation = 0;
  WorkRun run{};  // NOLINT(readability-redundant-member-init): may be left out
  bool alone = false;  // refused while other work is registered
};
struct FinishWork {  // POST /v1/done
  std::int64_t generation = 0;
  WorkRun run{};  // NOLINT(readability-redundant-member-init): may be left out
  bool failed = false;  // the command failed without being told to stop
  int code = 0;         // exit code of the run, also if it was told to end
};
// The guard `run.by` asked for the status, so it is still alive. It may still
// be waiting for the lease.
struct KeepRun {
  WorkRun run;
  std::optional<bool> healthy = std::nullopt;  // see TermVerdict::OnHealth
  Duration start_limit{0};  // see exec::CommandTrial::StartLimit
};
// The guard `by` closed its connection. Its work, if any, stays registered.
struct ExecLeft {
  std::string by;
};
// A client enters or leaves a term. Only an explicit GiveUp overrides it.
struct ClientTerm {
  std::int64_t generation = 0;
  std::string id;
  bool open = false;
  bool keep_lease = false;   // it was left normally, not given up
  int code = 0;              // the exit code with which it was left
  bool had_timeout = false;  // the client would not have waited for ever
};
struct GiveUp {  // POST /v1/release
  std::int64_t generation = 0;
  // The application did not confirm that it stopped, so wait for readers.
  bool readers_may_rely = false;
};
struct RecordRun {  // POST /v1/run
  std::int64_t generation = 0;
  std::string run_id;
  bool again = false;  // a deliberate repeat: record the run again
};
struct RaiseFloor {  // POST /v1/floor
  std::int64_t floor = 0;
};
// SIGTERM: no new work, release after the last `done`, then finished.
struct Drain {};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_CONTROL_INPUT_H_
