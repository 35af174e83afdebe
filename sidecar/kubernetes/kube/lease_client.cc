#include "sidecar/kubernetes/kube/lease_client.h"

#include <expected>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "sidecar/kubernetes/kube/lease_answer.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

using nlohmann::json;

// Subcommands report kNotFound as a wrong name, which a 404 here is not.
std::unexpected<Error> RequestFailed(Error error) {
  if (error.code == ErrorCode::kNotFound) error.code = ErrorCode::kRefused;
  return std::unexpected(std::move(error));
}

Result<void> PutLease(ApiClient* api, const std::string& action,
                      const NamedLease& lease, const json& document) {
  const Result<std::string> body = ResponseBody(
      action + " lease " + lease.name,
      api->Send("PUT", LeasesPath(lease.name_space) + "/" + lease.name,
                http::JsonText(document)));
  if (!body) return RequestFailed(body.error());
  return {};
}

}  // namespace

LeaseClient::LeaseClient(access::AccessSource* access, std::string user_agent,
                         Duration limit)
    : api_(access, std::move(user_agent), limit) {}

Result<std::vector<NamedLease>> LeaseClient::List(
    const std::string& name_space) {
  std::vector<NamedLease> leases;
  const Result<void> listed =
      api_.List("Lease", LeasesPath(name_space), [&leases](const json& item) {
        const json& metadata = http::Member(item, "metadata");
        leases.push_back({http::TextMember(metadata, "namespace"),
                          http::TextMember(metadata, "name"),
                          DecodeLease(http::JsonText(item))});
      });
  if (!listed) return RequestFailed(listed.error());
  return leases;
}

Result<NamedLease> LeaseClient::Read(const std::string& name_space,
                                     const std::string& lease) {
  LeaseRequestText text(name_space, lease, api_.user_agent());
  auto reply =
      LeaseAnswer(RequestKind::kRead, {name_space, lease},
                  api_.SendText(text.Get(api_.access(), api_.limit())));
  if (!reply) return Fail(reply.error().code, reply.error().message);
  if (!reply->record.unreadable.empty()) {
    return Fail(ErrorCode::kUnavailable, reply->record.unreadable);
  }
  return NamedLease{name_space, lease, std::move(reply->record)};
}

Result<void> LeaseClient::Annotate(const NamedLease& lease,
                                   const std::string& annotation,
                                   const std::optional<std::string>& value) {
  json document = http::JsonOrNull(lease.record.document);
  json& annotations = document["metadata"]["annotations"];
  if (value) {
    annotations[annotation] = *value;
  } else if (annotations.is_object()) {
    annotations.erase(annotation);
  }
  return PutLease(&api_, "annotate", lease, document);
}

Result<void> LeaseClient::ForceRelease(const NamedLease& lease) {
  json document = http::JsonOrNull(lease.record.document);
  json& annotations = document["metadata"]["annotations"];
  if (annotations.is_object()) {
    annotations.erase(kWriteAnnotation);
    annotations.erase(kUnguardAnnotation);
  }
  document["spec"]["holderIdentity"] = "";
  document["spec"]["leaseDurationSeconds"] = 1;
  return PutLease(&api_, "release", lease, document);
}

}  // namespace tenure::kube
