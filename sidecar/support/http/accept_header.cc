#include "sidecar/support/http/accept_header.h"

#include <algorithm>

#include "sidecar/support/base/text.h"

namespace tenure::http {
namespace {

bool SameText(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, &LowerCase, &LowerCase);
}

// "0.75" in thousandths. What is not a weight counts as refused.
int ParseWeight(std::string_view text) {
  if (text.empty() || (text[0] != '0' && text[0] != '1')) return 0;
  int weight = (text[0] - '0') * 1000;
  if (text.size() == 1) return weight;
  if (text[1] != '.') return 0;
  int unit = 100;
  for (const char c : text.substr(2)) {
    if (!IsDigit(c)) return 0;
    weight += (c - '0') * unit;
    unit /= 10;
  }
  return std::min(weight, 1000);
}

// The best weight given to `type` itself; -1 if it is not named.
int Weight(std::string_view accept, std::string_view type) {
  int best = -1;
  while (!accept.empty()) {
    std::string_view range = Trimmed(TakeUntil(&accept, ","));
    if (!SameText(Trimmed(TakeUntil(&range, ";")), type)) continue;
    int weight = 1000;
    while (!range.empty()) {
      const std::string_view parameter = Trimmed(TakeUntil(&range, ";"));
      if (parameter.size() > 1 && LowerCase(parameter[0]) == 'q' &&
          parameter[1] == '=') {
        weight = ParseWeight(parameter.substr(2));
      }
    }
    best = std::max(best, weight);
  }
  return best;
}

bool Prefers(std::string_view accept, std::string_view type) {
  if (accept.empty()) return false;
  const int weight = Weight(accept, type);
  return weight > 0 && weight >= Weight(accept, "text/plain");
}

}  // namespace

bool PrefersJson(std::string_view accept) {
  return Prefers(accept, "application/json");
}

bool PrefersOpenMetrics(std::string_view accept) {
  return Prefers(accept, "application/openmetrics-text");
}

}  // namespace tenure::http
