#include "sidecar/config/exec_settings.h"

#include <algorithm>
#include <utility>

#include "sidecar/base/text.h"
#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/verb_flags.h"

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
    if (ok) ok = CheckSubject();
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
  bool Uses(const FlagSpec& spec) const {
    return flags_.given.contains(spec.name) &&
           (!spec.value.empty() || FlagIsOn(flags_, spec.name));
  }

  // Refuses the flags that have a reason in `column`, as in "--once RULE: why".
  Result<void> RefuseConflicts(const char* ExecFlag::* column,
                               const std::string& rule,
                               const char* for_slots) const {
    for (const ExecFlag& row : table_) {
      if (row.*column == nullptr || !Uses(row.spec)) continue;
      return Usage("--" + row.spec.name + " " + rule + ": " + row.*column);
    }
    if (!flags_.given.contains("slots")) return {};
    return Usage("--slots " + rule + ": " + for_slots);
  }

  Result<void> RefusePause(const std::string& subject) const {
    if (settings_.on_uncertain != "pause") return {};
    return Usage("--on-uncertain=pause works with one " + subject +
                 " only: it would stop the supervisors of the others, too");
  }

  Result<void> CheckLeases(const Leases& leases) const {
    if (flags_.given.contains("group") && settings_.direct) {
      return Usage("--group: name what to hold in it, with --lock or --shards");
    }
    if (leases.names.size() < 2) return {};
    const Result<void> ok =
        RefuseConflicts(&ExecFlag::not_with_several_leases,
                        "works with one lease only", "it numbers one lease");
    return ok ? RefusePause("lease") : ok;
  }

  Result<void> CheckLocks(const Locks& locks) const {
    Result<void> ok =
        RefuseConflicts(&ExecFlag::not_with_locks, "does not work with --lock",
                        "it numbers a lease");
    if (ok && locks.keys.size() > 1) ok = RefusePause("lock");
    if (!ok || !settings_.once) return ok;
    if (locks.keys.size() > 1) {
      return Usage(
          "--once works with one --lock only: a run is recorded under one "
          "key; take the others with a `tenure exec --lock` inside this one");
    }
    if (!flags_.given.contains("hold-at-least")) return {};
    return Usage(
        "--hold-at-least does not work with --once under --lock: the record "
        "already skips a late duplicate; remove one of the two");
  }

  Result<void> CheckSubject() const {
    if (const auto* leases = std::get_if<Leases>(&settings_.subject)) {
      return CheckLeases(*leases);
    }
    if (const auto* locks = std::get_if<Locks>(&settings_.subject)) {
      return CheckLocks(*locks);
    }
    return RefuseConflicts(&ExecFlag::not_with_shards,
                           "does not work with --shards", "it numbers a lease");
  }

  Result<void> CheckDisabled() const {
    if (!std::holds_alternative<Shards>(settings_.subject)) return {};
    return Usage(
        "--shards does not work with TENURE_DISABLED; run the command with "
        "TENURE_SHARD=0 TENURE_SHARDS=1, or use `tenure dev`");
  }

  // Refuses flags that belong to the other mode, with or without --direct.
  Result<void> CheckMode() const {
    for (const auto& [name, values] : flags_.given) {
      const auto row = std::ranges::find(
          table_, name, [](const ExecFlag& one) { return one.spec.name; });
      if (row == table_.end() && !settings_.direct) {
        return Usage("--" + name +
                     ": the sidecar has its own settings; only --direct takes "
                     "this one");
      }
      if (row != table_.end() && row->needs_sidecar && settings_.direct) {
        return Usage("--" + name +
                     ": with --direct there is no sidecar to reach");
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
