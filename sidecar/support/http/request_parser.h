// RequestParser: bytes to Request, one request at a time, by Beast's
// parser. Views nothing after Put returns and allocates nothing per request.
//
// Thread safety: one thread at a time.
#ifndef TENURE_HTTP_REQUEST_PARSER_H_
#define TENURE_HTTP_REQUEST_PARSER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "sidecar/support/http/message.h"

namespace tenure::http {

struct RequestLimits {
  std::uint32_t header_bytes = 8 * 1024;  // with the request line
  std::size_t body_bytes = 4 * 1024;
};

class RequestParser {
 public:
  enum class State { kMore, kDone, kBad };

  struct Progress {
    State state = State::kMore;
    std::size_t consumed = 0;  // bytes the caller may drop
    bool header_done = false;  // the body is what is missing
    int status = 0;            // with kBad: 400, 413, 431, 505
    std::string message;       // with kBad: one line
  };

  explicit RequestParser(const RequestLimits& limits = {});
  ~RequestParser();
  RequestParser(const RequestParser&) = delete;
  RequestParser& operator=(const RequestParser&) = delete;

  // Forgets the last request. `request` is cleared and filled by Put; it must
  // outlive that.
  void Begin(Request* request);

  // `bytes` begin where the last call stopped consuming. A header is consumed
  // whole or not at all, so one that never ends fills the caller's buffer of
  // `header_bytes` and is then refused.
  Progress Put(std::string_view bytes);

 private:
  class BeastParser;
  const RequestLimits limits_;
  std::unique_ptr<BeastParser> parser_;
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_REQUEST_PARSER_H_
