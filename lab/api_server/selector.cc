#include "lab/api_server/selector.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure::api_server {
namespace {

bool TakeToken(std::string_view* text, std::string_view token) {
  if (!text->starts_with(token)) return false;
  *text = Trimmed(text->substr(token.size()));
  return true;
}

std::string TakeWord(std::string_view* text) {
  std::string word(text->substr(0, text->find_first_of(" \t,=!()<>")));
  TakeToken(text, word);
  return word;
}

std::optional<Requirement> TakeRequirement(std::string_view* text) {
  Requirement term;
  term.negated = TakeToken(text, "!");
  term.key = TakeWord(text);
  if (term.key.empty()) return std::nullopt;
  if (term.negated) return term;
  term.negated = TakeToken(text, "!=");
  if (term.negated || TakeToken(text, "==") || TakeToken(text, "=")) {
    term.values.push_back(TakeWord(text));
    return term;
  }
  term.negated = TakeToken(text, "notin");
  if (!term.negated && !TakeToken(text, "in")) return term;
  if (!TakeToken(text, "(")) return std::nullopt;
  term.values.push_back(TakeWord(text));
  while (TakeToken(text, ",")) term.values.push_back(TakeWord(text));
  if (!TakeToken(text, ")")) return std::nullopt;
  return term;
}

}  // namespace

bool Requirement::Accepts(const std::optional<std::string>& value) const {
  const bool listed =
      value &&
      (values.empty() || std::ranges::find(values, *value) != values.end());
  return listed != negated;
}

std::optional<std::vector<Requirement>> ParseSelector(std::string_view text) {
  std::vector<Requirement> terms;
  text = Trimmed(text);
  while (!text.empty()) {
    std::optional<Requirement> term = TakeRequirement(&text);
    if (!term || (!text.empty() && !TakeToken(&text, ","))) return std::nullopt;
    terms.push_back(*std::move(term));
  }
  return terms;
}

}  // namespace tenure::api_server
