#include "sidecar/exec/group/shard_processes.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <system_error>
#include <utility>

#include "sidecar/exec/group/grant_run.h"
#include "sidecar/exec/group/shard_results.h"
#include "sidecar/exec/group/unlocker.h"
#include "sidecar/exec/process/claim.h"
#include "sidecar/exec/process/supervisor.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/os/process_entry.h"

namespace tenure::exec {
namespace {

// If the kernel cannot tell whether children are left, they count as gone after
// this many searches in a row that find no process.
constexpr int kEmptySearches = 10;
constexpr Duration kBetweenHungResults = std::chrono::seconds(2);

struct OutcomeMessage {
  pid_t supervisor = 0;
  ShardOutcome outcome = ShardOutcome::kRan;
};

// One run of the command. The parent unlocks the grant.
class ShardClaim : public Claim {
 public:
  ShardClaim(const ExecOptions& options, const Grant& shard, GrantRun* command,
             Supervisor* supervisor)
      : shard_(shard),
        command_(*command),
        supervisor_(*supervisor),
        results_(options.control_socket) {}

  // While a killed process does not end, the parent cannot restart the command,
  // so the shard is failing. The guard wakes the loop for as long as that
  // lasts.
  void Send() override {
    command_.Send();
    const Instant now = Supervisor::Now();
    if (supervisor_.running() && supervisor_.guard().Stuck(now) &&
        next_result_.Passed(now)) {
      results_.Add({shard_.id, kExitOwnFailure});
      next_result_ = Deadline{now, kBetweenHungResults};
    }
    results_.Send(now);
  }

  std::vector<int> fds() const override { return {command_.fd()}; }
  Duration NextDeadline(const Instant& now) const override {
    return command_.NextDeadline(now);
  }

  void Receive() override {
    command_.Receive();
    results_.Receive(Supervisor::Now());
  }

  void Act() override {
    if (command_.state() == GrantRun::State::kEnded) {
      supervisor_.Exit(command_.exit_code());
    } else if (command_.state() == GrantRun::State::kNotConfirmed) {
      outcome_ = ShardOutcome::kInterrupted;
      supervisor_.Exit(kExitNotInTime);
    }
  }

  void OnSignal(int signal, bool stops) override {
    if (stops) command_.End(kExitSignal + signal);
  }

  void OnCommandGone() override {
    command_.OnCommandGone();
    const int error = supervisor_.start_error();
    if (!supervisor_.guard().loss().empty()) {
      outcome_ = ShardOutcome::kInterrupted;
    } else if (error != 0 && !IsTemporaryStartError(error)) {
      outcome_ = ShardOutcome::kCannotStart;
    }
  }

  void OnSidecarEnd(int /*code*/) override {}

  ShardOutcome outcome() const { return outcome_; }

