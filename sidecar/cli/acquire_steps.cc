#include "sidecar/cli/acquire_steps.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/base/exit_code.h"
#include "sidecar/base/text.h"
#include "sidecar/cli/group_flags.h"
#include "sidecar/cli/postgres_sql.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/exec/command.h"
#include "sidecar/exec/enclosing.h"
#include "sidecar/exec/exec_run.h"
#include "sidecar/exec/lock_run.h"
#include "sidecar/exec/postgres_options.h"
#include "sidecar/os/program.h"
#include "sidecar/os/signals.h"

namespace tenure::cli {
namespace {

using StepVariables = std::vector<std::pair<std::string, std::string>>;

constexpr char kStepShell[] = "/bin/sh";
constexpr int kPsqlCannotConnect = 2;

std::vector<std::string> AllValues(const config::ParsedFlags& flags,
                                   const std::string& name) {
  const auto found = flags.given.find(name);
  return found == flags.given.end() ? std::vector<std::string>{}
                                    : found->second;
}

// The shard and the locks of this exec and of those around it.
std::vector<exec::PostgresTerm> HeldGrants(
    const config::Environment& environment) {
  const auto value = [&](const std::string& name) {
    return config::Variable(environment, name);
  };
  std::vector<exec::PostgresTerm> terms;
  const auto shard = ReadNumber<int>(value("TENURE_SHARD"));
  const auto shards = ReadNumber<int>(value("TENURE_SHARDS"));
  if (shard && shards && !value("TENURE_SHARD_GENERATION").empty()) {
    terms.push_back(
        {PostgresShardName(value("TENURE_SHARD_GROUP"), *shard, *shards),
         value("TENURE_SHARD_GENERATION"), value("TENURE_SHARD_HOLDER")});
  }
  std::size_t index = 0;
  for (const std::string& key : EnclosingLocks(environment)) {
    const std::string name = exec::LockVariable(index++);
    terms.push_back({PostgresLockName(value(name + "_GROUP"), key),
                     value(name + "_GENERATION"), value(name + "_HOLDER")});
  }
  return terms;
}

// The terms of this exec and of those around it, which include the other leases
// of --lease a,b.
std::vector<exec::PostgresTerm> HeldTerms(
    const config::Environment& environment) {
  // By variable: an inner exec overwrites that of an outer one.
  std::map<std::string, exec::PostgresTerm> held;
  for (const exec::Enclosing& one : exec::ReadEnclosing(
           config::Variable(environment, exec::kEnclosingVariable))) {
    const std::string variable = exec::GenerationVariable(one.lease);
    const std::string generation = config::Variable(environment, variable);
    if (!generation.empty())
      held[variable] = {one.lease, generation, one.holder};
  }
  std::vector<exec::PostgresTerm> terms = HeldGrants(environment);
  for (auto& [variable, term] : held) terms.push_back(std::move(term));
  return terms;
}

// An image without a shell can still run a program with plain arguments.
Result<std::vector<std::string>> StepWords(const std::string& command) {
  if (::access(kStepShell, X_OK) == 0) {
    return std::vector<std::string>{kStepShell, "-c", command};
  }
  std::vector<std::string> words = Split(command, ' ');
  std::erase(words, "");
  if (words.empty() ||
      command.find_first_of("|&;<>()$`\\\"'*?[#~\t\n") != std::string::npos) {
    return config::Usage(
        "--on-acquire: this command needs /bin/sh, which is missing; name a "
        "program and plain arguments");
  }
  return words;
}

// Runs steps one after another, and notices stop signals meanwhile.
class StepRunner {
 public:
  explicit StepRunner(const std::vector<std::string>& harmless_signals)
      : before_(os::TakeSignals()) {
    sigemptyset(&harmless_);
    for (const int signal : os::ForwardedSignals()) {
      if (std::ranges::count(harmless_signals, std::to_string(signal)) != 0) {
        sigaddset(&harmless_, signal);
      }
    }
  }
  ~StepRunner() { os::GiveSignalsBack(before_); }
  StepRunner(const StepRunner&) = delete;
  StepRunner& operator=(const StepRunner&) = delete;

