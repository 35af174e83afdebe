// Children whose output is read: RunChild runs one to its end, StartCompanion
// until its first line.
//
// Thread safety: any thread. Blocks up to the limit: the refresher thread only
// (S13).
// Invariants: one child at a time can be killed by KillRunningChild, the
// latest; past the limit its process group is killed.
#ifndef TENURE_OS_CHILD_PROCESS_H_
#define TENURE_OS_CHILD_PROCESS_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

struct ChildCommand {
  std::string command;  // looked up in PATH unless it has a slash
  std::vector<std::string> args;
  // Added to our own environment, or in place of what is there.
  std::vector<std::pair<std::string, std::string>> env;
  Duration limit{0};
  std::size_t max_output = 0;  // bytes of standard output
  // The process group to run in, so that the child can use the terminal; then
  // only the child itself is ever killed. 0: a new session, without a terminal.
  pid_t job = 0;
  bool pass_input = false;   // it reads our standard input
  bool pass_errors = false;  // its standard error appears on ours
  // Asked while the child runs. An answer other than "" kills the child, and is
  // the error's message.
  std::function<std::string()> why_to_stop = nullptr;
};

// Whether `group` is in the foreground of our controlling terminal.
bool IsForegroundJob(pid_t group);

struct ChildEnd {
  int exit_code = 0;   // 128 + n for a signal
  std::string output;  // standard output
  std::string errors;  // the first 4 KiB of standard error, if that is a pipe
};

// Errors: kNotFound (no such program), kDeadlineExceeded, kUnavailable.
Result<ChildEnd> RunChild(const ChildCommand& command);

// Kills what RunChild is running, with its process group: for a process about
// to end by _exit, which would leave it behind. Any thread; async-signal-safe.
void KillRunningChild();
// The name of the command that RunChild is running, truncated; "" if none.
// Async-signal-safe. The result is valid only until the child ends.
const char* RunningChild();

// A program that serves this one for as long as this one runs: it reads its
// standard input, and ends at the end of that.
struct Companion {
  Descriptor in;           // closing it ends the program
  std::string first_line;  // of its standard output
};

// Waits for the first line. Errors: kNotFound, kUnavailable; the message is
// what the program said on its standard error instead.
Result<Companion> StartCompanion(const std::string& program,
                                 const std::vector<std::string>& args);

}  // namespace tenure::os

#endif  // TENURE_OS_CHILD_PROCESS_H_
