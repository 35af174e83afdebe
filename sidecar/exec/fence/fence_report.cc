#include "sidecar/exec/fence/fence_report.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "sidecar/support/base/text.h"

namespace tenure::fence {
namespace {

constexpr std::size_t kLongestReason = 1000;
constexpr std::size_t kLongestList = 4000;

std::string ReasonLine(std::string text) {
  std::ranges::replace_if(text, IsSpace, ' ');
  return OneLine(text, kLongestReason);
}

// A remedy is often a command, so a long list omits whole reasons.
void AppendReason(const std::string& more, std::string* text) {
  constexpr char kOmitted[] = "; and more";
  if (text->contains(more) || text->ends_with(kOmitted)) return;
  *text += text->size() < kLongestList ? "; " + more : kOmitted;
}

}  // namespace

const char* VerdictName(Verdict verdict) {
  if (verdict == Verdict::kPass) return "pass";
  if (verdict == Verdict::kSkipped) return "skipped";
  if (verdict == Verdict::kWarning) return "warning";
  return verdict == Verdict::kFail ? "fail" : "untested";
}

void FenceReport::Add(FenceCheck check) {
  check.detail = ReasonLine(check.detail);
  check.remedy = ReasonLine(check.remedy);
  const auto known = std::ranges::find(checks_, check.name, &FenceCheck::name);
  if (known == checks_.end()) {
    checks_.push_back(std::move(check));
  } else if (check.verdict > known->verdict) {
    *known = std::move(check);
  } else if (check.verdict == known->verdict) {
    AppendReason(check.detail, &known->detail);
    AppendReason(check.remedy, &known->remedy);
  }
}

void FenceReport::Pass(const std::string& name, const std::string& detail) {
  Add({name, Verdict::kPass, detail, ""});
}

void FenceReport::Guess(const std::string& name, const std::string& detail,
                        const std::string& remedy) {
  if (!tests_program_) Add({name, Verdict::kWarning, detail, remedy});
}

void FenceReport::Skip(const std::string& name) {
  for (FenceCheck& check : checks_) {
    if (check.name == name && (check.verdict == Verdict::kUntested ||
                               check.verdict == Verdict::kWarning)) {
      check.verdict = Verdict::kSkipped;
    }
  }
}

bool FenceReport::Passed() const {
  return !checks_.empty() && std::ranges::all_of(checks_, [](const auto& one) {
    return one.verdict <= Verdict::kWarning;
  });
}

}  // namespace tenure::fence
