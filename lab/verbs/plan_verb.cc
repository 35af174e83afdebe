// `tenure plan`: how long a lease should be, what one survives, what it costs.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <expected>
#include <iterator>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/planning/lease_plan.h"
#include "lab/planning/plan_document.h"
#include "lab/planning/plan_picture.h"
#include "lab/planning/plan_text.h"
#include "lab/verbs/lab_verbs.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/lease_times.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_address.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/authority_options.h"
#include "sidecar/core/status/error_json.h"
#include "sidecar/core/status/lease_status.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/client.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::verbs {
namespace {

using status::LeaseStatus;

using config::FlagSpec;
using config::ParsedFlags;
using config::Settings;
using planning::LeasePlan;
using planning::PlanInputs;
using std::chrono::seconds;

// The flags of `tenure run` that supply the lease times to check.
constexpr std::array<std::string_view, 10> kTimesFlags{
    "lease-duration",     "renew-interval",
    "renew-deadline",     "preset",
    "ride-out",           "stop-budget",
    "min-renew-interval", "foreign-contenders",
    "drift-allowance",    "config"};
// With any of these flags, the settings are checked as a full configuration.
constexpr std::array<const char*, 5> kWholeFlags{
    "preset", "ride-out", "stop-budget", "renew-deadline",
    "min-renew-interval"};
constexpr std::array<const char*, 4> kNeedFlags{
    "p99-work", "p99-pause", "max-network-delay", "safety-margin"};

std::vector<FlagSpec> NeedSpecs() {
  return {
      {"p99-work", 0, "DURATION",
       "How long your longest uninterruptible step takes (99th percentile).",
       "0"},
      {"p99-pause", 0, "DURATION",
       "How long the process, container or machine is paused at worst (99th "
       "percentile).",
       "0"},
      {"max-network-delay", 0, "DURATION",
       "How long the API server takes to answer at worst.", "0"},
      {"safety-margin", 0, "DURATION", "Time to keep free besides.",
       "one more try: a quarter of the renew interval and a network delay"},
      {"job-timeout", 0, "DURATION",
       "How long a job waits for the lease before it gives up. Warns if the "
       "lease is not shorter.",
       "none"},
      {"leases", 0, "N", "Count the requests of this many held leases.", "1"},
  };
}

std::vector<FlagSpec> PlanFlags() {
  std::vector<FlagSpec> flags = NeedSpecs();
  for (FlagSpec& setting : config::SettingFlags()) {
    if (std::ranges::find(kTimesFlags, setting.name) == kTimesFlags.end()) {
      continue;
    }
    if (setting.name == "lease-duration") {
      setting.help =
          "Check this lease duration instead of choosing one. Whole seconds.";
      setting.fallback = "the least that fits, rounded up";
    }
    flags.push_back(std::move(setting));
  }
  flags.push_back(
      {"observe", 0, "",
       "Check a running sidecar, with the pauses and answers that it measured.",
       "false"});
  std::ranges::move(config::QuestionFlags(), std::back_inserter(flags));
  flags.push_back(
      {"picture", 0, "FILE",
       "Draw the timeline, as .svg, or as .html with the text. Replaces the "
       "file.",
       "none"});
  flags.push_back(
      {"output", 'o', "FORMAT", "text or json.", "text", "text|json"});
  return flags;
}

Result<std::int64_t> LeaseCount(const ParsedFlags& flags) {
  const std::string text = config::FlagValue(flags, "leases", "1");
  const auto count = ReadNumber<std::int64_t>(text);
  if (count && *count >= 1 && *count <= planning::kMostPlannedLeases) {
    return *count;
  }
  return config::Usage("--leases: expected 1 to " +
                       std::to_string(planning::kMostPlannedLeases) +
                       ", found \"" + text + "\"");
}

Result<PlanInputs> ReadInputs(const ParsedFlags& flags) {
  PlanInputs inputs;
  const auto take = [&](const char* name, auto* into) -> Result<void> {
    if (!flags.given.contains(name)) return {};
    const Result<Duration> value = config::DurationFlag(flags, name, "0");
    if (!value) return std::unexpected(value.error());
    *into = *value;
    return {};
  };
  Result<void> ok = take("p99-work", &inputs.p99_work);
  if (ok) ok = take("p99-pause", &inputs.p99_pause);
  if (ok) ok = take("max-network-delay", &inputs.max_network_delay);
  if (ok) ok = take("safety-margin", &inputs.safety_margin);
  if (ok) ok = take("job-timeout", &inputs.job_timeout);
  if (!ok) return std::unexpected(ok.error());
  const Result<std::int64_t> leases = LeaseCount(flags);
  if (!leases) return std::unexpected(leases.error());
  inputs.leases = *leases;
  return inputs;
}

// What is wrong on the command line alone, before anything is read.
Result<void> CheckFlags(const ParsedFlags& flags) {
  for (const char* name : {"lease-duration", "renew-interval", "renew-deadline",
                           "ride-out", "stop-budget", "min-renew-interval"}) {
    if (!flags.given.contains(name)) continue;
    const Result<Duration> value = config::DurationFlag(flags, name, "0");
    if (!value) return std::unexpected(value.error());
  }
  const std::string output = config::FlagValue(flags, "output", "text");
  if (output != "text" && output != "json") {
    return config::Usage("--output: expected text or json, found \"" + output +
                         "\"");
  }
  const std::string picture = config::FlagValue(flags, "picture", "");
  if (!picture.empty() && !picture.ends_with(".svg") &&
      !picture.ends_with(".html")) {
    return config::Usage(
        "--picture: expected a name that ends in .svg or .html, "
        "found \"" +
        picture + "\"");
  }
  return {};
}

template <typename Names>
bool AnyGiven(const Names& names, const auto& given) {
  return std::ranges::any_of(
      names, [&](const char* name) { return given.contains(name); });
}

// The plan, or an exit code after the error has been printed.
using Decided = std::expected<LeasePlan, int>;

std::expected<LeaseStatus, int> Observe(
    const ParsedFlags& flags, const config::Environment& environment) {
  const Result<config::Question> question =
      config::ReadQuestion(flags, environment);
  if (!question) {
    return std::unexpected(
        config::Refuse(question.error().message, kExitUsage));
  }
  const Result<http::Answer> got = http::Ask(
      question->address, {"/v1/status" + question->query}, question->limit);
  if (!got) {
    return std::unexpected(
        config::Refuse(got.error().message, kExitUnreachable));
  }
  const Result<status::StatusAnswer> answer =
      status::ReadStatusAnswer(got->body);
  if (!answer) {
    return std::unexpected(config::Refuse(
        "--observe: " + (got->status == 200 ? answer.error().message
                                            : status::ReadError(got->body)),
        kExitUnreachable));
  }
  if (answer->leases.size() > 1) {
    return std::unexpected(
        config::Refuse("--observe: the sidecar has several leases; name one "
                       "with --lease",
                       kExitUnreachable));
  }
  return answer->leases.front();
}

// The margin is what is left of the lease after the interval and the longest
// pause and round trip: so it tells how long that pause was.
Duration ObservedPause(const LeaseStatus& lease) {
  return std::max(lease.lease_duration - lease.renew_interval - lease.margin -
                      lease.round_trip_p99,
                  Duration{0});
}

void TakeObserved(const LeaseStatus& observed,
                  const config::LoadedSettings& loaded,
                  const ParsedFlags& flags, Settings* settings,
                  PlanInputs* inputs) {
  // Flags alone: variables and files are not those of the running sidecar.
  const auto given = [&](const char* name) {
    return flags.given.contains(name);
  };
  *settings = Settings{};
  settings->drift_allowance = loaded.settings.drift_allowance;
  settings->foreign_contenders = loaded.settings.foreign_contenders;
  settings->lease_duration = given("lease-duration")
                                 ? loaded.settings.lease_duration
                                 : observed.lease_duration;
  settings->renew_deadline = given("renew-deadline")
                                 ? loaded.settings.renew_deadline
                                 : observed.renew_deadline;
  settings->renew_interval = given("renew-interval")
                                 ? loaded.settings.renew_interval
                                 : observed.renew_interval;
  if (!given("p99-pause")) inputs->p99_pause = ObservedPause(observed);
  if (!given("max-network-delay")) {
    inputs->max_network_delay = observed.round_trip_p99;
  }
}

Decided CheckWhole(const PlanInputs& inputs, const Settings& settings,
                   const std::map<std::string, std::string>& origins) {
  const auto times = config::ChooseTimes(settings, origins);
  if (times) return planning::CheckPlan(inputs, *times);
  for (const std::string& problem : times.error())
    config::PrintProblem(problem);
  return std::unexpected(kExitConfiguration);
}

// Checks the lease duration, or chooses one if unset. `where` names its source.
Decided CheckOrChoose(const PlanInputs& inputs, const Settings& settings,
                      const std::string& where) {
  LeaseTimes wanted;
  wanted.drift_ppm = settings.drift_allowance.ppm;
  wanted.foreign_contenders = settings.foreign_contenders;
  wanted.renew_interval =
      settings.renew_interval.value_or(wanted.renew_interval);
  const Duration lease = settings.lease_duration.value_or(seconds(2));
  if (lease % seconds(1) != Duration{0} || lease < seconds(2) ||
      lease > std::chrono::hours(168)) {
    return std::unexpected(config::Refuse(
        where + ": expected whole seconds from 2 s to 168 h, found " +
            TimeText(lease),
        kExitUsage));
  }
  if (settings.lease_duration) {
    wanted.lease_duration_seconds =
        static_cast<std::int32_t>(lease / seconds(1));
    const Result<LeaseTimes> times =
        planning::WithSuitableDeadline(wanted, inputs.p99_work);
    if (times) return planning::CheckPlan(inputs, *times);
  }
  Result<LeasePlan> chosen = planning::ChoosePlan(inputs, wanted);
  if (!chosen) {
    return std::unexpected(
        config::Refuse(chosen.error().message, kExitTooSmall));
  }
  if (!settings.lease_duration) return *std::move(chosen);
  // The user gave no renew deadline, so the error does not mention one.
  return std::unexpected(config::Refuse(
      where + ": expected room for three tries at a renew interval of " +
          TimeText(wanted.renew_interval) + ", found " + TimeText(lease) +
          ", too small to run; " +
          TimeText(seconds(chosen->times.lease_duration_seconds)) + " would do",
      kExitTooSmall));
}

Decided Decide(const ParsedFlags& flags, const config::Environment& environment,
               PlanInputs inputs) {
  const config::LoadedSettings loaded =
      config::LoadSettings(flags, environment);
  if (!loaded.problems.empty()) {
    for (const std::string& problem : loaded.problems)
      config::PrintProblem(problem);
    return std::unexpected(kExitConfiguration);
  }
  if (config::FlagIsOn(flags, "observe")) {
    const auto observed = Observe(flags, environment);
    if (!observed) return std::unexpected(observed.error());
    Settings settings;
    TakeObserved(*observed, loaded, flags, &settings, &inputs);
    Decided plan = CheckWhole(inputs, settings, {});
    if (plan && observed->round_trip_p99 == Duration{0} &&
        !flags.given.contains("max-network-delay")) {
      plan->warnings.push_back(
          "the sidecar has measured no round trip yet; ask again later");
    }
    return plan;
  }
  const bool nothing_asked = !AnyGiven(kNeedFlags, flags.given) &&
                             !loaded.origins.contains("lease-duration") &&
                             !loaded.origins.contains("renew-interval");
  if (nothing_asked || AnyGiven(kWholeFlags, loaded.origins)) {
    return CheckWhole(inputs, loaded.settings, loaded.origins);
  }
  const auto where = loaded.origins.find("lease-duration");
  return CheckOrChoose(
      inputs, loaded.settings,
      where == loaded.origins.end() ? "--lease-duration" : where->second);
}

int DrawPicture(const ParsedFlags& flags, const LeasePlan& plan) {
  const std::string path = config::FlagValue(flags, "picture", "");
  if (path.empty()) return kExitOk;
  const Result<void> written = os::WriteWholeFile(
      path, path.ends_with(".svg") ? planning::PlanSvg(plan)
                                   : planning::PlanHtml(plan));
  if (!written) {
    return config::Refuse("--picture: " + written.error().message,
                          kExitConfiguration);
  }
  std::fprintf(stderr, "tenure: wrote %s\n", path.c_str());
  return kExitOk;
}

}  // namespace

