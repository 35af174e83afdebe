// One call of grpc.health.v1.Health/Check over cleartext HTTP/2, as bytes.
//
// Only a successful call returns a message, so the response headers are not
// decoded, and no HTTP/2 or gRPC library is needed in the static program.
//
// Thread safety: one thread at a time.
// Invariants: buffers at most one frame of 16 KiB and one message of 16 KiB.
#ifndef TENURE_PROBE_GRPC_HEALTH_H_
#define TENURE_PROBE_GRPC_HEALTH_H_

#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::probe {

// The connection preface and the whole request.
std::string GrpcHealthRequest(std::string_view authority,
                              std::string_view service);

class GrpcHealthReader {
 public:
  // Empty: more bytes are needed. Otherwise success if the service is SERVING,
  // or kUnavailable. Appends to `reply` what must be sent to the server.
  std::optional<Result<void>> Add(std::string_view bytes, std::string* reply);

 private:
  std::optional<Result<void>> AddData(std::string_view payload, bool padded);

  std::string unread_;
  std::string message_;
};

}  // namespace tenure::probe

#endif  // TENURE_PROBE_GRPC_HEALTH_H_
