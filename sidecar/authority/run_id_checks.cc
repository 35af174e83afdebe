#include "sidecar/authority/run_id_checks.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "sidecar/authority/run_id.h"
#include "sidecar/base/text.h"

namespace tenure {
namespace {

constexpr std::string_view kSeparators = ":-_./@=,+#|";

// $DAY, ${DAY}, $(DAY), `date` or {{.day}}.
bool HasUnexpandedVariable(std::string_view id) {
  const auto begins_variable = [](char first, char next) {
    return first == '$' && (next == '(' || next == '{' || next == '_' ||
                            IsLowerCase(LowerCase(next)));
  };
  return std::ranges::adjacent_find(id, begins_variable) != id.end() ||
         id.contains("{{") || id.contains('`');
}

// Its minus sign is no separator.
bool IsNegativeNumber(std::string_view id) {
  return id.starts_with('-') && ReadNumber<std::uint64_t>(id.substr(1));
}

}  // namespace

bool MayLackAValue(std::string_view id) {
  if (IsNegativeNumber(id)) return false;
  if (id.find_first_of("$%{<[\"'") != std::string_view::npos) return true;
  for (;;) {
    const std::size_t end = id.find_first_of(kSeparators);
    const std::string_view part = id.substr(0, end);
    for (const char* nothing :
         {"", "null", "nil", "None", "NaN", "undefined"}) {
      if (part == nothing) return true;
    }
    if (end == std::string_view::npos) return false;
    id.remove_prefix(end + (id.substr(end).starts_with("://") ? 3 : 1));
  }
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
  if (IsNegativeNumber(id)) return "";
  for (const char edge : {id.front(), id.back()}) {
    if (edge != ':' && edge != '-') continue;
    return found + " begins or ends with \"" + edge +
           "\", as if a variable were empty; set the variable, or remove that "
           "character";
  }
  return "";
}

}  // namespace tenure
