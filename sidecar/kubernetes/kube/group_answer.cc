#include "sidecar/kubernetes/kube/group_answer.h"

#include <nlohmann/json.hpp>
#include <utility>

#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_answer.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

using GroupVerb = group::Request::Verb;

const char* VerbName(GroupVerb verb) {
  switch (verb) {
    case GroupVerb::kCreate:
      return "create";
    case GroupVerb::kDelete:
      return "delete";
    case GroupVerb::kRead:
      return "get";
    case GroupVerb::kUpdate:
      return "update";
    case GroupVerb::kList:
      break;
  }
  return "list";
}

// A proxy's page says nothing about a Lease, whatever its status.
Result<group::Found> ReadSuccess(const group::Request& request,
                                 const HttpAnswer& answer) {
  const unsigned expected = request.verb == GroupVerb::kCreate ? 201 : 200;
  if (answer.status != expected) {
    return Fail(ErrorCode::kInvalidArgument,
                "expected the status " + std::to_string(expected));
  }
  if (request.verb == GroupVerb::kList) return DecodeGroupList(answer.body);
  if (request.verb == GroupVerb::kDelete) {
    const nlohmann::json body = http::JsonOrNull(answer.body);
    if (http::TextMember(body, "status") == "Success") return group::Found{};
    // A Lease with a finalizer comes back, and still exists.
    return Fail(ErrorCode::kInvalidArgument,
                "expected a successful deletion; does the Lease have a "
                "finalizer?");
  }
  group::Found found;
  const group::Object& object =
      found.objects.emplace_back(DecodeGroupObject(answer.body));
  if (object.unreadable.empty() && object.name == request.object.name) {
    return found;
  }
  return Fail(ErrorCode::kInvalidArgument, "expected that Lease");
}

}  // namespace

std::expected<group::Found, StoreError> GroupAnswer(
    const group::Request& request, const std::string& name_space,
    const std::string& group, const HttpOutcome& outcome) {
  const LeaseTarget target{
      name_space,
      request.verb == GroupVerb::kList ? group + ".*" : request.object.name,
      group, VerbName(request.verb)};
  if (!outcome || outcome->status / 100 != 2) {
    const bool reads =
        request.verb == GroupVerb::kRead || request.verb == GroupVerb::kList;
    StoreError error =
        LeaseAnswer(reads ? RequestKind::kRead : RequestKind::kRenew, target,
                    outcome)
            .error();
    // The token of a page has expired, which a new list remedies.
    if (outcome && outcome->status == 410) {
      error.code = ErrorCode::kOutcomeUnknown;
    }
    return std::unexpected(std::move(error));
  }
  Result<group::Found> found = ReadSuccess(request, *outcome);
  if (found) return *std::move(found);
  return std::unexpected(StoreError{
      ErrorCode::kOutcomeUnknown,
      target.verb + " of lease " + name_space + "/" + target.lease + ": " +
          std::to_string(outcome->status) + ", but " + found.error().message});
}

}  // namespace tenure::kube