  // The step's exit code. At a stop signal it returns 128+n without waiting:
  // the supervisor stops what a failed command leaves running.
  int Run(const std::vector<std::string>& words,
          const StepVariables& variables) {
    const os::Program program(words, os::MergedEnvironment(environ, variables));
    // Standard input and output belong to the command, and so does a reload
    // signal, which reaches the whole process group.
    const Result<os::Child> child =
        os::StartChild(program, {.out = STDERR_FILENO,
                                 .errors = STDERR_FILENO,
                                 .own_process_group = false,
                                 .ignored_signals = harmless_});
    if (!child) {
      return config::Refuse(
          "cannot run " + words.front() + ": " + child.error().message,
          child.error().code == ErrorCode::kNotFound ? kExitNotFound
                                                     : kExitCannotRun);
    }
    while (true) {
      pollfd wake{source_.fd(), POLLIN, 0};
      ::poll(&wake, 1, -1);
      for (const int signal : source_.Take()) {
        stopped_ = sigismember(&harmless_, signal) != 1;
        if (stopped_) return kExitSignal + signal;
      }
      int status = 0;
      const pid_t ended = ::waitpid(child->pid, &status, WNOHANG);
      if (ended < 0) return kExitOwnFailure;
      if (ended == 0) continue;
      return WIFEXITED(status) ? WEXITSTATUS(status)
                               : kExitSignal + WTERMSIG(status);
    }
  }

  bool stopped() const { return stopped_; }

