#include "sidecar/exec/steps/test_fence.h"

#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/sidecar_answer.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/exec/fence/fence_report.h"
#include "sidecar/exec/fence/program_trial.h"
#include "sidecar/exec/fence/takeover_trial.h"
#include "sidecar/exec/fence/tested_store.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/exit_on_signals.h"
#include "sidecar/support/os/pause.h"

namespace tenure::steps {
namespace {

constexpr int kExitFenceNotProved = 1;
constexpr std::chrono::seconds kSidecarAnswerLimit(10);
constexpr char kLeaseInUse[] = "other work in this pod uses the lease";
constexpr char kUseOwnPod[] = "Run the test in a pod of its own";

// What ReportTerm wrote; nothing if the exec ended without a term.
std::optional<config::Environment> ReadReportedTerm(int socket) {
  config::Environment term;
  std::string entry;
  for (char c = 0; ::read(socket, &c, 1) == 1;) {
    if (c != '\0') {
      entry += c;
      continue;
    }
    if (entry.empty()) return term;
    std::string_view value = entry;
    const std::string name(TakeUntil(&value, "="));
    term[name] = value;
    entry.clear();
  }
  return std::nullopt;
}

// Calls `use` while a child holds a term. Returns 0 if it held it throughout.
int WithHeldTerm(const FenceTest& test, std::optional<Duration> limit,
                 const std::function<void(const config::Environment&)>& use) {
  std::array<int, 2> ends{-1, -1};
  const bool paired =
      ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) == 0;
  os::Descriptor ours(ends[0]);
  os::Descriptor theirs(ends[1]);
  const pid_t child = paired ? ::fork() : -1;
  if (child < 0) return kExitOwnFailure;
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    ::setsid();  // Ctrl-C must reach the parent
    ours.Close();
    ::dup2(theirs.get(), STDIN_FILENO);
    ::dup2(theirs.get(), STDOUT_FILENO);
    ::_exit(test.hold_term(limit));
  }
  theirs.Close();
  const os::ExitOnSignals stop(sigset_t{});  // PID 1 would ignore them
  const auto term = ReadReportedTerm(ours.get());
  if (term) use(*term);
  ours.Close();
  int status = 0;
  if (::waitpid(child, &status, 0) != child) return kExitOwnFailure;
  if (!WIFEXITED(status)) return kExitSignal + WTERMSIG(status);
  return term || WEXITSTATUS(status) != 0 ? WEXITSTATUS(status)
                                          : kExitOwnFailure;
}

Result<status::LeaseStatus> LeaseOfTerm(const std::string& control_socket,
                                        const config::Environment& term) {
  const auto answer = config::AskSidecar(
      {control_socket, 0, "--control-socket"},
      "/v1/generation?lease=" + config::Variable(term, "TENURE_LEASE"),
      kSidecarAnswerLimit, "Tenure-Look: yes");
  if (!answer) return std::unexpected(answer.error());
  return answer->summary.OneLease();
}

// Makes the sidecar end `term`, unless something else in this pod uses it.
Result<void> EndUnusedTerm(const std::string& control_socket,
                           const config::Environment& term) {
  const os::ExitOnSignals stop(sigset_t{});
  const http::Address sidecar{control_socket, 0, "--control-socket"};
  const std::string query = "?lease=" + config::Variable(term, "TENURE_LEASE");
  const std::string generation = config::Variable(term, "TENURE_GENERATION");
  const http::Question release{
      .target = "/v1/release" + query + "&generation=" + generation,
      .method = "POST",
      .accept = "text/plain"};
  const Instant start = os::ReadClocks().instant;
  while (true) {
    const auto lease = LeaseOfTerm(control_socket, term);
    if (!lease) return std::unexpected(lease.error());
    if (std::to_string(lease->generation) != generation) return {};
    // The activity is that of the last renewal, so it may still be our own.
    if (lease->work_running > 0 ||
        Deadline{start, 2 * lease->lease_duration}.Passed(
            os::ReadClocks().instant)) {
      return Fail(ErrorCode::kConflict, kLeaseInUse);
    }
    if (lease->holder_activity == "idle") {
      const auto sent = http::Ask(sidecar, release, kSidecarAnswerLimit);
      if (!sent) return std::unexpected(sent.error());
    }
    os::Pause(std::chrono::milliseconds(100));
  }
}

std::string FenceReportText(const fence::FenceReport& report,
                            config::OutputFormat format) {
  std::vector<std::vector<std::string>> rows = {{"CHECK", "RESULT", "DETAIL"}};
  nlohmann::json document = {{"passed", report.Passed()}};
  for (const fence::FenceCheck& check : report.checks()) {
    const std::string result = fence::VerdictName(check.verdict);
    const std::string between = check.detail.ends_with('.') ? " " : ". ";
    rows.push_back(
        {check.name, result,
         check.detail + (check.remedy.empty() ? "" : between + check.remedy)});
    document["checks"].push_back({{"name", check.name},
                                  {"result", result},
                                  {"detail", check.detail},
                                  {"remedy", check.remedy}});
  }
  if (format == config::OutputFormat::kText) return config::TableText(rows);
  return config::DocumentText(http::JsonText(document, 2) + "\n", format);
}

// The exit code of the last exec.
int RunBothTerms(const FenceTest& test, fence::TakeoverTrial* trial) {
  std::optional<config::Environment> first;
  const int code =
      WithHeldTerm(test, std::nullopt, [&](const config::Environment& term) {
        if (!test.control_socket.empty()) {
          const auto lease = LeaseOfTerm(test.control_socket, term);
          if (!lease || lease->work_running > 1) {
            return trial->GiveUp(lease ? kLeaseInUse : lease.error().message,
                                 kUseOwnPod);
          }
        }
        if (trial->RunFirstTerm(term)) first = term;
      });
  if (code != kExitOk || !first) return code;
  if (!test.control_socket.empty()) {
    if (const auto ended = EndUnusedTerm(test.control_socket, *first); !ended) {
      trial->GiveUp(ended.error().message, kUseOwnPod);
      return kExitOk;
    }
  }
  // Another pod may take the lease now, and keep it.
  return WithHeldTerm(
      test, std::chrono::minutes(2),
      std::bind_front(&fence::TakeoverTrial::RunSecondTerm, trial));
}

}  // namespace

int RunFenceTest(const FenceTest& test) {
  std::signal(SIGPIPE, SIG_IGN);  // the test writes to closed connections
  std::signal(SIGCHLD, SIG_DFL);
  const auto store =
      test.store == "mysql" ? fence::TestedMysql() : fence::TestedPostgres();
  fence::ProgramTrial program(test.command);
  fence::FenceReport report(program.has_command());
  fence::TakeoverTrial trial(store.get(), &program, &report);
  const int code = RunBothTerms(test, &trial);
  if (code != kExitOk) {
    trial.GiveUp("the lease or lock was not held, and exec ended with " +
                     std::to_string(code),
                 "See its message, and repeat the test");
  }
  report.Add(program.Check());
  for (const std::string& name : test.skipped_checks) report.Skip(name);
  std::fputs(FenceReportText(report, test.format).c_str(), stdout);
  return code != kExitOk || report.Passed() ? code : kExitFenceNotProved;
}

int ReportTerm() {
  for (const auto& [name, value] : config::ReadEnvironment()) {
    std::printf("%s=%s%c", name.c_str(), value.c_str(), '\0');
  }
  std::putchar('\0');
  std::fflush(stdout);
  return std::getchar() == EOF ? kExitOk : kExitOwnFailure;
}

}  // namespace tenure::steps
