#include "sidecar/config/exec_settings.h"

#include <algorithm>
#include <utility>

#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/flag_rules.h"
#include "sidecar/config/job_flags.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

class ExecReader {
 public:
  ExecReader(const ParsedFlags& flags, const Environment& environment,
             ValueSource values)
      : flags_(flags), environment_(environment), values_(values) {}

  Result<ExecSettings> Read(WallTime now) {
    // The readers may depend on the kind of subject.
    if (flags_.given.contains("lock")) settings_.subject = Locks{};
    if (flags_.given.contains("shards")) settings_.subject = Shards{};
    Result<void> ok = ReadDisabled();
    for (const ExecFlag& row : table_) {
      if (ok) ok = ReadRow(row);
    }
    settings_.once |= settings_.rerun;
    settings_.leftover_timeout_given = !Given("leftover-timeout", true).empty();
    settings_.run = IdentifyRun(flags_, environment_, now);
    if (ok) ok = CheckRules();
    if (ok) ok = ReadJob();
    if (ok) ok = CheckFenceTest();
    if (ok) ok = CheckFence();
    if (ok) ok = settings_.disabled ? CheckDisabled() : CheckSupervision();
    if (!ok) return std::unexpected(ok.error());
    return std::move(settings_);
  }

 private:
  bool IsUnknown(const std::string& value) const {
    return values_ == ValueSource::kManifest && value.contains("$(");
  }

  std::vector<std::string> Given(const std::string& flag,
                                 bool has_variable) const {
    const auto found = flags_.given.find(flag);
    if (found != flags_.given.end()) return found->second;
    const std::string value = Variable(environment_, VariableName(flag));
    if (!has_variable || value.empty()) return {};
    return {value};
  }

  // For laptops and CI, where there is no cluster.
  Result<void> ReadDisabled() {
    const std::string text = Variable(environment_, "TENURE_DISABLED");
    if (text.empty() || IsUnknown(text)) return {};
    const std::optional<bool> on = ReadSwitchVariable(text);
    if (!on) {
      return Usage("TENURE_DISABLED: expected 1 or 0, found \"" + text + "\"");
    }
    settings_.disabled = *on;
    return {};
  }

  Result<void> ReadRow(const ExecFlag& row) {
    const FlagSpec& spec = row.spec;
    std::vector<std::string> values = Given(spec.name, row.has_variable);
    const bool skipped = settings_.disabled && !row.read_when_disabled;
    if (skipped || std::ranges::any_of(values, [this](const std::string& one) {
          return IsUnknown(one);
        })) {
      values.clear();
    }
    if (values.empty() && row.reads_default) values = {spec.fallback};
    if (values.empty() || row.read == nullptr) return {};
    Result<void> ok = row.read(values, &settings_);
    const std::vector<std::string> choices = Split(spec.choices, '|');
    if (ok && !choices.empty() &&
        std::ranges::count(choices, values.back()) == 0) {
      ok = Usage("expected " + OrList(spec.choices) + ", found \"" +
                 OneLine(values.back(), 40) + "\"");
    }
    if (ok) return {};
    return Usage("--" + spec.name + ": " + ok.error().message);
  }

  // Whether the flag is given, and is not a switch that is off.
  bool Uses(const std::string& flag) const {
    if (!flags_.given.contains(flag)) return false;
    const ExecFlag* row = FindRow(flag);
    return row == nullptr || !row->spec.value.empty() || FlagIsOn(flags_, flag);
  }

  // Returns null for a flag of the sidecar.
  const ExecFlag* FindRow(const std::string& flag) const {
    for (const ExecFlag& row : table_) {
      if (row.spec.name == flag) return &row;
    }
    return nullptr;
  }

  bool Holds(const std::string& condition) const {
    if (condition == kSeveralLeases) {
      const auto* leases = std::get_if<Leases>(&settings_.subject);
      return leases != nullptr && leases->names.size() > 1;
    }
    if (condition == kSeveralLocks) {
      const auto* locks = std::get_if<Locks>(&settings_.subject);
      return locks != nullptr && locks->keys.size() > 1;
    }
    CHECK(condition.starts_with("--"));
    return Uses(condition.substr(2));
  }

  bool Breaks(const FlagRule& rule) const {
    const auto holds = [this](const std::string& one) { return Holds(one); };
    return Uses(rule.flag) &&
           (rule.value.empty() ||
            FlagValue(flags_, rule.flag, "") == rule.value) &&
           std::ranges::all_of(rule.with, holds) &&
           std::ranges::none_of(rule.unless, holds);
  }

