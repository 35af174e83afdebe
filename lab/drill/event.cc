#include "lab/drill/event.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::drill {
namespace {

using nlohmann::json;
using Kind = DrillEventKind;

constexpr std::array<std::pair<Kind, const char*>, 14> kKinds{{
    {Kind::kStarted, "started"},
    {Kind::kCertainty, "certainty"},
    {Kind::kFrozen, "frozen"},
    {Kind::kResumed, "resumed"},
    {Kind::kGone, "gone"},
    {Kind::kHolding, "holding"},
    {Kind::kTry, "try"},
    {Kind::kAnswer, "answer"},
    {Kind::kStored, "stored"},
    {Kind::kWithheld, "withheld"},
    {Kind::kTrouble, "trouble"},
    {Kind::kFault, "fault"},
    {Kind::kNote, "note"},
    {Kind::kBlocked, "blocked"},
}};

constexpr std::array<std::pair<StoreOutcome, const char*>, 3> kOutcomes{{
    {StoreOutcome::kAccepted, "accepted"},
    {StoreOutcome::kRefused, "refused"},
    {StoreOutcome::kUnknown, "unknown"},
}};

// As strings, like everywhere: some readers lose digits of a number.
std::int64_t Decimal(const json& line, const char* key) {
  return ReadNumber<std::int64_t>(line.value(key, "")).value_or(0);
}

}  // namespace

const char* EventKindName(DrillEventKind kind) {
  for (const auto& [known, name] : kKinds) {
    if (known == kind) return name;
  }
  return "note";
}

const char* OutcomeName(StoreOutcome outcome) {
  for (const auto& [known, name] : kOutcomes) {
    if (known == outcome) return name;
  }
  return "unknown";
}

void TakeAnswer(const StoreAnswer& answer, DrillEvent* event) {
  event->kind = Kind::kAnswer;
  event->token = answer.token;
  event->text = answer.error;
  event->outcome =
      answer.result == StoreAnswer::Result::kAccepted  ? StoreOutcome::kAccepted
      : answer.result == StoreAnswer::Result::kRefused ? StoreOutcome::kRefused
                                                       : StoreOutcome::kUnknown;
}

std::string EventLine(const DrillEvent& event) {
  json line = {{"at", event.at.count()},
               {"who", event.who},
               {"kind", EventKindName(event.kind)}};
  if (event.generation != 0) {
    line["generation"] = std::to_string(event.generation);
  }
  if (!event.op.empty()) line["op"] = event.op;
  if (!event.id.empty()) line["id"] = event.id;
  if (event.kind == Kind::kAnswer) line["outcome"] = OutcomeName(event.outcome);
  if (event.token != 0) line["token"] = std::to_string(event.token);
  if (event.pid != 0) line["pid"] = event.pid;
  if (event.writes >= 0) line["writes"] = event.writes;
  if (event.before != Duration{0}) line["before"] = event.before.count();
  if (!event.text.empty()) line["text"] = event.text;
  return http::JsonText(line);
}

Result<DrillEvent> ReadEventLine(std::string_view text) {
  try {
    const json line = http::JsonOrNull(text);
    const std::string kind = line.at("kind");
    const auto* const known = std::ranges::find_if(
        kKinds, [&](const auto& entry) { return kind == entry.second; });
    if (known == kKinds.end()) {
      return Fail(
          ErrorCode::kInvalidArgument,
          "expected an event of a writer, found the kind \"" + kind + "\"");
    }
    DrillEvent event;
    event.kind = known->first;
    for (const auto& [outcome, name] : kOutcomes) {
      if (line.value("outcome", "") == name) event.outcome = outcome;
    }
    event.at = Duration(line.value("at", std::int64_t{0}));
    event.who = line.value("who", "");
    event.generation = Decimal(line, "generation");
    event.op = line.value("op", "");
    event.id = line.value("id", "");
    event.token = Decimal(line, "token");
    event.pid = line.value("pid", std::int64_t{0});
    event.before = Duration(line.value("before", std::int64_t{0}));
    event.text = line.value("text", "");
    return event;
  } catch (const json::exception&) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected an event of a writer, found something else");
  }
}

std::vector<Attempt> Attempts(const std::vector<DrillEvent>& events) {
  std::vector<Attempt> attempts;
  for (const DrillEvent& event : events) {
    if (event.kind == Kind::kTry) {
      attempts.push_back(Attempt{event.who, event.op, event.id,
                                 event.generation, event.at, event.at,
                                 StoreOutcome::kUnknown, 0, event.text});
    }
    if (event.kind != Kind::kAnswer) continue;
    // The last one with this id: it may have been asked again.
    for (auto at = attempts.rbegin(); at != attempts.rend(); ++at) {
      if (at->id != event.id) continue;
      at->answered = event.at;
      at->outcome = event.outcome;
      at->token = event.token;
      if (!event.text.empty()) at->text = event.text;
      break;
    }
  }
  return attempts;
}

}  // namespace tenure::drill
