#include "sidecar/exec/process/command.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/program.h"

namespace tenure::exec {

int BecomeCommand(const Command& command, const SharedDeadline& kill_at,
                  pid_t parent, int start_errors) {
  ::setpgid(0, 0);
  if (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0) return errno;
  // The parent may have died before prctl.
  if (::getppid() != parent) return 0;
  command.cgroup.Join();
  std::vector<std::string> words = command.launcher;
  words.insert(words.end(), command.words.begin(), command.words.end());
  auto variables = command.environment;
  if (!command.launcher.empty() && ::fcntl(start_errors, F_SETFD, 0) == 0) {
    variables.emplace_back(kStartErrorVariable, std::to_string(start_errors));
  }
  const os::Program program(std::move(words),
                            os::MergedEnvironment(environ, variables));
  os::GiveSignalsBack(command.signals);
  // S10: the guard may have stood still since it looked at the grant.
  if (kill_at.Get().Passed(os::ReadClocks().instant)) return ETIME;
  return program.Execute();
}

bool RunsAsAnother(const std::string& name) {
  const uid_t own = ::geteuid();
  const os::Program program({name});
  for (const std::string& place : program.places()) {
    struct stat file{};
    if (::access(place.c_str(), X_OK) != 0 ||
        ::stat(place.c_str(), &file) != 0) {
      continue;
    }
    return own != 0 && (file.st_mode & S_ISUID) != 0 && file.st_uid != own;
  }
  return false;
}

std::string CannotRun(const std::string& name, int error) {
  const bool is_command_line = error == ENOENT && name.contains(' ');
  return "cannot run " + name + ": " + std::system_category().message(error) +
         (is_command_line ? "; run a whole command line with sh -c" : "");
}

int CannotRunCode(int error) {
  return error == ENOENT || error == ENOTDIR ? kExitNotFound : kExitCannotRun;
}

bool IsTemporaryStartError(int error) {
  return error == EAGAIN || error == ENOMEM || error == EMFILE ||
         error == ENFILE || error == ETXTBSY || error == ETIME;
}

}  // namespace tenure::exec