 private:
  sigset_t harmless_{};
  const os::SignalState before_;
  os::SignalSource source_;
  bool stopped_ = false;
};

bool NamesADatabase(const config::Environment& environment) {
  return std::ranges::any_of(
      std::vector{"PGHOST", "PGHOSTADDR", "PGPORT", "PGDATABASE", "PGUSER",
                  "PGSERVICE"},
      [&](const char* name) {
        return !config::Variable(environment, name).empty();
      });
}

// The terms are an argument, not PGOPTIONS, so that this passes PgBouncer.
std::string BeginTermsSql(const std::string& terms, bool has_hook) {
  // The fence may be in a database that only the hook reaches.
  const std::string without_fence =
      has_hook ? "RAISE WARNING USING MESSAGE = SQLERRM, HINT = 'Writes are "
                 "refused unless --on-acquire begins the term.'"
               : "RAISE USING MESSAGE = SQLERRM, HINT = 'Check the lease and "
                 "PGDATABASE, or run the SQL of `tenure fence postgres` in "
                 "this database.'";
  return "BEGIN ISOLATION LEVEL READ COMMITTED READ WRITE; "
         "SET LOCAL statement_timeout = '1min'; "
         "DO $$BEGIN PERFORM tenure.begin_terms(" +
         PostgresLiteral(terms) +
         "); EXCEPTION WHEN invalid_schema_name OR undefined_function OR "
         "SQLSTATE 'FE005' THEN " +
         without_fence + "; END$$; COMMIT";
}

// Raises the generation with psql, if there is one. Going on without it is
// safe, because the tables refuse a term that has not begun.
int BeginWithPsql(const std::string& terms, bool has_hook,
                  const config::Environment& environment, StepRunner* runner) {
  const std::string psql =
      os::FindProgram("psql", {}, config::Variable(environment, "PATH"));
  if (psql.empty()) return kExitOk;
  StepVariables variables;
  if (config::Variable(environment, "PGCONNECT_TIMEOUT").empty()) {
    variables.emplace_back("PGCONNECT_TIMEOUT", "10");
  }
  const int code =
      runner->Run({psql, "--no-psqlrc", "--no-password", "--quiet",
                   "--output=/dev/null", "--set=SHOW_CONTEXT=never",
                   "--command=" + BeginTermsSql(terms, has_hook)},
                  variables);
  if (code == kExitOk || runner->stopped()) return code;
  if (code != kPsqlCannotConnect) {
    return config::Refuse(
        "--fence postgres: the term could not begin, so the command was not "
        "run",
        kExitOwnFailure);
  }
  if (!has_hook && NamesADatabase(environment)) {
    return config::Refuse(
        "--fence postgres: psql could not connect, so the command was not run; "
        "check PGHOST, PGDATABASE, PGUSER and PGPASSWORD",
        kExitOwnFailure);
  }
  config::PrintProblem(
      "--fence postgres: psql could not connect; writes are refused unless "
      "--on-acquire or the login trigger begins the term");
  return kExitOk;
}

// Sets `variables` to those that the command gets in addition.
int RunSteps(const config::ParsedFlags& flags,
             const config::Environment& environment, StepVariables* variables) {
  StepRunner runner(
      Split(config::FlagValue(flags, "harmless-signals", ""), ','));
  const std::vector<std::string> hooks = AllValues(flags, "on-acquire");
  if (flags.given.contains("fence")) {
    const exec::PostgresOptions postgres = exec::WithPostgresTerms(
        config::Variable(environment, "PGOPTIONS"), HeldTerms(environment));
    variables->emplace_back("PGOPTIONS", postgres.options);
    const int code =
        BeginWithPsql(postgres.terms, !hooks.empty(), environment, &runner);
    if (code != kExitOk) return code;
  }
  for (const std::string& hook : hooks) {
    const Result<std::vector<std::string>> words = StepWords(hook);
    if (!words) return config::Refuse(words.error().message, kExitCannotRun);
    const int code = runner.Run(*words, *variables);
    if (runner.stopped()) return code;
    if (code != kExitOk) {
      return config::Refuse("--on-acquire failed with " + std::to_string(code) +
                                ", so the command was not run",
                            code);
    }
  }
  return kExitOk;
}

// The watchdog's pipe, hidden from the steps and the command; -1: none.
int TakeStartErrorPipe(const config::Environment& environment) {
  const int pipe =
      ReadNumber<int>(config::Variable(environment, exec::kStartErrorVariable))
          .value_or(-1);
  // NOLINTNEXTLINE(concurrency-mt-unsafe): one thread
  ::unsetenv(exec::kStartErrorVariable);
  return ::fcntl(pipe, F_SETFD, FD_CLOEXEC) == 0 ? pipe : -1;
}

}  // namespace

std::vector<config::FlagSpec> AcquireFlags() {
  return {
      {"fence", 0, "STORE",
       "postgres: add the term to PGOPTIONS, for tables that `tenure fence "
       "postgres` guards. If psql is installed, it raises the generation "
       "before COMMAND starts, in the database of the PG* variables.",
       "none", "postgres"},
      {"on-acquire", 0, "COMMAND",
       "A shell command to run under the lease before COMMAND, with the same "
       "variables: to raise a store's generation, for example. If it fails, "
       "COMMAND does not run, and exec exits with its code. Can be repeated.",
       "none"},
  };
}

Result<std::vector<std::string>> AcquireLauncher(
    const config::ParsedFlags& flags, const exec::StopSignals& signals) {
  std::vector<std::string> words;
  for (const std::string& store : AllValues(flags, "fence")) {
    if (store != "postgres") {
      return config::Usage("--fence: expected postgres, found \"" +
                           OneLine(store, 40) +
                           "\"; for another store use --on-acquire");
    }
    words.push_back("--fence=" + store);
  }
  for (const std::string& hook : AllValues(flags, "on-acquire")) {
    if (Trimmed(hook).empty()) {
      return config::Usage(
          "--on-acquire: expected a command, found an empty one");
    }
    words.push_back("--on-acquire=" + hook);
  }
  if (words.empty()) return words;
  // The sender of a forwarded signal is unknown, so USR1 and USR2 count as the
  // image's STOPSIGNAL.
  std::vector<std::string> harmless;
  for (const int signal : os::ForwardedSignals()) {
    if (!signals.Stops(signal, /*from_outside=*/signal != SIGWINCH)) {
      harmless.push_back(std::to_string(signal));
    }
  }
  words.insert(words.begin(), {os::OwnProgram(), kAcquireStepsVerb});
  words.push_back("--harmless-signals=" + Joined(harmless, ","));
  words.emplace_back("--");
  return words;
}

int RunAcquireSteps(const config::VerbCall& call) {
  std::vector<config::FlagSpec> known = AcquireFlags();
  known.push_back({"harmless-signals", 0, "NUMBERS", "", ""});
  const auto mark = std::ranges::find(call.arguments, "--");
  const Result<config::ParsedFlags> flags =
      config::ParseFlags(known, {call.arguments.begin(), mark});
  if (!flags || std::distance(mark, call.arguments.end()) < 2) {
    return config::Refuse("exec-steps is internal; use `tenure exec`",
                          kExitUsage);
  }
  const int start_errors = TakeStartErrorPipe(call.environment);
  StepVariables variables;
  const int code = RunSteps(*flags, call.environment, &variables);
  if (code != kExitOk) return code;
  const std::vector<std::string> command(std::next(mark), call.arguments.end());
  const int error =
      os::Program(command, os::MergedEnvironment(environ, variables)).Execute();
  // The supervisor then explains it.
  if (::write(start_errors, &error, sizeof error) > 0) {
    return exec::CannotRunCode(error);
  }
  return config::Refuse(exec::CannotRun(command.front(), error),
                        exec::CannotRunCode(error));
}

}  // namespace tenure::cli
