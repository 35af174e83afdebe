// The rules between flags, as data.
//
// The charts refuse a pod whose flags could never start, but neither Helm nor
// an admission policy can call this program. So a rule is a row that has two
// readers: ReadExecSettings evaluates it, and tools/chart_data.py translates it
// for the charts. Run that tool after changing a row.
//
// A rule refuses its flag if the flag is used, every condition in `with` holds,
// and none in `unless` does. A switch that is off is not used. A condition is
// either "--NAME", which holds if that flag is used, or one of the facts below.
//
// Thread safety: the functions are pure.
#ifndef TENURE_CONFIG_FLAG_RULES_H_
#define TENURE_CONFIG_FLAG_RULES_H_

#include <string>
#include <vector>

namespace tenure::config {

inline constexpr char kSeveralLeases[] = "several-leases";
inline constexpr char kSeveralLocks[] = "several-locks";

inline constexpr char kNoSidecarToReach[] =
    "with --direct there is no sidecar to reach";
inline constexpr char kShardsHaveNoAccounts[] =
    "shards have no accounts. On MySQL, fence them as in "
    "examples/fences/mariadb";
inline constexpr char kScheduleNeverEnds[] =
    "it runs until it is stopped, so a Job, CronJob or init container would "
    "never finish. Use a Deployment, or --once without a schedule";
inline constexpr char kTrialNeedsOneLease[] =
    "it does not work with --slots or several leases. Remove the flag";
inline constexpr char kTrialNeedsRevision[] =
    "it works only in the pods of a Deployment, StatefulSet or DaemonSet";
inline constexpr char kTrialNeedsSidecar[] =
    "it does not work with --direct. Use a sidecar";
inline constexpr char kTrialNeedsWrapper[] =
    "it needs tenure.dev/exec, and sets the readiness of the guarded "
    "containers. Remove probes: keep and standby: unready";

// NOLINTBEGIN(readability-redundant-member-init)
struct FlagRule {
  std::string flag;
  std::string value{};  // If it is set, only this value is refused.
  std::vector<std::string> with{};
  std::vector<std::string> unless{};
  // The message is "--FLAG conflict: reason". The conflict may be empty.
  std::string conflict{};
  std::string reason;
  // A value that matches this RE2 pattern passes. Only AdmissionRules use it.
  std::string valid{};
};
// NOLINTEND(readability-redundant-member-init)

// Returns the rules about what `tenure exec` can hold together with which flag.
// The first that applies gives the error. Most come from ExecFlagTable.
std::vector<FlagRule> ExecFlagRules();

// Returns further rules that only the charts evaluate. The program decides
// these in code, from parsed values, variables, the settings file or the pod,
// and the rows give the part that the flags alone show. They use more facts,
// which _flags.tpl of tenure-lib defines. tests/charts/pod_cases.py compares
// the verdicts of both.
std::vector<FlagRule> AdmissionRules();

}  // namespace tenure::config

#endif  // TENURE_CONFIG_FLAG_RULES_H_
