// ExecSettings: the flags and variables of `tenure exec`, read and checked. One
// table defines them, for the command itself, its help, `inject` and `check`.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CONFIG_EXEC_SETTINGS_H_
#define TENURE_CONFIG_EXEC_SETTINGS_H_

#include <array>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/run_identity.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/cron/schedule.h"

namespace tenure::config {

// What the command runs under. Names and keys are sorted.
struct Leases {
  std::vector<std::string> names;  // none: the sidecar's only one
};
struct Locks {
  std::vector<std::string> keys;
};
struct Shards {
  int count = 0;
};
using Subject = std::variant<Leases, Locks, Shards>;

struct ScheduledJob {
  cron::Schedule schedule;
  // The parameters of POST /v1/schedule that the user has given.
  std::vector<std::pair<std::string, std::string>> parameters;
};

// The checks of --test-fence that depend on what only the user can see.
inline constexpr std::array<std::string_view, 3> kSkippableChecks = {
    "replicas", "pooler", "dumps"};

struct ExecSettings {
  bool UsesGroup() const { return !std::holds_alternative<Leases>(subject); }

  Subject subject;
  bool disabled = false;  // by TENURE_DISABLED
  bool direct = false;

  std::optional<Duration> timeout;
  int timeout_code = 0;
  bool skip_if_held = false;

  RunIdentity run;
  bool once = false;  // also with --rerun
  bool rerun = false;
  Duration hold_at_least{0};
  std::optional<ScheduledJob> job;  // with --schedule

  std::string on_uncertain;
  Duration kill_margin{0};
  std::string signal_scope;
  std::set<int> stop_signals;
  std::set<int> reload_signals;
  Duration leftover_timeout{0};
  bool leftover_timeout_given = false;

  std::optional<std::string> probe_state;
  std::vector<std::string> fences;
  bool require_fence = true;
  bool test_fence = false;
  std::string test_command;
  std::vector<std::string> skipped_checks;
  std::vector<std::string> on_acquire;
};

// The flags of `exec` itself, and with them those of `run` for --direct.
std::vector<FlagSpec> ExecFlags();
std::vector<FlagSpec> DirectExecFlags();

// Where the values come from. In a manifest, a value with $(NAME) is not known
// yet: it is not checked, and its setting keeps the default.
enum class ValueSource { kProcess, kManifest };

// `flags` as ParseFlags gave them for DirectExecFlags(). A flag overrides its
// variable. `now` is for IdentifyRun. Errors: kInvalidArgument.
Result<ExecSettings> ReadExecSettings(
    const ParsedFlags& flags, const Environment& environment, WallTime now,
    ValueSource values = ValueSource::kProcess);

// The variable that carries the generation of one lease among several, beside
// TENURE_GENERATION, which is that of the lease named last. For "payments-eu"
// TENURE_GENERATION_PAYMENTS_EU: upper case, with '_' for '-' and '.', so that
// a shell can read it.
std::string GenerationVariable(std::string_view lease);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_EXEC_SETTINGS_H_
