#include "sidecar/config/exec_flag_table.h"

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <iterator>
#include <map>
#include <utility>

#include "sidecar/config/job_flags.h"
#include "sidecar/config/lease_name.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/group/options.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/signals.h"

namespace tenure::config {
namespace {

using Values = std::vector<std::string>;

// Each lease or lock needs two more processes, and waits for those before it.
constexpr std::size_t kMostNested = 16;
constexpr std::chrono::milliseconds kLeastKillMargin{50};

constexpr char kNestForBoth[] =
    "to hold both, run one `tenure exec` inside the other";
constexpr char kContinuous[] = "shards are for commands that keep running";
constexpr char kRunInside[] =
    "shards are for commands that keep running; the command can run `tenure "
    "exec --lock KEY --once` itself";
constexpr char kWaitsForFirings[] =
    "it waits for every firing; --start-deadline limits how late one may begin";
constexpr char kFiringIsRun[] =
    "each firing is a run, whose id is its scheduled time";

template <auto kMember>
Result<void> ReadOn(const Values& values, ExecSettings* settings) {
  const std::optional<bool> on = ReadSwitch(values.back());
  if (!on) {
    return Usage("expected true or false, found \"" + values.back() + "\"");
  }
  settings->*kMember = *on;
  return {};
}

template <auto kMember>
Result<void> ReadText(const Values& values, ExecSettings* settings) {
  settings->*kMember = values.back();
  return {};
}

template <auto kMember>
Result<void> ReadTime(const Values& values, ExecSettings* settings) {
  const Result<Duration> time = ParseDuration(values.back());
  if (!time) return std::unexpected(time.error());
  settings->*kMember = *time;
  return {};
}

Result<void> ReadKillMargin(const Values& values, ExecSettings* settings) {
  auto ok = ReadTime<&ExecSettings::kill_margin>(values, settings);
  if (!ok || settings->kill_margin >= kLeastKillMargin) return ok;
  return Usage("expected at least 50ms, found " +
               FormatDuration(settings->kill_margin));
}

Result<void> ReadTimeoutCode(const Values& values, ExecSettings* settings) {
  const auto code = ReadNumber<std::uint8_t>(values.back());
  if (!code) return Usage("expected 0 to 255, found \"" + values.back() + "\"");
  settings->timeout_code = *code;
  return {};
}

// From --run-id "$UNSET". Another id in its place could run a day twice.
Result<void> CheckRunIdGiven(const Values& values, ExecSettings* /*settings*/) {
  if (!values.back().empty()) return {};
  return Usage("expected an id, found an empty one");
}

Result<void> ReadLeases(const Values& values, ExecSettings* settings) {
  // TENURE_LEASE may be that of an enclosing exec.
  if (settings->UsesGroup()) return {};
  std::vector<std::string> names;
  for (const std::string& text : values) {
    for (std::string& name : Split(text, ',')) {
      if (const Result<void> ok = CheckLeaseName(name); !ok) {
        return Usage(ok.error().message);
      }
      names.push_back(std::move(name));
    }
  }
  if (names.size() > kMostNested) {
    return Usage("expected at most 16, found " + std::to_string(names.size()));
  }
  std::ranges::sort(names);
  for (std::size_t i = 1; i < names.size(); ++i) {
    if (names[i] == names[i - 1]) {
      return Usage("expected different names, found \"" + names[i] +
                   "\" twice");
    }
  }
  // "a-b" and "a.b" need not be neighbours.
  for (std::size_t i = 0; i < names.size(); ++i) {
    for (std::size_t j = i + 1; j < names.size(); ++j) {
      const std::string variable = GenerationVariable(names[i]);
      if (variable == GenerationVariable(names[j])) {
        return Usage("expected a generation variable for each, found " +
                     variable + " for both \"" + names[i] + "\" and \"" +
                     names[j] + "\"; rename one");
      }
    }
  }
  settings->subject = Leases{std::move(names)};
  return {};
}

Result<void> ReadLocks(const Values& values, ExecSettings* settings) {
  Values keys = values;
  for (const std::string& key : keys) {
    if (key.empty() || key.size() > group::kMaxKeyBytes) {
      return Usage("expected a key of 1 to 512 bytes, found " +
                   std::to_string(key.size()));
    }
  }
  // Two accounts of a transfer may be the same one.
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  if (keys.size() > kMostNested) {
    return Usage("expected at most 16, found " + std::to_string(keys.size()));
  }
  settings->subject = Locks{std::move(keys)};
  return {};
}

Result<void> ReadShards(const Values& values, ExecSettings* settings) {
  const int count = ReadNumber<int>(values.back()).value_or(0);
  if (count < 1 || count > group::kMaxShards) {
    return Usage("expected 1 to 1024, found \"" + OneLine(values.back(), 40) +
                 "\"");
  }
  settings->subject = Shards{count};
  return {};
}

Result<void> ReadFences(const Values& values, ExecSettings* settings) {
  for (const std::string& store : values) {
    if (store == "postgres" || store == "mysql") continue;
    return Usage("expected postgres or mysql, found \"" + OneLine(store, 40) +
                 "\"; for another store use --on-acquire");
  }
  settings->fences = values;
  return {};
}

Result<void> ReadSkippedChecks(const Values& values, ExecSettings* settings) {
  for (const std::string& text : values) {
    for (std::string& name : Split(text, ',')) {
      if (std::ranges::count(kSkippableChecks, name) == 0) {
        return Usage("expected replicas, pooler or dumps, found \"" +
                     OneLine(name, 40) + "\"; the other checks must pass");
      }
      settings->skipped_checks.push_back(std::move(name));
    }
  }
  return {};
}

Result<void> ReadHooks(const Values& values, ExecSettings* settings) {
  for (const std::string& hook : values) {
    if (Trimmed(hook).empty()) {
      return Usage("expected a command, found an empty one");
    }
  }
  settings->on_acquire = values;
  return {};
}

Result<void> ReadTestCommand(const Values& values, ExecSettings* settings) {
  if (Trimmed(values.back()).empty()) {
    return Usage("expected a command, found an empty one");
  }
  settings->test_command = values.back();
  return {};
}

// The spellings of a Dockerfile's STOPSIGNAL.
std::map<std::string, int> SignalsByName() {
  std::map<std::string, int> signals;
  for (const int signal : os::ForwardedSignals()) {
    if (signal == SIGCONT) continue;
    const auto add = [&](const std::string& name) {
      signals[name] = signals["SIG" + name] = signal;
    };
    signals[std::to_string(signal)] = signal;
    if (signal < SIGRTMIN) {
      add(::sigabbrev_np(signal));
      continue;
    }
    add(signal == SIGRTMIN ? "RTMIN"
                           : "RTMIN+" + std::to_string(signal - SIGRTMIN));
    add(signal == SIGRTMAX ? "RTMAX"
                           : "RTMAX-" + std::to_string(SIGRTMAX - signal));
  }
  return signals;
}

template <auto kMember>
Result<void> ReadSignals(const Values& values, ExecSettings* settings) {
  const std::map<std::string, int> known = SignalsByName();
  for (const std::string& name : Split(Joined(values, ","), ',')) {
    const auto found = known.find(name);
    if (found == known.end()) {
      return Usage(
          "expected HUP, INT, QUIT, TERM, USR1, USR2, WINCH, ALRM, PWR or "
          "RTMIN+N, found \"" +
          OneLine(name, 40) + "\"");
    }
    (settings->*kMember).insert(found->second);
  }
  return {};
}

std::vector<ExecFlag> GeneralRows() {
  return {
      {.spec =
           {"lease", 'l', "NAME",
            "Which lease, if the sidecar has several; with --direct, the one "
            "to "
            "hold. For several, repeat the flag or separate names with commas: "
            "COMMAND runs while all are held. Also TENURE_LEASE.",
            "the only one"},
       .read = ReadLeases,
       .has_variable = true,
       .read_when_disabled = false,
       .not_with_locks = kNestForBoth,
       .not_with_shards = kNestForBoth,
       .repeatable = true},
      {.spec = {"direct", 0, "",
                "Hold the lease without a sidecar, with this command's own "
                "access to "
                "the API server, and release it at the end. The flags, "
                "variables and "
                "file of `tenure run` work here, too.",
                "false"},
       .read = ReadOn<&ExecSettings::direct>},
      {.spec = {"timeout", 't', "DURATION",
                "How long to wait for the lease. If its holder died, it is "
                "free after "
                "about one lease duration. 0: do not wait; run only if the "
                "lease is "
                "available now.",
                "no limit"},
       .read = ReadTime<&ExecSettings::timeout>,
       .not_with_schedule = kWaitsForFirings},
      {.spec =
           {"skip-if-held", 0, "",
            "If another command runs under the lease, run nothing and exit "
            "with 0. "
            "If the holder is idle or has died, wait for the lease and run.",
            "false"},
       .read = ReadOn<&ExecSettings::skip_if_held>,
       .not_with_shards = kContinuous,
       .not_with_schedule = kWaitsForFirings},
      {.spec = {"timeout-code", 'E', "N",
                "Exit code if the lease was not held in time.", "75"},
       .read = ReadTimeoutCode,
       .reads_default = true,
       .not_with_schedule = kWaitsForFirings,
       .most = UINT8_MAX},
      {.spec =
           {"on-uncertain", 0, "ACTION",
            "What to send the command if the lease cannot be renewed. stop: "
            "SIGTERM. "
            "pause: SIGSTOP, and SIGCONT once a renewal gets through. ignore: "
            "nothing. In any case it is killed before another pod can take the "
            "lease.",
            "stop", "stop|pause|ignore"},
       .read = ReadText<&ExecSettings::on_uncertain>,
       .reads_default = true},
      {.spec = {"kill-margin", 0, "DURATION",
                "Kill the command this long before another pod can take the "
                "lease. From "
                "50ms to half of the time between the renew deadline and that "
                "moment.",
                "500ms"},
       .read = ReadKillMargin,
       .reads_default = true,
       .least = kLeastKillMargin.count()},
      {.spec = {"run-id", 0, "ID",
                "Name of this run. Only --once prevents its repeat. Also "
                "TENURE_RUN_ID.",
                "from JOB_NAME, JOB_UID and JOB_COMPLETION_INDEX"},
       .read = CheckRunIdGiven,
       .not_with_schedule = kFiringIsRun},
      {.spec = {"once", 0, "",
                "Run only if no run with this --run-id has succeeded, and "
                "record the "
                "success on the Lease, or under the key of --lock. If it is "
                "recorded "
                "already, exit with 0.",
                "false"},
       .read = ReadOn<&ExecSettings::once>,
       .not_with_several_leases = "a run is recorded on one Lease",
       .not_with_shards = kRunInside,
       .not_with_schedule = kFiringIsRun},
      {.spec = {"rerun", 0, "",
                "As --once, but run also if the run is recorded: to repair a "
                "day that "
                "was done wrongly. Not with --lock.",
                "false"},
       .read = ReadOn<&ExecSettings::rerun>,
       .not_with_several_leases = "a run is recorded on one Lease",
       .not_with_locks = "remove the record with `tenure runs --group GROUP "
                         "--lock KEY forget ID`, and use --once",
       .not_with_shards = kRunInside,
       .not_with_schedule = kFiringIsRun},
      {.spec = {"hold-at-least", 0, "DURATION",
                "Keep the lease for at least this long after the command "
                "began, so that "
                "a duplicate that starts late finds it taken. A lock is kept "
                "only if "
                "the command succeeds. At most 366 days, which is 8784h.",
                "0"},
       .read = ReadTime<&ExecSettings::hold_at_least>,
       .not_with_shards = kContinuous,
       .not_with_schedule = kFiringIsRun},
      {.spec =
           {"probe-state", 0, "FILE",
            "Record in this file when the command starts, for `tenure probe "
            "--state`.",
            ""},
       .read = ReadText<&ExecSettings::probe_state>},
      {.spec = {"control-socket", 0, "PATH",
                "The sidecar's control socket; also TENURE_CONTROL_SOCKET. Not "
                "with --direct.",
                "same as for `tenure run`"},
       .needs_sidecar = true},
      {.spec = {"status-socket", 0, "PATH",
                "The sidecar's status socket, passed to the command as "
                "TENURE_SOCKET; also that variable. Not with --direct.",
                "same as for `tenure run`"},
       .needs_sidecar = true},
      {.spec = InstanceFlag()},
      {.spec =
           {"lock", 0, "KEY",
            "Run COMMAND under this lock of the sidecar's group, in place of a "
            "lease. Any text of up to 512 bytes. For several, repeat the flag.",
            "none"},
       .read = ReadLocks,
       .not_with_shards = "the command can run `tenure exec --lock` itself",
       .repeatable = true},
      {.spec = {"shards", 0, "N",
                "Share N shards among the pods of the sidecar's group, and "
                "keep one "
                "COMMAND running for each shard of this pod.",
                "none"},
       .read = ReadShards,
       .least = 1,
       .most = group::kMaxShards},
      {.spec = {"fence", 0, "STORE",
                "Begin the term in a database that `tenure fence` has "
                "prepared, before COMMAND starts. postgres: connect with the "
                "PG* variables, and give COMMAND the term's account, or for "
                "guarded tables the term in PGOPTIONS. mysql: connect with "
                "MYSQL_HOST, MYSQL_TCP_PORT, TENURE_MYSQL_USER and "
                "TENURE_MYSQL_PASSWORD, and give COMMAND the term's account.",
                "none", "postgres|mysql"},
       .read = ReadFences,
       .repeatable = true},
      {.spec = {"require-fence", 0, "",
                "With --fence: exit with 125 if the term cannot begin in the "
                "database. --no-require-fence warns and runs COMMAND, for a "
                "program that begins its own term.",
                "true"},
       .read = ReadOn<&ExecSettings::require_fence>},
      {.spec = {"test-fence", 0, "",
                "With --fence: test the installed fence in place of running "
                "COMMAND, which may be left out. It takes the lease twice, "
                "changes no data, and exits with 1 if a check fails or is "
                "untested.",
                "false"},
       .read = ReadOn<&ExecSettings::test_fence>,
       .not_with_several_leases = "test each lease by itself",
       .not_with_shards = "test the group's tables with --lock and any key"},
      {.spec = {"test-command", 0, "COMMAND",
                "With --test-fence: a harmless shell command of your program, "
                "such as an update of no rows. It must succeed in a term, fail "
                "as the replaced holder, and succeed in the next term.",
                "none"},
       .read = ReadTestCommand},
      {.spec =
           {"skip-check", 0, "CHECKS",
            "With --test-fence: accept that replicas stay untested, after you "
            "have applied the remedy. Takes replicas, pooler or dumps, "
            "separated by commas; the last two only warn anyway.",
            "none"},
       .read = ReadSkippedChecks,
       .repeatable = true},
      {.spec = {"output", 'o', "FORMAT",
                "With --test-fence: text, json or yaml.", "text",
                "text|json|yaml"}},
      {.spec = {"on-acquire", 0, "COMMAND",
                "A shell command to run under the lease before COMMAND, with "
                "the same "
                "variables: to raise a store's generation, for example. If it "
                "fails, "
                "COMMAND does not run, and exec exits with its code. Can be "
                "repeated.",
                "none"},
       .read = ReadHooks,
       .repeatable = true},
      {.spec =
           {"signal-scope", 0, "SCOPE",
            "Who gets a forwarded signal. group: the command's process group. "
            "command: the command alone, as from the kubelet, so that it can "
            "drain "
            "its workers. Also TENURE_SIGNAL_SCOPE, which the charts set to "
            "command.",
            "group", "group|command"},
       .read = ReadText<&ExecSettings::signal_scope>,
       .has_variable = true,
       .reads_default = true,
       .read_when_disabled = false},
      {.spec = {"stop-signal", 0, "SIGNALS",
                "More signals that ask the command to stop, such as USR1. They "
                "end the "
                "wait and fail a --once run. Also TENURE_STOP_SIGNAL.",
                "none"},
       .read = ReadSignals<&ExecSettings::stop_signals>,
       .has_variable = true,
       .read_when_disabled = false,
       .repeatable = true},
      {.spec =
           {"reload-signal", 0, "SIGNALS",
            "Signals that do not ask the command to stop, such as HUP. Also "
            "TENURE_RELOAD_SIGNAL.",
            "none"},
       .read = ReadSignals<&ExecSettings::reload_signals>,
       .has_variable = true,
       .read_when_disabled = false,
       .repeatable = true},
      {.spec =
           {"leftover-timeout", 0, "DURATION",
            "How long the background processes of a successful command may "
            "take to finish. Then they are stopped, which fails a --once run; "
            "a daemon fails it only if this flag is set. 0: they are not part "
            "of the work; stop them at once. Also TENURE_LEFTOVER_TIMEOUT.",
            "5s"},
       .read = ReadTime<&ExecSettings::leftover_timeout>,
       .has_variable = true,
       .reads_default = true,
       .read_when_disabled = false},
  };
}

}  // namespace

std::vector<ExecFlag> ExecFlagTable() {
  std::vector<ExecFlag> table = GeneralRows();
  std::ranges::move(JobFlagRows(), std::back_inserter(table));
  return table;
}

}  // namespace tenure::config
