#include "sidecar/support/os/program.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <string_view>
#include <system_error>

#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/signals.h"

namespace tenure::os {
namespace {

// The child's descriptors 0 to 3. On the last it writes errno if it cannot run
// the program.
constexpr int kReportFd = 3;
using ChildFds = std::array<Descriptor, kReportFd + 1>;

// Where execvp(3) would look for the program.
std::vector<std::string> PlacesOf(const std::string& name) {
  if (name.find('/') != std::string::npos) return {name};
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes it after start
  const char* const given = std::getenv("PATH");
  // An empty entry of PATH, also the last one, is the working directory.
  std::vector<std::string> places =
      Split(std::string(given != nullptr ? given : "/usr/bin:/bin") + ":", ':');
  for (std::string& place : places) {
    if (!place.empty()) place += '/';
    place += name;
  }
  return places;
}

// Ends with a null pointer; `texts` owns the characters.
std::vector<char*> ExecPointers(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// Makes the child's descriptor for `wanted`, and our end of a new pipe. Its
// number is above kReportFd, so that the child's dup2 calls overwrite none.
bool Prepare(int wanted, bool child_reads, Descriptor* theirs,
             Descriptor* ours) {
  Descriptor opened;
  if (wanted == kNewPipe) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return false;
    opened = Descriptor(ends[child_reads ? 0 : 1]);
    *ours = Descriptor(ends[child_reads ? 1 : 0]);
    ::fcntl(ours->get(), F_SETFL, O_NONBLOCK);
  } else if (wanted == kNullDevice) {
    opened = Descriptor(::open("/dev/null", O_RDWR | O_CLOEXEC));
    if (opened.get() < 0) return false;
  }
  *theirs = Descriptor(::fcntl(wanted < 0 ? opened.get() : wanted,
                               F_DUPFD_CLOEXEC, kReportFd + 1));
  return theirs->get() >= 0;
}

// After the fork: only calls that are safe in a signal handler.
[[noreturn]] void BecomeChild(const Program& program,
                              const ChildOptions& options, const ChildFds& fds,
                              pid_t parent) {
  if (options.own_session) {
    ::setsid();
  } else if (options.own_process_group) {
    ::setpgid(0, options.join_group);
  }
  if (options.dies_with_this_thread) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(kExitCannotRun);  // it died before
  }
  int number = 0;
  for (const Descriptor& fd : fds) ::dup2(fd.get(), number++);
  ::fcntl(kReportFd, F_SETFD, FD_CLOEXEC);
  ::closefrom(kReportFd + 1);
  const struct sigaction usual{};  // SIG_DFL, and an empty mask
  struct sigaction ignore{};
  ignore.sa_handler = SIG_IGN;
  for (int signal = 1; signal < NSIG; ++signal) {
    const bool ignored = sigismember(&options.ignored_signals, signal) == 1;
    ::sigaction(signal, ignored ? &ignore : &usual, nullptr);
  }
  ::pthread_sigmask(SIG_SETMASK, &usual.sa_mask, nullptr);
  const int error = program.Execute();
  [[maybe_unused]] const ssize_t told =
      ::write(kReportFd, &error, sizeof error);
  ::_exit(kExitCannotRun);
}

std::unexpected<Error> NotStarted(int error) {
  return Fail(error == ENOENT ? ErrorCode::kNotFound : ErrorCode::kUnavailable,
              std::system_category().message(error));
}

}  // namespace

std::vector<std::string> MergedEnvironment(
    const char* const* inherited,
    const std::vector<std::pair<std::string, std::string>>& given) {
  std::vector<std::string> entries;
  for (; inherited != nullptr && *inherited != nullptr; ++inherited) {
    const std::string_view text = *inherited;
    const std::string_view name = text.substr(0, text.find('='));
    const auto replaces = [&](const auto& pair) { return pair.first == name; };
    if (std::ranges::none_of(given, replaces)) entries.emplace_back(text);
  }
  for (const auto& [name, value] : given) {
    entries.push_back(name);
    entries.back() += "=" + value;
  }
  return entries;
}

Program::Program(std::vector<std::string> words,
                 std::vector<std::string> environment)
    : words_(std::move(words)),
      environment_(std::move(environment)),
      places_(PlacesOf(words_.front())),
      word_pointers_(ExecPointers(words_)),
      environment_pointers_(ExecPointers(environment_)) {}

// As execvpe(3), but without the shell that it falls back to.
int Program::Execute() const {
  int seen = ENOENT;
  for (const std::string& place : places_) {
    ::execve(place.c_str(), word_pointers_.data(),
             environment_pointers_.data());
    if (errno != ENOENT && errno != ENOTDIR && errno != EACCES) return errno;
    if (errno == EACCES || words_.front().contains('/')) seen = errno;
  }
  return seen;
}

Result<Child> StartChild(const Program& program, const ChildOptions& options) {
  Child child;
  ChildFds fds;
  Descriptor report;
  if (!Prepare(options.in, true, &fds[STDIN_FILENO], &child.in) ||
      !Prepare(options.out, false, &fds[STDOUT_FILENO], &child.out) ||
      !Prepare(options.errors, false, &fds[STDERR_FILENO], &child.errors) ||
      !Prepare(kNewPipe, false, &fds[kReportFd], &report)) {
    return NotStarted(errno);
  }
  const SignalsBlocked blocked;  // no handler of ours may run in the child
  const pid_t parent = ::getpid();
  child.pid = ::fork();
  if (child.pid == 0) BecomeChild(program, options, fds, parent);
  if (child.pid < 0) return NotStarted(errno);
  // Wait until the program runs, which closes the pipe, or until it has failed.
  fds[kReportFd].Close();
  ::fcntl(report.get(), F_SETFL, 0);
  int error = 0;
  if (::read(report.get(), &error, sizeof error) <= 0) return child;
  ::waitpid(child.pid, nullptr, 0);
  return NotStarted(error);
}

std::string OwnProgram() {
  std::error_code error;
  const auto path = std::filesystem::read_symlink("/proc/self/exe", error);
  const bool there = !error && ::access(path.c_str(), X_OK) == 0;
  return there ? path.string() : "/proc/self/exe";
}

std::string Variable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): nothing changes it after start
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string FindProgram(const std::string& name,
                        std::vector<std::string> folders,
                        const std::string& path) {
  for (std::string& one : Split(path, ':')) folders.push_back(std::move(one));
  std::erase(folders, "");
  for (std::string& program : folders) {
    program.append("/").append(name);
    if (::access(program.c_str(), X_OK) == 0) return program;
  }
  return "";
}

std::string SisterProgram(const std::string& name) {
  return FindProgram(name, {std::filesystem::path(OwnProgram()).parent_path()},
                     Variable("PATH"));
}

}  // namespace tenure::os
