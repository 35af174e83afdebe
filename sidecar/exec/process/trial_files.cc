#include "sidecar/exec/process/trial_files.h"

#include <chrono>

#include "sidecar/support/os/whole_file.h"

namespace tenure::exec {
namespace {

constexpr char kGateSuffix[] = ".gate";

std::string GateText(ReadinessGate gate) {
  return std::to_string(static_cast<int>(gate));
}

}  // namespace

// After a failure, such as a full disk, the next call writes again.
void TrialFiles::SetGate(ReadinessGate gate) {
  if (written_ != gate &&
      os::WriteWholeFile(path_ + kGateSuffix, GateText(gate))) {
    written_ = gate;
  }
}

CheckResults TrialFiles::Results(const Instant& started) const {
  CheckResults results;
  if (const auto health = Health(started.boot).Read())
    results.ready = health == 1;
  if (const auto second = StartedUp(started.boot).Read())
    results.started_up = std::chrono::seconds(*second);
  results.failed_liveness = FailuresLeft(started.boot).Read() == 0;
  return results;
}

ReadinessGate TrialFiles::Gate() const {
  const std::optional<std::string> text =
      os::ReadWholeFile(path_ + kGateSuffix);
  for (const auto gate : {ReadinessGate::kOwnCheck, ReadinessGate::kOpen,
                          ReadinessGate::kProven}) {
    if (text == GateText(gate)) return gate;
  }
  return ReadinessGate::kClosed;
}

}  // namespace tenure::exec
