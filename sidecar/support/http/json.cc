#include "sidecar/support/http/json.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "sidecar/support/base/text.h"

namespace tenure::http {
namespace {

using nlohmann::json;

// Where the string ends whose opening quote is at `at`: the place of its
// closing quote, or the size of `text` if there is none.
std::size_t ClosingQuote(std::string_view text, std::size_t at) {
  while ((at = text.find('"', at + 1)) != std::string_view::npos) {
    const std::size_t backslashes =
        at - 1 - text.find_last_not_of('\\', at - 1);
    if (backslashes % 2 == 0) return at;
  }
  return text.size();
}

// Whether brackets outside strings are nested deeper than `limit`.
bool IsDeeperThan(int limit, std::string_view text) {
  int depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (c == '"') i = ClosingQuote(text, i);
    if (c == '{' || c == '[') ++depth;
    if (c == '}' || c == ']') --depth;
    if (depth > limit) return true;
  }
  return false;
}

// Trusts nothing: whatever is not `{"key": value, ...}` ends the walk.
class MemberScanner {
 public:
  explicit MemberScanner(std::string_view text) : text_(text) {}

  bool Scan(const OnMember& on_member) {
    if (!Take('{')) return false;
    if (!Take('}')) {
      do {
        const std::optional<std::string_view> key = String();
        if (!key.has_value() || !Take(':')) return false;
        const std::optional<std::string_view> value = Value();
        if (!value.has_value()) return false;
        on_member(key->substr(1, key->size() - 2), *value);
      } while (Take(','));
      if (!Take('}')) return false;
    }
    SkipSpace();
    return at_ == text_.size();
  }

 private:
  void SkipSpace() {
    while (at_ < text_.size() && IsSpace(text_[at_])) ++at_;
  }

  bool Take(char wanted) {
    SkipSpace();
    if (at_ >= text_.size() || text_[at_] != wanted) return false;
    ++at_;
    return true;
  }

  // A string with its quotes.
  std::optional<std::string_view> String() {
    SkipSpace();
    const std::size_t start = at_;
    if (!Take('"')) return std::nullopt;
    at_ = ClosingQuote(text_, start) + 1;
    if (at_ > text_.size()) return std::nullopt;
    return text_.substr(start, at_ - start);
  }

  // Any value: its extent only. Brackets are counted, not matched.
  std::optional<std::string_view> Value() {
    SkipSpace();
    const std::size_t start = at_;
    std::size_t depth = 0;
    while (at_ < text_.size()) {
      const char c = text_[at_];
      if (c == '"') {
        at_ = ClosingQuote(text_, at_) + 1;
        if (depth == 0) break;
        continue;
      }
      if (depth == 0 && (c == ',' || c == '}' || c == ']')) break;
      ++at_;
      if (c == '{' || c == '[') ++depth;
      if ((c == '}' || c == ']') && --depth == 0) break;
    }
    if (depth != 0 || at_ == start || at_ > text_.size()) return std::nullopt;
    return text_.substr(start, at_ - start);
  }

  std::string_view text_;
  std::size_t at_ = 0;
};

}  // namespace

Result<void> WithinJsonLimits(std::string_view text) {
  if (text.size() > kMaxJsonBytes) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected at most " + std::to_string(kMaxJsonBytes) +
                    " bytes of JSON, found " + std::to_string(text.size()));
  }
  if (IsDeeperThan(kMaxJsonDepth, text)) {
    return Fail(ErrorCode::kInvalidArgument, "expected JSON nested at most " +
                                                 std::to_string(kMaxJsonDepth) +
                                                 " deep, found deeper");
  }
  return {};
}

Result<json> ParseJson(std::string_view text) {
  const Result<void> limits = WithinJsonLimits(text);
  if (!limits) return std::unexpected(limits.error());
  try {
    // Neither with a callback nor into an ordered_json: both take a time that
    // grows with the square of the length.
    return json::parse(text);
  } catch (const json::exception& error) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected JSON, found \"" + OneLine(text, 60) + "\" (" +
                    OneLine(error.what(), 120) + ")");
  }
}

json JsonOrNull(std::string_view text) {
  if (!WithinJsonLimits(text)) return nullptr;
  json parsed = json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (parsed.is_discarded()) return nullptr;
  return parsed;
}

const json& Member(const json& object, std::string_view key) {
  static const json kNull;
  const auto found = object.find(key);
  return found == object.end() ? kNull : *found;
}

std::string TextMember(const json& object, std::string_view key) {
  const json& member = Member(object, key);
  return member.is_string() ? member.get<std::string>() : "";
}

std::string JsonText(const json& value, int indent) {
  return value.dump(indent, ' ', false, json::error_handler_t::replace);
}

std::string OrderedJsonText(const nlohmann::ordered_json& value) {
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

bool ForEachRawMember(std::string_view text, const OnMember& on_member) {
  return MemberScanner(text).Scan(on_member);
}

std::string_view RawMember(std::string_view text, std::string_view key) {
  std::string_view found;
  const bool is_object = ForEachRawMember(
      text, [&](std::string_view name, std::string_view value) {
        if (name == key) found = value;
      });
  return is_object ? found : std::string_view();
}

}  // namespace tenure::http
