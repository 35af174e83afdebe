#include "sidecar/manifests/workload/annotations.h"

#include <algorithm>
#include <array>
#include <vector>

#include "sidecar/config/closest_name.h"
#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

using Scope = AnnotationSpec::Scope;

constexpr auto kAnnotations = std::to_array<AnnotationSpec>({
    {"lease", Scope::kPod, "NAME", "The lease to hold. For several: a,b."},
    {"group", Scope::kPod, "NAME",
     "The group whose locks and shards the pod uses, with or without a lease."},
    {"exec", Scope::kPod, "CONTAINER",
     "The containers whose commands run only while the lease is held. true: "
     "the default container."},
    {"exec-flags", Scope::kContainer, "FLAGS",
     "Flags of `tenure exec`. Write --exec-flags=--once."},
    {"command", Scope::kContainer, "COMMAND",
     "For a container that has no command: the image's ENTRYPOINT, followed by "
     "its CMD unless the container has args. Words, or a JSON list."},
    {"flags", Scope::kPod, "FLAGS",
     "Flags of the sidecar. Write --flags=--ride-out=2m."},
    {"control", Scope::kPod, "CONTAINER",
     "The containers that get /tenure/tenure and the control socket. With a "
     "group: the default container."},
    {"probes", Scope::kExec, "MODE",
     "wrap: liveness and startup probes pass while the command waits for the "
     "lease. keep: leave them unchanged.",
     "wrap|keep"},
    {"standby", Scope::kExec, "STATE",
     "Whether the readiness probe passes while the command waits. Trials need "
     "ready standbys.",
     "unready|ready"},
    {"resources", Scope::kPod, "LIST",
     "The sidecar's resources, such as requests.cpu=50m,limits.cpu=1."},
    {"user", Scope::kPod, "UID",
     "The sidecar's user. auto: the cluster assigns one."},
    // Each of cron::kJobOptions becomes that flag of `tenure exec`.
    {"schedule", Scope::kContainer, "CRON",
     "Run the command in one pod each time this fires. It needs a group, and "
     "--lock=KEY in the exec flags."},
    {"time-zone", Scope::kContainer, "ZONE", "The time zone of the schedule."},
    {"start-deadline", Scope::kContainer, "DURATION",
     "How late a firing may begin."},
    {"retries", Scope::kContainer, "N",
     "How often a failed firing is tried again."},
    {"resumes", Scope::kContainer, "N",
     "How often an interrupted firing is started again."},
    {"retry-pause", Scope::kContainer, "DURATION",
     "The pause before the first retry or resume."},
    {"max-runtime", Scope::kContainer, "DURATION",
     "How long an attempt may run."},
    {"overdue-after", Scope::kContainer, "DURATION",
     "How long after a firing the job is overdue without a success."},
});

}  // namespace

std::span<const AnnotationSpec> AnnotationTable() { return kAnnotations; }

const AnnotationSpec* FindAnnotation(std::string_view name) {
  const std::string_view base = name.substr(0, name.find('.'));
  for (const AnnotationSpec& spec : kAnnotations) {
    if (base == spec.name &&
        (base == name || spec.scope == Scope::kContainer)) {
      return &spec;
    }
  }
  return nullptr;
}

std::string IntendedAnnotation(std::string_view key) {
  // managedFields puts "f:" before each key.
  if (key.size() < 10 || key.size() > 253 || key.starts_with("f:")) return "";
  std::string lower(Trimmed(key));
  std::ranges::transform(lower, lower.begin(), LowerCase);
  if (lower.starts_with("tenure.dev") && !lower.contains('/') &&
      lower.size() > 10) {
    lower[10] = '/';
  }
  std::string_view name = lower;
  const std::string_view domain = TakeUntil(&name, "/");
  if (name.empty() || domain.size() > 13) return "";
  if (domain != "tenure" && !domain.starts_with("tenure.") &&
      config::ClosestName(domain, {"tenure.dev"}).empty()) {
    return "";
  }
  std::vector<std::string> names;
  names.reserve(kAnnotations.size());
  for (const AnnotationSpec& spec : kAnnotations) names.emplace_back(spec.name);
  return config::ClosestName(name.substr(0, name.find_first_of(".=:")), names);
}

bool ResemblesAnnotation(std::string_view key) {
  return !IntendedAnnotation(key).empty();
}

std::unexpected<Error> FieldError(std::string_view field,
                                  std::string_view problem) {
  return Fail(ErrorCode::kInvalidArgument,
              OneLine(field, 300) + ": " + OneLine(problem, 1000));
}

std::unexpected<Error> AnnotationError(std::string_view name,
                                       std::string_view problem) {
  return FieldError(
      "metadata.annotations[tenure.dev/" + std::string(name) + "]", problem);
}

std::string Quoted(std::string_view text) {
  return "\"" + OneLine(text, 80) + "\"";
}

}  // namespace tenure::workload
