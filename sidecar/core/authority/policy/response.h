// A request as the policies see it: when it is due, and how it has ended.
//
// Thread safety: values.
#ifndef TENURE_AUTHORITY_POLICY_RESPONSE_H_
#define TENURE_AUTHORITY_POLICY_RESPONSE_H_

#include <chrono>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/authority/kernel/own_writes.h"

namespace tenure {

// How long until a denied request or a standby's note is tried again.
inline constexpr Duration kCheckAgain = std::chrono::seconds(5);

struct NextRequest {
  RequestKind kind = RequestKind::kRead;
  Duration in = Duration::max();  // max(): there is nothing to send
};

struct Response {
  SentRequest request;
  const StoreError* error = nullptr;  // null after a success
  Duration timeout{0};
  Duration took{0};  // without the connection attempts that failed
  // We gave up, or the API server did, which is asked to do so a little
  // earlier.
  bool timed_out = false;

  bool Is(RequestKind kind) const { return request.kind == kind; }
  bool FailedWith(ErrorCode code) const {
    return error != nullptr && error->code == code;
  }
  bool WasAnswered() const { return error == nullptr || Answered(error->code); }
  // The server checks permissions first, so a conflict proves that we have
  // them.
  bool WasPermitted() const {
    return error == nullptr || FailedWith(ErrorCode::kConflict);
  }
  // Whether an operator has to act. A server may refuse notes yet accept
  // renewals.
  bool WasDenied() const {
    return FailedWith(ErrorCode::kForbidden) ||
           FailedWith(ErrorCode::kUnauthenticated) ||
           (FailedWith(ErrorCode::kNotFound) && Is(RequestKind::kCreate)) ||
           (FailedWith(ErrorCode::kRefused) && !IsNote(request.kind));
  }
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_RESPONSE_H_
