#include "sidecar/exec/process/options.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "sidecar/config/verb_flags.h"
#include "sidecar/exec/process/enclosing.h"
#include "sidecar/support/os/terminal.h"

namespace tenure::exec {
namespace {

// Whether an enclosing exec with a lock has --once.
bool InRunUnderLock(const config::Environment& environment) {
  for (std::size_t i = EnclosingLocks(environment).size(); i-- > 0;) {
    if (environment.contains(LockVariable(i) + "_RUN")) return true;
  }
  return false;
}

GuardOptions GuardingFor(const config::ExecSettings& settings) {
  GuardOptions guarding;
  if (settings.on_uncertain == "pause") {
    guarding.on_uncertain = OnUncertain::kPause;
  } else if (settings.on_uncertain == "ignore") {
    guarding.on_uncertain = OnUncertain::kIgnore;
  }
  guarding.kill_margin = settings.kill_margin;
  guarding.signal_command_alone = settings.signal_scope == "command";
  guarding.leftover_timeout = settings.leftover_timeout;
  guarding.daemons_are_work = settings.leftover_timeout_given;
  return guarding;
}

}  // namespace

ExecOptions OptionsFor(const config::ExecSettings& settings,
                       const config::Environment& environment) {
  ExecOptions options;
  options.as_line = &config::ProblemLine;
  // With --direct there is only one lease, and a slot's name differs from it.
  const auto* leases = std::get_if<config::Leases>(&settings.subject);
  if (leases != nullptr && !leases->names.empty() && !settings.direct) {
    options.lease = leases->names.front();
  }
  if (!settings.job) options.run_id = settings.run.id;
  options.guarding = GuardingFor(settings);
  options.stop_signals = {settings.stop_signals, settings.reload_signals,
                          os::TerminalGroup() != 0};
  WaiterOptions& waiting = options.waiting;
  waiting.timeout = settings.timeout;
  waiting.not_obtained = settings.timeout_code;
  waiting.skip_if_held = settings.skip_if_held;
  waiting.enclosing =
      ReadEnclosing(config::Variable(environment, kEnclosingVariable));
  if (settings.once) {
    waiting.once = settings.run.id;
    waiting.rerun = settings.rerun;
    waiting.once_doubt = settings.run.doubt;
    waiting.job = settings.run.job;
  }
  options.hold_at_least = settings.hold_at_least;
  options.in_recorded_run =
      settings.once || settings.job || InRunUnderLock(environment) ||
      std::ranges::any_of(waiting.enclosing, [](const Enclosing& outer) {
        return !outer.once.empty();
      });
  options.stop_signals.daemon =
      options.guarding.signal_command_alone && !options.in_recorded_run;
  return options;
}

std::vector<std::string> EnclosingLocks(
    const config::Environment& environment) {
  std::vector<std::string> keys;
  while (true) {
    std::string key = config::Variable(environment, LockVariable(keys.size()));
    if (key.empty()) return keys;
    keys.push_back(std::move(key));
  }
}

std::string LockVariable(std::size_t index) {
  return "TENURE_LOCK_" + std::to_string(index + 1);
}

}  // namespace tenure::exec
