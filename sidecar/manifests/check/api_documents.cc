#include "sidecar/manifests/check/api_documents.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/manifests/check/json_path.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {
namespace {

using http::TextMember;
using nlohmann::json;

// Meets the Pod Security level "restricted".
json ProbePod() {
  return http::JsonOrNull(R"({
    "apiVersion": "v1", "kind": "Pod",
    "metadata": {"generateName": "tenure-dry-run-"},
    "spec": {"containers": [{
      "name": "app", "image": "pause:3.10",
      "command": ["/pause"],
      "securityContext": {
        "runAsNonRoot": true, "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"}}}]}})");
}

// The error for this field proves that a request reached validation.
json InvalidProbePod() {
  json pod = ProbePod();
  pod["spec"]["activeDeadlineSeconds"] = -1;
  return pod;
}

// Whether validation reported an error whose `member` contains `text`.
std::optional<bool> HasValidationError(std::string_view body,
                                       std::string_view member,
                                       std::string_view text) {
  const json status = http::JsonOrNull(body);
  const auto has = [&status](std::string_view key, std::string_view part) {
    return std::ranges::any_of(Items(status, {"details", "causes"}),
                               [&](const json& cause) {
                                 return TextMember(cause, key).contains(part);
                               });
  };
  if (!has("field", "spec.activeDeadlineSeconds")) return std::nullopt;
  return has(member, text);
}

}  // namespace

std::optional<ServerVersion> ReadServerVersion(std::string_view body) {
  const json version = http::JsonOrNull(body);
  // An API server that emulates an older version has only that one's features.
  std::string minor = TextMember(version, "emulationMinor");
  if (minor.empty()) minor = TextMember(version, "minor");
  if (minor.ends_with('+')) minor.pop_back();  // managed clusters
  const std::optional<int> number = ReadNumber<int>(minor);
  if (!number || TextMember(version, "major") != "1") return std::nullopt;
  return ServerVersion{*number, TextMember(version, "gitVersion")};
}

// Without the feature, the API server drops the field before it validates it.
std::string NativeSidecarProbe() {
  json pod = InvalidProbePod();
  json sidecar = pod["spec"]["containers"][0];
  sidecar["name"] = "sidecar";
  sidecar["restartPolicy"] = "Invalid";
  pod["spec"]["initContainers"].push_back(sidecar);
  return http::JsonText(pod);
}

std::optional<bool> ReadNativeSidecarProbe(std::string_view body) {
  return HasValidationError(body, "field", "].restartPolicy");
}

// Mounts a volume that only injection adds.
std::string InjectionProbe() {
  json pod = InvalidProbePod();
  pod["metadata"]["annotations"]["tenure.dev/lease"] = "tenure-dry-run";
  pod["spec"]["containers"][0]["volumeMounts"].push_back(
      {{"name", "tenure-status"}, {"mountPath", "/dry-run"}});
  return http::JsonText(pod);
}

std::optional<bool> ReadInjectionProbe(std::string_view body) {
  const std::optional<bool> volume_missing =
      HasValidationError(body, "message", "tenure-status");
  if (!volume_missing) return std::nullopt;
  return !*volume_missing;
}

// Asks for `tenure exec` without a lease, so it cannot get a sidecar.
std::string ValidationProbe() {
  json pod = ProbePod();
  pod["metadata"]["annotations"]["tenure.dev/exec"] = "app";
  return http::JsonText(pod);
}

std::string GuardProbe() {
  return R"({"metadata":{"labels":{"tenure.dev/guarded":"dry-run"}}})";
}

std::string ScopeProbe(const ScopedWrite& write) {
  std::string name = write.object.name;
  if (write.target == ScopedWrite::Target::kGroup) name += ".member.dry-run";
  return http::JsonText({{"apiVersion", "coordination.k8s.io/v1"},
                         {"kind", "Lease"},
                         {"metadata", {{"name", name}}}});
}

std::optional<bool> ReadDenial(const std::string& policy, unsigned status,
                               std::string_view body) {
  // A conflict is found in storage, after admission.
  if (status / 100 == 2 || status == 409) return false;
  const std::string message = TextMember(http::JsonOrNull(body), "message");
  std::string_view rest = message;
  TakeUntil(&rest, "ValidatingAdmissionPolicy '");
  // Kustomize may have added a prefix or a suffix.
  if (TakeUntil(&rest, "'").contains(policy)) return true;
  // Quotas are checked last, after all policies have admitted the request.
  if (message.contains("forbidden: failed quota: ") ||
      message.contains("forbidden: exceeded quota: ")) {
    return false;
  }
  return std::nullopt;
}

std::string AccessReview(const Permission& permission) {
  const ObjectName& account = permission.account;
  std::string group;
  if (permission.resource == "leases") group = "coordination.k8s.io";
  if (permission.resource == "tenures") group = "tenure.dev";
  const json attributes = {{"group", group},
                           {"resource", permission.resource},
                           {"namespace", permission.object.name_space},
                           {"name", permission.object.name},
                           {"verb", permission.verb}};
  return http::JsonText(
      {{"apiVersion", "authorization.k8s.io/v1"},
       {"kind", "LocalSubjectAccessReview"},
       {"metadata", {{"namespace", permission.object.name_space}}},
       {"spec",
        {{"user",
          "system:serviceaccount:" + account.name_space + ":" + account.name},
         {"groups",
          {"system:authenticated", "system:serviceaccounts",
           "system:serviceaccounts:" + account.name_space}},
         {"resourceAttributes", attributes}}}});
}

std::optional<bool> ReadAccessReview(std::string_view body) {
  const json review = http::JsonOrNull(body);
  const json& allowed = At(review, {"status", "allowed"});
  if (!allowed.is_boolean()) return std::nullopt;
  return allowed.get<bool>();
}

ObjectName NameOf(const json& object) {
  const json& metadata = At(object, {"metadata"});
  return {TextMember(metadata, "namespace"), TextMember(metadata, "name")};
}

std::string PolicyOfBinding(const json& binding) {
  return TextMember(At(binding, {"spec"}), "policyName");
}

std::int64_t MinGenerationOf(const json& tenure) {
  const json& minimum = At(tenure, {"spec", "minGeneration"});
  return minimum.is_number_integer() ? minimum.get<std::int64_t>() : 0;
}

bool IsExemptFromGuard(const json& lease) {
  return At(lease, {"metadata", "annotations", kUnguardAnnotation}) == "yes";
}

}  // namespace tenure::check