int RunPlan(const config::VerbCall& call) {
  const auto flags = config::TakeFlags(call, PlanFlags(), &PlanHelp, 0);
  if (!flags) return flags.error();
  const Result<void> usage = CheckFlags(*flags);
  if (!usage) return config::Refuse(usage.error().message, kExitUsage);
  const Result<PlanInputs> inputs = ReadInputs(*flags);
  if (!inputs) return config::Refuse(inputs.error().message, kExitUsage);
  const Decided plan = Decide(*flags, call.environment, *inputs);
  if (!plan) return plan.error();
  const bool json = config::FlagValue(*flags, "output", "text") == "json";
  std::fputs(
      (json ? planning::PlanJson(*plan) : planning::PlanText(*plan)).c_str(),
      stdout);
  const int drawn = DrawPicture(*flags, *plan);
  if (drawn != kExitOk) return drawn;
  return plan->enough ? kExitOk : kExitTooSmall;
}

config::VerbHelp PlanHelp() {
  return config::HelpText(
      "plan [FLAGS]",
      "Computes how long a lease should be, or checks a lease duration that\n"
      "you give: by --lease-duration, a preset, the configuration of `tenure\n"
      "run`, or a running sidecar. Says which outages and pauses it survives,\n"
      "how long recovery from a crash takes, and how many requests it makes.\n"
      "Without flags it checks the defaults.\n"
      "\n"
      "Exits with 0; 1 if the checked duration is too small; 64 for wrong\n"
      "usage; 69 if --observe reaches no sidecar; 78 if `tenure run` would\n"
      "refuse the configuration, or the picture cannot be written.\n"
      "\n"
      "With a longer lease, recovery takes longer; with a shorter one, a\n"
      "short pause already loses it. Neither replaces the fence: attach the\n"
      "generation to every write.\n",
      PlanFlags(),
      "  tenure plan --p99-work 8s --p99-pause 2s --max-network-delay 500ms "
      "\\\n"
      "      --renew-interval 3s --safety-margin 2s --picture lease.svg\n"
      "  tenure plan --lease-duration 10s --renew-interval 3s --p99-pause 4s "
      "\\\n"
      "      --max-network-delay 1s\n"
      "  tenure plan --preset patient --leases 100\n");
}

}  // namespace tenure::verbs