 private:
  const Grant& shard_;
  GrantRun& command_;
  Supervisor& supervisor_;
  ShardResults results_;
  Deadline next_result_;
  ShardOutcome outcome_ = ShardOutcome::kRan;
};

// Removes what only the parent looks after.
void AdaptToShard(int shard, ExecOptions* options) {
  options->own_sidecar = 0;
  options->terminal_group = 0;
  options->warnings.clear();
  options->probe_state.reset();
  options->trial.reset();
  options->as_line = [plain = options->as_line,
                      shard](const std::string& text) {
    return plain("shard " + std::to_string(shard) + ": " + text);
  };
}

int SuperviseShard(const ExecOptions& options, const Worker& worker,
                   const Grant& shard, int parent_pipe, int outcome_pipe) {
  Command command = PreparedCommand(options, Duration::max());
  command.environment.insert(
      command.environment.end(),
      {{"TENURE_SHARD", std::to_string(shard.shard)},
       {"TENURE_SHARDS", std::to_string(worker.shards)},
       {"TENURE_SHARD_GROUP", worker.group},
       {"TENURE_SHARD_GENERATION", std::to_string(shard.generation)},
       {"TENURE_SHARD_HOLDER", shard.holder}});
  const auto unlock = [&] {
    // Otherwise the sidecar would take the shard again for a dead worker.
    if (os::Poll(parent_pipe, POLLIN)) {
      UnlockAndWait(options.control_socket, worker.grant);
    }
    UnlockAndWait(options.control_socket, shard.id);
  };
  Supervisor supervisor(options);
  GrantRun granted(options, &supervisor, "shard", shard, std::move(command),
                   unlock);
  ShardClaim claim(options, shard, &granted, &supervisor);
  const int code = supervisor.Run(&claim);
  if (claim.outcome() != ShardOutcome::kRan) {
    const OutcomeMessage message{::getpid(), claim.outcome()};
    [[maybe_unused]] const ssize_t wrote =
        ::write(outcome_pipe, &message, sizeof message);
  }
  return code;
}

// Does nothing if the pipe is open already. False: see errno.
bool OpenPipe(os::Descriptor* read_end, os::Descriptor* write_end) {
  if (read_end->get() >= 0) return true;
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return false;
  *read_end = os::Descriptor(ends[0]);
  *write_end = os::Descriptor(ends[1]);
  return true;
}

std::unexpected<Error> CannotStart(int error) {
  return Fail(
      ErrorCode::kUnavailable,
      "cannot start a process: " + std::system_category().message(error));
}

}  // namespace

ShardProcesses::ShardProcesses(ExecOptions* options) : options_(*options) {
  if (OwnChildrenLeft({}) != Left::kNothing) others_ = Below(::getpid());
}

Result<pid_t> ShardProcesses::Start(
    const Worker& worker, const Grant& shard,
    const std::function<void()>& close_connections) {
  if (!OpenPipe(&pipe_read_, &pipe_write_) ||
      !OpenPipe(&outcome_read_, &outcome_write_)) {
    return CannotStart(errno);
  }
  const pid_t parent = ::getpid();
  const pid_t pid = ::fork();
  if (pid < 0) return CannotStart(errno);
  if (pid > 0) return pid;
  close_connections();
  pipe_write_.Close();
  outcome_read_.Close();
  // Signals to our process group must arrive once, through the parent.
  ::setsid();
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (::getppid() != parent) ::_exit(kExitOwnFailure);
  // Many commands cannot share one input.
  if (const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
      nothing > STDIN_FILENO) {
    ::dup2(nothing, STDIN_FILENO);
    ::close(nothing);
  }
  AdaptToShard(shard.shard, &options_);
  ::_exit(SuperviseShard(options_, worker, shard, pipe_read_.get(),
                         outcome_write_.get()));
}

ShardOutcome ShardProcesses::TakeOutcome(pid_t pid) {
  OutcomeMessage message;
  while (::read(outcome_read_.get(), &message, sizeof message) > 0) {
    outcomes_[message.supervisor] = message.outcome;
  }
  const auto taken = outcomes_.extract(pid);
  return taken ? taken.mapped() : ShardOutcome::kRan;
}

bool ShardProcesses::KillOrphans(const std::vector<pid_t>& living) {
  Spared spared = others_;
  for (const pid_t pid : living) {
    const std::optional<os::ProcessEntry> entry = os::ReadProcess(pid);
    // It could not be told from an orphan.
    if (!entry) return false;
    spared.push_back(entry->name);
  }
  const std::optional<std::size_t> seen = rounds_.Kill(spared);
  if (seen) empty_looks_ = *seen > 0 ? 0 : empty_looks_ + 1;
  const Left left = OwnChildrenLeft(spared);
  if (left == Left::kSomething ||
      (left == Left::kUnknown && empty_looks_ < kEmptySearches)) {
    return false;
  }
  rounds_ = {};
  empty_looks_ = 0;
  return true;
}

void ShardProcesses::ResumeStopped(const std::vector<pid_t>& living) {
  for (std::size_t i = 0; i < living.size(); ++i) {
    siginfo_t info{};
    if (::waitid(P_ALL, 0, &info, WSTOPPED | WNOHANG) != 0 ||
        info.si_pid == 0) {
      return;
    }
    if (std::ranges::count(living, info.si_pid) != 0) {
      ::kill(info.si_pid, SIGCONT);
    }
  }
}

}  // namespace tenure::exec
