#include "lab/drill/report_html.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "lab/drill/drill_run.h"
#include "lab/drill/event.h"
#include "lab/drill/page_style.h"
#include "lab/drill/report_text.h"
#include "lab/drill/timeline.h"
#include "lab/drill/verdict.h"
#include "sidecar/support/base/text.h"

namespace tenure::drill {
namespace {

std::string OutcomeClass(DrillOutcome outcome) {
  return outcome == DrillOutcome::kNothing ? "nothing"
                                           : DrillOutcomeName(outcome);
}

std::string Badge(DrillOutcome outcome) {
  return "<span class=\"badge " + OutcomeClass(outcome) + "\">" +
         DrillOutcomeName(outcome) + "</span>";
}

// Of all drills together, as the exit code has it.
DrillOutcome Overall(const DrillResults& results) {
  switch (ExitCodeOf(results)) {
    case 0:
      return DrillOutcome::kPassed;
    case 1:
      return DrillOutcome::kFailed;
    case 3:
      return DrillOutcome::kSkipped;
    default:
      return DrillOutcome::kNothing;
  }
}

const char* Headline(const DrillResults& results) {
  switch (Overall(results)) {
    case DrillOutcome::kPassed:
      return "The store refused every stale write";
    case DrillOutcome::kFailed:
      return results.fenced ? "A stale holder was not stopped"
                            : "Without a fence, a stale holder writes";
    case DrillOutcome::kSkipped:
      return "What could be run passed; some drills were skipped";
    case DrillOutcome::kNothing:
      return "A drill came to no verdict";
  }
  return "";
}

// The drill's headline: the damage done, or that nothing was lost.
std::string Moment(const DrillResult& drill) {
  const Verdict& verdict = drill.verdict;
  if (verdict.stale_who.empty()) return "";
  const std::string stale = std::to_string(verdict.stale_generation);
  const std::string known = std::to_string(verdict.token);
  if (verdict.outcome == DrillOutcome::kPassed) {
    return "<p class=\"moment safe\">Nothing is lost. " +
           HtmlEscaped(verdict.stale_who) + " came back with generation " +
           stale + ", and the store refused it: it knew " + known + ".</p>\n";
  }
  const std::string damage = DamageText(drill);
  if (damage.empty()) return "";
  return "<p class=\"moment lost\">" + HtmlEscaped(damage) + "</p>\n";
}

// The newer write and the stale one, side by side, and what became of each.
std::string Invoices(const DrillResult& drill) {
  const Verdict& verdict = drill.verdict;
  const std::vector<Attempt> attempts = Attempts(drill.events);
  const auto newer = std::ranges::find_if(attempts, [&](const Attempt& one) {
    return one.generation == verdict.token && one.op == "write" &&
           one.outcome == StoreOutcome::kAccepted;
  });
  if (newer == attempts.end() || Moment(drill).empty()) return "";
  const auto card = [](const std::string& kind, const std::string& who,
                       std::int64_t generation, const char* fate) {
    return "<p class=\"" + kind + "\"><span>Invoice of " + HtmlEscaped(who) +
           ", generation " + std::to_string(generation) + "</span><strong>" +
           fate + "</strong></p>";
  };
  const bool safe = verdict.outcome == DrillOutcome::kPassed;
  return "<p class=\"soft\">Think of each write as saving an invoice:</p>"
         "<div class=\"invoices\">" +
         card(safe ? "safe" : "lost", newer->who, verdict.token,
              safe ? "Kept" : "Lost") +
         card("soft", verdict.stale_who, verdict.stale_generation,
              safe ? "Refused" : "Saved over it") +
         "</div>\n";
}

// Explains only what occurs in `svg`.
std::string Legend(const std::string& svg) {
  std::string text;
  const auto entry = [&](const std::string& kind, const char* shape,
                         const char* name) {
    if (!svg.contains("class=\"" + kind)) return;
    text += R"(<span><svg viewBox="0 0 26 14"><g class="c0 )" + kind + "\">" +
            shape + "</g></svg>" + name + "</span>";
  };
  const char* bar = R"(<rect width="26" height="14" rx="3"/>)";
  const char* dot = R"(<circle cx="13" cy="7" r="3.2"/>)";
  entry("band held", bar, "held");
  entry("band uncertain", bar, "uncertain");
  entry("band standby", bar, "standby");
  entry("band frozen", bar, "paused");
  entry("mark accepted", dot, "write accepted");
  entry("mark refused", R"(<path class="cross" d="M8 2l10 10M8 12L18 2"/>)",
        "write refused");
  entry("mark unknown", dot, "no answer yet");
  entry("damage", bar, "damage");
  return "<div class=\"legend\">" + text + "</div>\n";
}

std::string StepList(const DrillResult& drill) {
  std::string text = "<ol class=\"steps\">\n";
  for (const DrillEvent& step : Steps(drill.events)) {
    text += std::string("<li") +
            (step.kind == DrillEventKind::kFault ? " class=\"fault\"" : "") +
            "><time>" + SecondsText(step.at) + "</time>" +
            HtmlEscaped(step.text) + "</li>\n";
  }
  return text + "</ol>\n";
}

std::string AttemptTable(const DrillResult& drill) {
  std::string text =
      "<details><summary>Every request to the store</summary><table>"
      "<tr><th>at</th><th>who</th><th>what</th><th>generation</th>"
      "<th>answer</th><th>the store knows</th></tr>\n";
  for (const Attempt& attempt : Attempts(drill.events)) {
    const std::string outcome = OutcomeName(attempt.outcome);
    const auto cell = [&text](const std::string& inside) {
      text += "<td>";
      text += inside;
      text += "</td>";
    };
    text += "<tr>";
    cell(SecondsText(attempt.tried));
    cell(HtmlEscaped(attempt.who));
    cell(HtmlEscaped(attempt.op));
    cell(std::to_string(attempt.generation));
    text += "<td class=\"";
    text += outcome;
    text += "\">";
    text += outcome;
    text += "</td>";
    cell(std::to_string(attempt.token));
    text += "</tr>\n";
  }
  return text + "</table></details>\n";
}

std::string Section(const DrillResult& drill) {
  std::string text =
      "<section class=\"drill\" id=\"" + HtmlEscaped(drill.name) +
      "\"><div class=\"head\"><h2>" + HtmlEscaped(drill.name) + "</h2>" +
      Badge(drill.verdict.outcome) + "<span class=\"soft\">" +
      HtmlEscaped(drill.what) + "; " + SecondsText(drill.took) +
      "</span></div>\n" + Moment(drill) + Invoices(drill) +
      "<p class=\"why\">" + HtmlEscaped(drill.verdict.why) + "</p>\n";
  if (!drill.events.empty()) {
    const std::string svg = TimelineSvg(drill);
    text += "<div class=\"desktop\">" + svg + "</div><div class=\"phone\">" +
            TimelineSvg(drill, kPhoneWidth) + "</div>\n" + Legend(svg) +
            StepList(drill) + AttemptTable(drill);
  }
  if (!DamageText(drill).empty()) {
    text +=
        "<p class=\"lost\">The store reported no error. Later writes hide the "
        "loss; they do not undo it.</p>\n";
  } else if (!drill.value.empty()) {
    text += "<p class=\"soft\">The store holds in the end: " +
            HtmlEscaped(drill.value) + "</p>\n";
  }
  return text + "</section>\n";
}

}  // namespace

std::string DrillPage(const DrillResults& results) {
  std::string text =
      "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
      "<meta name=\"viewport\" content=\"width=device-width\">"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src "
      "'none'; style-src 'unsafe-inline'; img-src data:\">"
      "<link rel=\"icon\" href=\"data:,\">"
      "<title>tenure drill</title><style>" +
      std::string(kPageStyle) + "</style></head><body>\n" + kPagePatterns +
      "<div class=\"head\"><h1>" + Headline(results) + "</h1>" +
      Badge(Overall(results)) + "</div>\n<p class=\"soft\">tenure drill, " +
      std::to_string(results.contenders) + " contenders, preset " +
      HtmlEscaped(results.preset) + ", store " + HtmlEscaped(results.store) +
      (results.fenced ? "" : " without its fence") + ", API server " +
      HtmlEscaped(results.server) +
      ". All times are of one machine's boot clock.</p>\n";
  for (const DrillResult& drill : results.drills) text += Section(drill);
  return text +
         "<p class=\"soft\">A drill passes only if a write of an earlier "
         "generation was really tried on a store that knew a later one, and "
         "the store refused it for that.</p>\n</body></html>\n";
}

}  // namespace tenure::drill