  Result<void> CheckRules() const {
    for (const FlagRule& rule : ExecFlagRules()) {
      if (!Breaks(rule)) continue;
      std::string text = "--" + rule.flag;
      if (!rule.value.empty()) text += "=" + rule.value;
      if (!rule.conflict.empty()) text += " " + rule.conflict;
      return Usage(text + ": " + rule.reason);
    }
    return {};
  }

  Result<void> ReadJob() {
    if (!Uses("schedule")) return {};
    Result<ScheduledJob> job = ReadScheduledJob(flags_, values_);
    if (!job) return std::unexpected(job.error());
    settings_.job = *std::move(job);
    return {};
  }

  Result<void> CheckFence() const {
    if (Uses("require-fence") && settings_.disabled) {
      return Usage(
          "--require-fence does not work with TENURE_DISABLED, because no term "
          "begins; remove one of the two");
    }
    // The lease or key of an enclosing exec can have accounts.
    if (Uses("shards") && std::ranges::count(settings_.fences, "mysql") > 0 &&
        !settings_.disabled && !environment_.contains("TENURE_HOLDER")) {
      return Usage(std::string("--fence=mysql: ") + kShardsHaveNoAccounts);
    }
    return {};
  }

  Result<void> CheckFenceTest() const {
    if (!settings_.test_fence) return {};
    if (Given("fence", false).size() != 1) {
      return Usage(
          "--test-fence works with one --fence only: test each by itself");
    }
    if (settings_.disabled || environment_.contains("TENURE_HOLDER")) {
      return Usage(
          "--test-fence needs terms of its own; run it outside any other exec, "
          "and without TENURE_DISABLED");
    }
    return {};
  }

  Result<void> CheckDisabled() const {
    // Running it once would repeat the job at every restart of the container.
    if (settings_.job) {
      return Usage(
          "--schedule does not work with TENURE_DISABLED; run the command "
          "itself with TENURE_SCHEDULED_TIME set, or use `tenure dev`");
    }
    if (!std::holds_alternative<Shards>(settings_.subject)) return {};
    return Usage(
        "--shards does not work with TENURE_DISABLED; run the command with "
        "TENURE_SHARD=0 TENURE_SHARDS=1, or use `tenure dev`");
  }

  // Refuses flags that belong to the other mode, with or without --direct.
  Result<void> CheckMode() const {
    for (const auto& [name, values] : flags_.given) {
      const ExecFlag* row = FindRow(name);
      if (row == nullptr && !settings_.direct) {
        return Usage("--" + name +
                     ": the sidecar has its own settings; only --direct takes "
                     "this one");
      }
      if (row != nullptr && row->needs_sidecar && settings_.direct) {
        return Usage("--" + name + ": " + kNoSidecarToReach);
      }
    }
    return {};
  }

  Result<void> CheckSupervision() const {
    const RunIdentity& run = settings_.run;
    if (settings_.once && !run.error.empty() && !IsUnknown(run.id)) {
      return Usage((settings_.rerun ? "--rerun: " : "--once: ") + run.error);
    }
    for (const int signal : settings_.stop_signals) {
      if (!settings_.reload_signals.contains(signal)) continue;
      return Usage(
          "signal " + std::to_string(signal) +
          " is both a --stop-signal and a --reload-signal; remove one");
    }
    return CheckMode();
  }

  const std::vector<ExecFlag> table_ = ExecFlagTable();
  const ParsedFlags& flags_;
  const Environment& environment_;
  const ValueSource values_;
  ExecSettings settings_;
};

}  // namespace

std::vector<FlagSpec> ExecFlags() {
  std::vector<FlagSpec> flags;
  for (ExecFlag& row : ExecFlagTable()) flags.push_back(std::move(row.spec));
  return flags;
}

std::vector<FlagSpec> DirectExecFlags() {
  std::vector<FlagSpec> flags = ExecFlags();
  for (FlagSpec& setting : SettingFlags()) {
    if (std::ranges::count(flags, setting.name, &FlagSpec::name) == 0) {
      flags.push_back(std::move(setting));
    }
  }
  return flags;
}

Result<ExecSettings> ReadExecSettings(const ParsedFlags& flags,
                                      const Environment& environment,
                                      WallTime now, ValueSource values) {
  return ExecReader(flags, environment, values).Read(now);
}

std::string GenerationVariable(std::string_view lease) {
  std::string name = "TENURE_GENERATION_";
  for (const char c : lease) {
    const bool letter = IsLowerCase(c);
    const bool digit = IsDigit(c);
    name += letter ? static_cast<char>(c - 'a' + 'A') : digit ? c : '_';
  }
  return name;
}

}  // namespace tenure::config
