#include "sidecar/core/authority/run_id_checks.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <vector>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::string_view kSeparators = ":-_./@=,+#|";

bool IsCapital(char c) { return c != LowerCase(c); }

// $DAY, ${DAY}, $(DAY), `date` or {{.day}}, but not the class Outer$Inner.
bool HasUnexpandedVariable(std::string_view id) {
  if (id.contains("{{") || id.contains('`')) return true;
  const std::string padded = std::string(id) + "  ";
  for (std::size_t at = 0; at < id.size(); ++at) {
    if (id[at] != '$') continue;
    const char next = padded[at + 1];
    if (next == '(' || next == '{' || next == '_' || IsLowerCase(next)) {
      return true;
    }
    if (IsCapital(next) && !IsLowerCase(padded[at + 2])) return true;
  }
  return false;
}

std::vector<std::string_view> Parts(std::string_view text) {
  std::vector<std::string_view> parts;
  for (std::size_t at = 0; at <= text.size(); at += parts.back().size() + 1) {
    const std::string_view rest = text.substr(at);
    parts.push_back(rest.substr(0, rest.find_first_of(kSeparators)));
  }
  return parts;
}

// What programming languages print for a missing value.
bool MeansNothing(std::string_view part) {
  constexpr std::array kWords{"null", "nil", "None", "NaN", "undefined"};
  return std::ranges::find(kWords, part) != kWords.end();
}

// Base64 or a random token, in which separators are ordinary characters. Unlike
// words, it has many letters of both cases.
bool IsToken(std::string_view text) {
  constexpr std::ptrdiff_t kShortest = 10;
  const std::ptrdiff_t capitals = std::ranges::count_if(text, IsCapital);
  const std::ptrdiff_t small = std::ranges::count_if(text, IsLowerCase);
  return std::ssize(text) >= kShortest &&
         std::min(capitals, small) * 5 >= std::ssize(text);
}

bool IsPercentEscape(std::string_view text) {
  return text.size() >= 3 && text.front() == '%' && HexDigit(text[1]) >= 0 &&
         HexDigit(text[2]) >= 0;
}

// Whether the character at `at` belongs to a path, a URL, a negative number or
// a class name, where it does not stand between two values.
bool IsSyntax(std::string_view id, std::size_t at) {
  const std::string_view before = id.substr(0, at);
  const std::string_view from = id.substr(at);
  const bool begins_part = before.empty() || before.ends_with(':');
  if (from.starts_with('/')) {
    return begins_part || before.ends_with(":/") || before.ends_with('.') ||
           before.ends_with("file://");
  }
  if (from.starts_with('-')) {
    return begins_part && from.size() > 1 && IsDigit(from[1]);
  }
  if (from.starts_with("::")) {
    return from.size() > 2 && IsCapital(id.front()) && IsCapital(from[2]);
  }
  return from.starts_with("./") || from.starts_with("../") ||
         IsPercentEscape(from);
}

}  // namespace

bool KeyLacksAValue(std::string_view key) {
  return key.ends_with(':') || key.contains("[object Object]") ||
         HasUnexpandedVariable(key) ||
         std::ranges::any_of(Parts(key), MeansNothing);
}

bool MayLackAValue(std::string_view id) {
  std::string text;
  for (std::size_t at = 0; at < id.size(); ++at) {
    if (!IsSyntax(id, at)) text += id[at];
  }
  if (text.find_first_of("$%{<[\"'") != std::string::npos) return true;
  if (std::ranges::any_of(Parts(text), MeansNothing)) return true;
  const std::size_t last = text.rfind(':') + 1;
  if (IsToken(text.substr(last))) text = text.substr(0, last) + "token";
  return std::ranges::any_of(Parts(text), &std::string_view::empty);
}

std::string RunIdError(const std::string& id, const std::string& source) {
  if (id.empty()) return source + " is empty; set the variable that fills it";
  const std::string found = source + " \"" + OneLine(id, 80) + "\"";
  if (HasUnexpandedVariable(id)) {
    return found +
           " contains an unexpanded variable, so every run would have this id; "
           "define it (Kubernetes expands only $(NAME), from the container's "
           "env)";
  }
  if (!CheckRunId(id)) {
    return found +
           " is not a valid run id; use at most 253 printable ASCII "
           "characters without spaces";
  }
  // Some part of such an id may still vary. If none does, its repeat fails.
  if (std::ranges::any_of(id, IsDigit) || std::ranges::any_of(id, IsCapital)) {
    return "";
  }
  for (const char edge : {id.front(), id.back()}) {
    if (edge != ':' && edge != '-') continue;
    return found + " begins or ends with \"" + edge +
           "\", as if a variable were empty; set the variable, or remove that "
           "character";
  }
  return "";
}

}  // namespace tenure
