// The file through which `tenure exec` tells `tenure probe` whether its command
// has started, and when.
//
// Thread safety: one thread.
// Invariants: the file counts only while its writer holds a lock on it, so a
// file left by an earlier container means that the command is waiting.
#ifndef TENURE_EXEC_PROCESS_PROBE_STATE_H_
#define TENURE_EXEC_PROCESS_PROBE_STATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::exec {

class ProbeStateWriter {
 public:
  // Creates the file if necessary. Errors: kInvalidArgument.
  static Result<ProbeStateWriter> Open(const std::string& path);

  // Errors: kUnavailable. The command must not start then, because its probes
  // would pass without checking it.
  Result<void> MarkStarted(const Instant& now) const;
  void MarkStopping() const;  // its preStop hook runs
  void MarkEnded() const;
  // Back to the state before MarkStarted.
  void MarkWaiting() const;
  // For a process that is about to replace itself with the command.
  void KeepAcrossExec() const;
  const std::string& path() const { return path_; }

 private:
  ProbeStateWriter(std::string path, os::Descriptor file)
      : path_(std::move(path)), file_(std::move(file)) {}

  std::string path_;
  os::Descriptor file_;
};

struct CommandState {
  enum class Phase { kWaiting, kRunning, kStopping, kEnded };
  Phase phase = Phase::kWaiting;
  Duration started_at{0};  // on the boot clock
};

// Errors: kUnavailable.
Result<CommandState> ReadCommandState(const std::string& path);

// A number that is kept between probes, for one start of the command.
class StoredCount {
 public:
  StoredCount(std::string path, Duration started_at)
      : path_(std::move(path)), start_(std::to_string(started_at.count())) {}

  std::optional<std::int32_t> Read() const;
  Result<void> Write(std::int32_t count) const;

 private:
  std::string path_;
  std::string start_;
};

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_PROBE_STATE_H_
