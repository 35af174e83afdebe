#include "sidecar/exec/process/trial_files.h"

#include "sidecar/os/whole_file.h"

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

std::optional<bool> TrialFiles::IsHealthy(const Instant& started) const {
  const auto stored = Health(started.boot).Read();
  if (!stored) return std::nullopt;
  return stored == 1;
}

bool TrialFiles::FailedLiveness(const Instant& started) const {
  return FailuresLeft(started.boot).Read() == 0;
}

ReadinessGate TrialFiles::Gate() const {
  const std::optional<std::string> text =
      os::ReadWholeFile(path_ + kGateSuffix);
  for (const auto gate : {ReadinessGate::kOwnCheck, ReadinessGate::kOpen}) {
    if (text == GateText(gate)) return gate;
  }
  return ReadinessGate::kClosed;
}

}  // namespace tenure::exec
