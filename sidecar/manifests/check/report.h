// Report: the results of `tenure check`, as text, JSON and an exit code.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CHECK_REPORT_H_
#define TENURE_CHECK_REPORT_H_

#include <cstddef>
#include <string>
#include <vector>

namespace tenure::check {

// In rising order of severity.
enum class Status {
  kPassed,
  kNote,           // of a finding only; it changes no result
  kNotApplicable,  // an optional part is not installed
  kNotChecked,
  kWarning,
  kFailed,
};

struct Finding {
  Status status = Status::kFailed;
  std::string object;  // "Deployment shop/ledger"; empty for the cluster
  std::string message;
  std::string remedy;
  // NOLINTNEXTLINE(readability-redundant-member-init)
  std::string hazard{};  // its name, if it is one
  // NOLINTNEXTLINE(readability-redundant-member-init)
  std::string accept{};  // the pod annotation that would let a failed one pass

  friend bool operator==(const Finding&, const Finding&) = default;
};

struct CheckResult {
  std::string name;  // stable, for scripts: "permissions"
  Status status = Status::kPassed;
  std::string summary;
  std::vector<Finding> findings;
  std::vector<Finding> notes;
};

struct Report {
  std::vector<CheckResult> checks;
  // A request failed in a way that a retry may fix.
  bool unavailable = false;
  // The caller may list neither pods nor their controllers.
  bool forbidden = false;
};

inline constexpr int kExitCheckFailed = 1;
// The text shows this many findings of a check. JSON has all of them.
inline constexpr std::size_t kMostFindingsShown = 20;

// `strict`: warnings and checks that could not run count as failures.
int ExitCode(const Report& report, bool strict);
std::string ReportText(const Report& report);
std::string ReportJson(const Report& report, bool strict);

}  // namespace tenure::check

#endif  // TENURE_CHECK_REPORT_H_
