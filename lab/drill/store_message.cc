#include "lab/drill/store_message.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::drill {
namespace {

using nlohmann::json;
using Op = StoreRequest::Op;
using Said = StoreAnswer::Result;

constexpr std::size_t kMaxResource = 200;

constexpr std::array<std::pair<Op, const char*>, 5> kOps{{
    {Op::kReset, "reset"},
    {Op::kRaise, "raise"},
    {Op::kWrite, "write"},
    {Op::kRead, "read"},
    {Op::kCommit, "commit"},
}};

constexpr std::array<std::pair<Said, const char*>, 6> kResults{{
    {Said::kOk, "ok"},
    {Said::kAccepted, "accepted"},
    {Said::kRefused, "refused"},
    {Said::kUnknown, "unknown"},
    {Said::kError, "error"},
    {Said::kPaused, "paused"},
}};

std::unexpected<Error> Wrong(const std::string& expected,
                             std::string_view found) {
  return Fail(
      ErrorCode::kInvalidArgument,
      "expected " + expected + ", found: " + std::string(found.substr(0, 200)));
}

// A decimal string, as tokens are: JSON numbers lose digits in some readers.
bool ReadToken(const json& object, const char* key, std::int64_t* token) {
  const auto number = ReadNumber<std::int64_t>(http::TextMember(object, key));
  *token = number.value_or(0);
  return number && *number >= 0;
}

bool IsTrue(const json& object, const char* key) {
  const auto found = object.find(key);
  return found != object.end() && *found == true;
}

bool IsResource(std::string_view name) {
  return !name.empty() && name.size() <= kMaxResource &&
         std::ranges::all_of(
             name, [](char c) { return IsNameCharacter(c) || c == ':'; });
}

}  // namespace

const char* StoreOpName(StoreRequest::Op op) {
  for (const auto& [known, name] : kOps) {
    if (known == op) return name;
  }
  return "read";
}

std::string RequestLine(const StoreRequest& request) {
  json line = {{"op", StoreOpName(request.op)}, {"resource", request.resource}};
  if (request.op == Op::kRaise || request.op == Op::kWrite) {
    line["token"] = std::to_string(request.token);
    line["holder"] = request.holder;
  }
  if (request.op == Op::kWrite) {
    line["id"] = request.id;
    line["value"] = request.value;
    line["fenced"] = request.fenced;
  }
  if (request.pause) line["pause"] = true;
  return http::JsonText(line);
}

std::string AnswerLine(const StoreAnswer& answer) {
  json line = json::object();
  for (const auto& [known, name] : kResults) {
    if (known == answer.result) line["result"] = name;
  }
  if (answer.result == Said::kUnknown || answer.result == Said::kError) {
    line["error"] = answer.error;
    return http::JsonText(line);
  }
  if (answer.result == Said::kPaused) return http::JsonText(line);
  if (answer.can_pause) line["pause"] = true;
  line["token"] = std::to_string(answer.token);
  if (answer.result == Said::kOk) {
    line["holder"] = answer.holder;
    line["value"] = answer.value;
    if (answer.writes >= 0) line["writes"] = answer.writes;
  }
  return http::JsonText(line);
}

Result<StoreRequest> ReadRequestLine(std::string_view text) {
  const json line = http::JsonOrNull(text);
  if (!line.is_object()) return Wrong("a JSON object", text);
  StoreRequest request;
  const std::string op = http::TextMember(line, "op");
  const auto* known = std::ranges::find_if(
      kOps, [&](const auto& entry) { return op == entry.second; });
  if (known == kOps.end()) {
    return Wrong("an op that is commit, reset, raise, write or read", op);
  }
  request.op = known->first;
  request.resource = http::TextMember(line, "resource");
  if (!IsResource(request.resource)) {
    return Wrong("a resource of 1 to 200 bytes of [A-Za-z0-9._:-]",
                 request.resource);
  }
  request.pause = IsTrue(line, "pause");
  if (request.op != Op::kRaise && request.op != Op::kWrite) return request;
  request.holder = http::TextMember(line, "holder");
  if (!ReadToken(line, "token", &request.token) || request.holder.empty()) {
    return Wrong("a token as a decimal string, and a holder", text);
  }
  if (request.op == Op::kRaise) return request;
  request.id = http::TextMember(line, "id");
  request.value = http::TextMember(line, "value");
  const auto fenced = line.find("fenced");
  request.fenced = fenced == line.end() || *fenced != false;
  if (request.id.empty()) return Wrong("an id", text);
  return request;
}

Result<StoreAnswer> ReadAnswerLine(std::string_view text) {
  const json line = http::JsonOrNull(text);
  const std::string said = http::TextMember(line, "result");
  const auto* known = std::ranges::find_if(
      kResults, [&](const auto& entry) { return said == entry.second; });
  if (known == kResults.end()) {
    return Wrong(
        "an object with a result that is ok, accepted, refused, paused, "
        "unknown or error",
        text);
  }
  StoreAnswer answer;
  answer.result = known->first;
  const bool judged =
      answer.result == Said::kAccepted || answer.result == Said::kRefused;
  if (!ReadToken(line, "token", &answer.token) && judged) {
    return Wrong("a token as a decimal string", text);
  }
  answer.can_pause = IsTrue(line, "pause");
  answer.holder = http::TextMember(line, "holder");
  answer.value = http::TextMember(line, "value");
  const auto writes = line.find("writes");
  if (writes != line.end() && writes->is_number_integer()) {
    answer.writes = writes->get<std::int64_t>();
  }
  const std::string error = http::TextMember(line, "error");
  answer.error = OneLine(error, error.size());
  return answer;
}

}  // namespace tenure::drill
