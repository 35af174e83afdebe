#include "lab/drill/report_text.h"

#include <algorithm>
#include <cstdio>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "lab/drill/event.h"
#include "lab/drill/verdict.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::drill {
namespace {

using nlohmann::json;

std::size_t Count(const DrillResults& results, DrillOutcome outcome) {
  return static_cast<std::size_t>(
      std::ranges::count_if(results.drills, [&](const DrillResult& drill) {
        return drill.verdict.outcome == outcome;
      }));
}

Duration Took(const DrillResults& results) {
  Duration sum{0};
  for (const DrillResult& drill : results.drills) sum += drill.took;
  return sum;
}

json DrillDocument(const DrillResult& drill) {
  json events = json::array();
  for (const DrillEvent& event : drill.events) {
    events.push_back(http::JsonOrNull(EventLine(event)));
  }
  json document = {{"name", drill.name},
                   {"what", drill.what},
                   {"outcome", DrillOutcomeName(drill.verdict.outcome)},
                   {"why", drill.verdict.why},
                   {"seconds", InSeconds(drill.took)},
                   {"events", events}};
  if (!drill.stale_id.empty()) {
    document["staleWrite"] = {
        {"id", drill.stale_id},
        {"by", drill.verdict.stale_who},
        {"generation", std::to_string(drill.verdict.stale_generation)}};
    document["store"] = {{"token", std::to_string(drill.token)},
                         {"value", drill.value}};
  }
  return document;
}

}  // namespace

int ExitCodeOf(const DrillResults& results) {
  std::vector<Verdict> verdicts;
  verdicts.reserve(results.drills.size());
  for (const DrillResult& drill : results.drills) {
    verdicts.push_back(drill.verdict);
  }
  return DrillExitCode(verdicts);
}

std::string SecondsText(Duration time) {
  return DecimalText(InSeconds(time)) + " s";
}

std::string DamageText(const DrillResult& drill) {
  const Verdict& verdict = drill.verdict;
  if (verdict.outcome != DrillOutcome::kFailed || verdict.stale_who.empty()) {
    return "";
  }
  const std::vector<Attempt> attempts = Attempts(drill.events);
  const auto lost = std::ranges::find_if(attempts, [&](const Attempt& attempt) {
    return attempt.generation == verdict.token &&
           attempt.outcome == StoreOutcome::kAccepted;
  });
  if (lost == attempts.end()) return "";
  return "A write of " + lost->who + " is lost. " + verdict.stale_who +
         " came back with the old generation " +
         std::to_string(verdict.stale_generation) + " and wrote over " +
         std::to_string(verdict.token) + ".";
}

std::string DrillSummary(const DrillResults& results) {
  std::string text = "\n";
  for (const DrillResult& drill : results.unsupported) {
    text += "NOT RUN " + drill.name + ": " + drill.verdict.why + "\n";
  }
  for (const DrillResult& drill : results.drills) {
    if (drill.verdict.outcome != DrillOutcome::kSkipped) continue;
    text += "SKIPPED " + drill.name + ": " + drill.verdict.why + "\n";
  }
  for (const DrillResult& drill : results.drills) {
    if (drill.verdict.outcome != DrillOutcome::kFailed) continue;
    text += "FAILED " + drill.name + ": " + drill.verdict.why + "\n";
    const std::string damage = DamageText(drill);
    if (!damage.empty()) text += "  " + damage + "\n";
  }
  if (!results.fenced) {
    text +=
        "The fence was off (--unfenced): this is what a lease alone cannot "
        "prevent.\n";
  } else if (results.store != "SQLite") {
    text +=
        "This tested the adapter's own fence. To test an installed one, run\n"
        "`tenure exec --fence postgres|mysql --test-fence`.\n";
  }
  const auto count = [&](DrillOutcome outcome) {
    return std::to_string(Count(results, outcome)) + " " +
           DrillOutcomeName(outcome);
  };
  return text + count(DrillOutcome::kPassed) + ", " +
         count(DrillOutcome::kFailed) + ", " + count(DrillOutcome::kNothing) +
         ", " + count(DrillOutcome::kSkipped) + " in " +
         SecondsText(Took(results)) + " (store " + results.store +
         ", API server " + results.server + ", preset " + results.preset +
         ")\n";
}

std::string DrillJson(const DrillResults& results) {
  json drills = json::array();
  for (const DrillResult& drill : results.drills) {
    drills.push_back(DrillDocument(drill));
  }
  json unsupported = json::array();
  for (const DrillResult& drill : results.unsupported) {
    unsupported.push_back(drill.name);
  }
  const json document = {
      {"fenced", results.fenced},         {"unsupported", unsupported},
      {"contenders", results.contenders}, {"preset", results.preset},
      {"store", results.store},           {"apiServer", results.server},
      {"exitCode", ExitCodeOf(results)},  {"drills", drills}};
  return http::JsonText(document, 2) + "\n";
}

std::string DrillJunit(const DrillResults& results) {
  const auto count = [&](DrillOutcome outcome) {
    return std::to_string(Count(results, outcome));
  };
  const auto time = [](Duration took) {
    return DecimalText(InSeconds(took), 3);
  };
  std::string text =
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
      "<testsuite name=\"tenure drill\" tests=\"" +
      std::to_string(results.drills.size()) + "\" failures=\"" +
      count(DrillOutcome::kFailed) + "\" errors=\"" +
      count(DrillOutcome::kNothing) + "\" skipped=\"" +
      count(DrillOutcome::kSkipped) + "\" time=\"" + time(Took(results)) +
      "\">\n";
  for (const DrillResult& drill : results.drills) {
    text += "  <testcase classname=\"tenure.drill\" name=\"" +
            HtmlEscaped(drill.name) + "\" time=\"" + time(drill.took) + "\"";
    const std::string why =
        " message=\"" + HtmlEscaped(drill.verdict.why) + "\"/>";
    switch (drill.verdict.outcome) {
      case DrillOutcome::kPassed:
        text += "/>\n";
        continue;
      case DrillOutcome::kFailed:
        text += ">\n    <failure" + why;
        break;
      case DrillOutcome::kNothing:
        text += ">\n    <error" + why;
        break;
      case DrillOutcome::kSkipped:
        text += ">\n    <skipped" + why;
        break;
    }
    text += "\n  </testcase>\n";
  }
  return text + "</testsuite>\n";
}

}  // namespace tenure::drill
