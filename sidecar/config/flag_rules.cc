#include "sidecar/config/flag_rules.h"

#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/job_flags.h"

namespace tenure::config {
namespace {

// Adds a rule for each flag that has a reason in `column`, and one for --slots,
// which is a flag of the sidecar and so has no row.
void AddConflicts(const std::vector<ExecFlag>& table,
                  const char* ExecFlag::* column, const char* condition,
                  const char* conflict, const char* reason_of_slots,
                  std::vector<FlagRule>* rules) {
  const auto add = [&](const std::string& flag, const char* reason) {
    rules->push_back({.flag = flag,
                      .with = {condition},
                      .conflict = conflict,
                      .reason = reason});
  };
  for (const ExecFlag& row : table) {
    if (row.*column != nullptr) add(row.spec.name, row.*column);
  }
  add("slots", reason_of_slots);
}

void AddScheduleRules(const std::vector<ExecFlag>& table,
                      std::vector<FlagRule>* rules) {
  rules->push_back({.flag = "schedule",
                    .unless = {"--lock"},
                    .conflict = "needs --lock KEY in place of a lease",
                    .reason = "the key names the job; in a pod, put it into "
                              "tenure.dev/exec-flags"});
  rules->push_back({.flag = "schedule",
                    .with = {kSeveralLocks},
                    .conflict = "works with one --lock only",
                    .reason = "the key names the job; take the others with a "
                              "`tenure exec --lock` inside this one"});
  for (const ExecFlag& row : JobFlagRows()) {
    if (row.spec.name == "schedule") continue;
    rules->push_back({.flag = row.spec.name,
                      .unless = {"--schedule"},
                      .conflict = "works only with --schedule",
                      .reason = "add a schedule, or remove it"});
  }
  for (const ExecFlag& row : table) {
    if (row.not_with_schedule == nullptr) continue;
    rules->push_back({.flag = row.spec.name,
                      .with = {"--schedule"},
                      .conflict = "does not work with --schedule",
                      .reason = row.not_with_schedule});
  }
}

FlagRule NoPauseWith(const char* condition, const char* conflict) {
  return {.flag = "on-uncertain",
          .value = "pause",
          .with = {condition},
          .conflict = conflict,
          .reason = "it would stop the supervisors of the others, too"};
}

// A timeout of 0 turns trials off, which every pod may do.
FlagRule NoTrialWith(const char* condition, const char* reason) {
  return {.flag = "trial-timeout",
          .with = {condition},
          .reason = reason,
          .valid = "^[^1-9]*$"};
}

FlagRule LabelLike(const char* flag) {
  return {.flag = flag,
          .reason = "expected lower-case letters, digits and dashes",
          .valid = "^[-a-z0-9]+$"};
}

}  // namespace

std::vector<FlagRule> ExecFlagRules() {
  const std::vector<ExecFlag> table = ExecFlagTable();
  std::vector<FlagRule> rules;
  AddConflicts(table, &ExecFlag::not_with_shards, "--shards",
               "does not work with --shards", "it numbers a lease", &rules);
  AddScheduleRules(table, &rules);
  AddConflicts(table, &ExecFlag::not_with_locks, "--lock",
               "does not work with --lock", "it numbers a lease", &rules);
  rules.push_back(NoPauseWith(kSeveralLocks, "works with one lock only"));
  rules.push_back({.flag = "once",
                   .with = {kSeveralLocks},
                   .conflict = "works with one --lock only",
                   .reason = "a run is recorded under one key; take the others "
                             "with a `tenure exec --lock` inside this one"});
  rules.push_back(
      {.flag = "hold-at-least",
       .with = {"--lock", "--once"},
       .conflict = "does not work with --once under --lock",
       .reason =
           "the record already skips a late duplicate; remove one of the two"});
  rules.push_back(
      {.flag = "group",
       .with = {"--direct"},
       .unless = {"--lock", "--shards"},
       .reason = "name what to hold in it, with --lock or --shards"});
  AddConflicts(table, &ExecFlag::not_with_several_leases, kSeveralLeases,
               "works with one lease only", "it numbers one lease", &rules);
  rules.push_back(NoPauseWith(kSeveralLeases, "works with one lease only"));
  for (const char* flag : {"output", "skip-check", "test-command"}) {
    rules.push_back({.flag = flag,
                     .unless = {"--test-fence"},
                     .conflict = "works only with --test-fence",
                     .reason = "remove it"});
  }
  rules.push_back({.flag = "require-fence",
                   .unless = {"--fence"},
                   .conflict = "needs --fence",
                   .reason = "postgres or mysql"});
  rules.push_back({.flag = "test-fence",
                   .unless = {"--fence"},
                   .conflict = "needs one --fence",
                   .reason = "postgres or mysql"});
  rules.push_back({.flag = "test-fence",
                   .with = {kSeveralLocks},
                   .conflict = "works with one --lock only",
                   .reason = "test each key by itself"});
  return rules;
}

std::vector<FlagRule> AdmissionRules() {
  std::vector<FlagRule> rules{
      {.flag = "lease",
       .reason = "expected Lease names of lower-case letters, digits, - and .",
       .valid = "^[-a-z0-9.,]+$"},
      LabelLike("namespace"),
      LabelLike("group"),
      LabelLike("instance"),
      {.flag = "fence",
       .value = "mysql",
       .with = {"--shards"},
       .reason = kShardsHaveNoAccounts},
      {.flag = "preset",
       .with = {"--ride-out"},
       .reason = "does not work with --ride-out. Remove one of the two"},
      {.flag = "renew-deadline",
       .with = {"late-deadline"},
       .reason = "must be shorter than --lease-duration"},
      {.flag = "probe",
       .with = {"run"},
       .reason =
           "the sidecar's liveness probe would never pass. Remove the flag",
       .valid = "^true$"},
      {.flag = "probe-port",
       .with = {"run"},
       .reason = "the kubelet cannot probe a random port. Name a port",
       .valid = "[1-9]"},
      {.flag = "instance",
       .with = {"run"},
       .unless = {"--probe-port"},
       .reason = "an instance takes a random port, which the kubelet cannot "
                 "probe. Add --probe-port"},
      {.flag = "slots",
       .with = {"run"},
       .unless = {"one-lease"},
       .reason = "needs exactly one lease",
       .valid = "^0+$"},
      NoTrialWith("many-leases", kTrialNeedsOneLease),
      NoTrialWith("no-revision", kTrialNeedsRevision),
      NoTrialWith("--direct", kTrialNeedsSidecar),
      NoTrialWith("no-wrapper", kTrialNeedsWrapper),
      {.flag = "schedule",
       .with = {"must-finish"},
       .reason = kScheduleNeverEnds},
      // The charts write the spaces within a word as no-break spaces.
      {.flag = "schedule",
       .reason = "expected five fields, or a macro such as @daily",
       .valid = R"(^\pZ?(@.+|\PZ+(\pZ\PZ+){4})$)"},
      {.flag = "reload-signal",
       .with = {"signal-twice"},
       .reason = "a signal is also a --stop-signal. Remove one"},
      {.flag = "lease",
       .with = {"foreign-lease"},
       .unless = {"--direct", "--control-socket", "--instance"},
       .reason = "the sidecar does not have every lease named here. Add it to "
                 "the pod's leases, or add --direct"},
  };
  for (const ExecFlag& row : ExecFlagTable()) {
    if (!row.needs_sidecar) continue;
    rules.push_back(
        {.flag = row.spec.name,
         .with = {"--direct"},
         .reason = std::string(kNoSidecarToReach) + ". Remove the flag"});
  }
  return rules;
}

}  // namespace tenure::config
