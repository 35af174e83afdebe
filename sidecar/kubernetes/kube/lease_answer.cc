#include "sidecar/kubernetes/kube/lease_answer.h"

#include <utility>

#include "sidecar/kubernetes/access/status_message.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/support/base/text.h"

namespace tenure::kube {
namespace {

using Answer = std::expected<LeaseReply, StoreError>;

std::unexpected<StoreError> NotDone(ErrorCode code, std::string message,
                                    Duration retry_after = Duration{0}) {
  return std::unexpected(StoreError{code, std::move(message), retry_after});
}

std::string Verb(RequestKind kind) {
  if (kind == RequestKind::kRead) return "get";
  return kind == RequestKind::kCreate ? "create" : "update";
}

std::string What(RequestKind kind, const LeaseTarget& target) {
  return target.verb.empty() ? RequestKindName(kind) : target.verb;
}

// "renew of lease team/billing: 500, etcdserver: ..."
std::string Told(RequestKind kind, const LeaseTarget& target,
                 const HttpAnswer& answer) {
  return What(kind, target) + " of lease " + target.name_space + "/" +
         target.lease + ": " + DescribeAnswer(answer);
}

// Whether the server, or a proxy before it, ran out of time: what it waited
// for, such as an admission webhook, may be named in its message.
bool WasTooSlow(const HttpAnswer& answer) {
  if (answer.status == 504) return true;
  const std::string said = access::StatusMessage(answer.body);
  return answer.status >= 500 && (said.contains("deadline exceeded") ||
                                  said.contains("request timed out"));
}

// S5: a page from a proxy or a wrong server says nothing about the Lease. A
// truncated or oversized JSON object still counts as an (unreadable) Lease.
bool IsNoLease(const std::string& body, const LeaseRecord& record) {
  if (record.unreadable.empty() || !record.uid.empty()) return false;
  const bool is_object = !record.document.empty();
  const bool begins_as_one = body.starts_with('{');
  return is_object || !begins_as_one;
}

Answer Decoded(RequestKind kind, const LeaseTarget& target,
               const HttpAnswer& answer) {
  LeaseReply reply{answer.status == 201, DecodeLease(answer.body)};
  if (kind == RequestKind::kRead && IsNoLease(answer.body, reply.record)) {
    return NotDone(
        ErrorCode::kOutcomeUnknown,
        Told(kind, target, answer) +
            "; expected a Lease, is the address of the server right, "
            "or does a proxy ask for a login?");
  }
  if (kind == RequestKind::kRead) return reply;
  const bool usual = answer.status == 200 || answer.status == 201;
  if (!usual || !reply.record.unreadable.empty()) {
    return NotDone(ErrorCode::kOutcomeUnknown,
                   std::string(RequestKindName(kind)) + " of lease " +
                       target.name_space + "/" + target.lease + ": " +
                       std::to_string(answer.status) +
                       " without a Lease that can be read: " +
                       (usual ? reply.record.unreadable
                              : access::StatusMessage(answer.body)));
  }
  return reply;
}

// Advice for a 403. With any authorizer, a missing permission reads 'User "x"
// cannot get resource ...'. Any other 403 has a cause that no Role can fix.
std::string WayOut(const LeaseTarget& target, const std::string& message) {
  if (!message.contains("User \"") || !message.contains("\" cannot ")) {
    return "RBAC allows this: look for an admission webhook, a policy, a quota "
           "or a proxy that denies it";
  }
  if (!target.group.empty()) return kGroupRule;
  return "a Role in that namespace, bound to this service account, needs the "
         "rule {apiGroups: [coordination.k8s.io], resources: [leases], "
         "resourceNames: [" +
         target.lease + "], verbs: [get, create, update, watch]}";
}

Answer Forbidden(RequestKind kind, const LeaseTarget& target,
                 const HttpAnswer& answer) {
  const std::string message = access::StatusMessage(answer.body);
  return NotDone(ErrorCode::kForbidden,
                 "not allowed to " +
                     (target.verb.empty() ? Verb(kind) : target.verb) +
                     " leases.coordination.k8s.io \"" + target.lease +
                     "\" in namespace \"" + target.name_space +
                     "\": " + message + "; " + WayOut(target, message));
}

// Every answer but a 2xx.
Answer NotApplied(RequestKind kind, const LeaseTarget& target,
                  const HttpAnswer& answer) {
  const std::string told = Told(kind, target, answer);
  switch (answer.status) {
    case 401:
      return NotDone(ErrorCode::kUnauthenticated,
                     told + "; the credentials are being read again");
    case 403:
      return Forbidden(kind, target, answer);
    case 404:
      // S5: a 404 from a proxy does not prove that the Lease is absent.
      if (access::SaysNotFound(answer.body)) {
        return NotDone(ErrorCode::kNotFound, told);
      }
      return NotDone(ErrorCode::kOutcomeUnknown,
                     told +
                         "; expected the Status of an API server, is the "
                         "address of the server right?");
    case 408:  // a proxy's: it may have passed the request on
      return NotDone(ErrorCode::kOutcomeUnknown, told);
    case 409:
      return NotDone(ErrorCode::kConflict, told);
    case 422:
      // A create has no resource version. If the server demands one, another
      // pod has created the Lease first.
      if (kind == RequestKind::kCreate &&
          told.contains("metadata.resourceVersion")) {
        return NotDone(ErrorCode::kConflict, told);
      }
      break;
    case 429:
      return NotDone(ErrorCode::kThrottled, told, answer.retry_after);
    default:
      break;
  }
  if (answer.status < 500) return NotDone(ErrorCode::kRefused, told);
  // A read can be asked again; a write that met a 5xx may have landed (S5).
  if (kind == RequestKind::kRead && answer.status == 503 &&
      answer.has_retry_after) {
    return NotDone(ErrorCode::kThrottled, told, answer.retry_after);
  }
  return NotDone(ErrorCode::kOutcomeUnknown,
                 WasTooSlow(answer)
                     ? told +
                           "; the API server is slow and gave up: look for a "
                           "slow admission webhook or a slow etcd"
                     : told);
}

}  // namespace

std::string DescribeAnswer(const HttpAnswer& answer) {
  const std::string status = std::to_string(answer.status) + ", ";
  if (answer.status / 100 != 3)
    return status + access::StatusMessage(answer.body);
  // The query of a login page may hold a secret.
  const std::string to = answer.location.substr(0, answer.location.find('?'));
  return status + "a redirect" + (to.empty() ? "" : " to ") + OneLine(to, 200) +
         "; redirects are not followed, name the API server itself";
}

Answer LeaseAnswer(RequestKind kind, const LeaseTarget& target,
                   HttpOutcome outcome) {
  if (!outcome.has_value()) {
    const HttpFailure& failure = outcome.error();
    return NotDone(
        failure.maybe_sent ? ErrorCode::kOutcomeUnknown : ErrorCode::kNotSent,
        What(kind, target) + " of lease " + target.name_space + "/" +
            target.lease + ": " + failure.message);
  }
  const HttpAnswer& answer = *outcome;
  if (answer.status >= 200 && answer.status < 300) {
    return Decoded(kind, target, answer);
  }
  return NotApplied(kind, target, answer);
}

}  // namespace tenure::kube
