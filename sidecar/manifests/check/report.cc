#include "sidecar/manifests/check/report.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <span>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/support/base/exit_code.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {
namespace {

struct StatusNames {
  const char* json;
  const char* text;
};

StatusNames NamesOf(Status status) {
  switch (status) {
    case Status::kPassed:
      return {"passed", "ok"};
    case Status::kNote:
      return {"note", "note"};
    case Status::kNotApplicable:
      return {"notApplicable", "not in use"};
    case Status::kNotChecked:
      return {"notChecked", "not checked"};
    case Status::kWarning:
      return {"warning", "warning"};
    case Status::kFailed:
      break;
  }
  return {"failed", "FAILED"};
}

std::ptrdiff_t CountOf(const Report& report, Status status) {
  return std::ranges::count(report.checks, status, &CheckResult::status);
}

// Messages quote other people's objects, which must not control the terminal.
std::string ReportLine(std::string label, const std::string& text) {
  constexpr std::size_t kLabelWidth = 13;
  label.resize(kLabelWidth, ' ');
  return label + OneLine(text, text.size()) + "\n";
}

std::string FindingsText(const std::vector<Finding>& findings) {
  const std::size_t shown = std::min(findings.size(), kMostFindingsShown);
  std::string text;
  for (const Finding& finding : std::span(findings).first(shown)) {
    text += ReportLine(
        finding.status == Status::kNote ? "note" : "",
        "- " + (finding.object.empty() ? "" : finding.object + ": ") +
            finding.message +
            (finding.hazard.empty() ? "" : " [" + finding.hazard + "]"));
    text += ReportLine("", "  " + finding.remedy);
    if (finding.accept.empty()) continue;
    text += ReportLine("", "  If it is intended, annotate the pod template: " +
                               finding.accept);
  }
  if (shown < findings.size()) {
    text += ReportLine("", "- and " + std::to_string(findings.size() - shown) +
                               " more; -o json lists all of them");
  }
  return text;
}

std::string HowToAccept(const Report& report) {
  for (const CheckResult& check : report.checks) {
    for (const Finding& finding : check.findings) {
      if (finding.hazard.empty() || !finding.accept.empty()) continue;
      return std::string(
                 "\nTo accept a hazard, list its name in the pod annotation ") +
             workload::kAcceptAnnotation + ".\n";
    }
  }
  return "";
}

nlohmann::ordered_json FindingsJson(const std::vector<Finding>& findings) {
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const Finding& finding : findings) {
    all.push_back({{"status", NamesOf(finding.status).json},
                   {"object", finding.object},
                   {"message", finding.message},
                   {"remedy", finding.remedy}});
    if (!finding.hazard.empty()) all.back()["hazard"] = finding.hazard;
    if (!finding.accept.empty()) all.back()["accept"] = finding.accept;
  }
  return all;
}

}  // namespace

int ExitCode(const Report& report, bool strict) {
  if (CountOf(report, Status::kFailed) > 0) return kExitCheckFailed;
  if (report.unavailable) return kExitUnreachable;
  if (report.forbidden) return kExitForbidden;
  const bool doubtful = CountOf(report, Status::kWarning) > 0 ||
                        CountOf(report, Status::kNotChecked) > 0;
  return strict && doubtful ? kExitCheckFailed : kExitOk;
}

std::string ReportText(const Report& report) {
  std::string text;
  for (const CheckResult& check : report.checks) {
    text += ReportLine(NamesOf(check.status).text,
                       check.name + ": " + check.summary);
    text += FindingsText(check.findings) + FindingsText(check.notes);
  }
  text += HowToAccept(report);
  const auto count = [&report](Status status) {
    return std::to_string(CountOf(report, status));
  };
  return text + "\n" + count(Status::kPassed) + " passed, " +
         count(Status::kFailed) + " failed, " + count(Status::kWarning) +
         " with warnings, " + count(Status::kNotChecked) + " not checked\n";
}

std::string ReportJson(const Report& report, bool strict) {
  using nlohmann::ordered_json;
  ordered_json checks = ordered_json::array();
  for (const CheckResult& check : report.checks) {
    checks.push_back({{"name", check.name},
                      {"status", NamesOf(check.status).json},
                      {"summary", check.summary},
                      {"findings", FindingsJson(check.findings)},
                      {"notes", FindingsJson(check.notes)}});
  }
  const bool success = ExitCode(report, strict) == kExitOk;
  return http::OrderedJsonText({{"success", success}, {"checks", checks}}) +
         "\n";
}

}  // namespace tenure::check
