// ResponseReader: the bytes of an HTTP answer to its status and body. It does
// no I/O: whoever reads the socket hands the bytes over.
//
// Thread safety: one thread at a time.
// Invariants: holds at most the given length of a head that is not whole, and
// 1 MiB of body that nobody has taken.
#ifndef TENURE_HTTP_RESPONSE_READER_H_
#define TENURE_HTTP_RESPONSE_READER_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::http {

class ResponseReader {
 public:
  explicit ResponseReader(std::size_t max_head = std::size_t{16} * 1024);
  ~ResponseReader();

  // For the next answer on the same connection. `head_only`: one to CONNECT,
  // after whose head other bytes come.
  void Begin(bool head_only = false);

  // Errors: kInvalidArgument: this is no HTTP, or more of it than is held.
  Result<void> Add(std::string_view bytes);
  // The other side closed: that ends a body of no given length. Errors:
  // kInvalidArgument: something was still to come.
  Result<void> End();

  int status() const;       // 0: the head is not whole yet
  bool done() const;        // and the whole body is there
  bool keep_alive() const;  // once done: another answer can follow
  bool surplus() const;     // once done: bytes came that belong to no answer
  // What came of the body since the last call.
  std::string TakeBody();
  // Of the Retry-After field, as it was sent.
  const std::optional<std::string>& retry_after() const;
  // Of the Location field; "" if there is none.
  const std::string& location() const;
  // Of the Date field; "" if there is none.
  const std::string& date() const;

 private:
  class Parser;
  const std::size_t max_head_;
  std::unique_ptr<Parser> parser_;
  std::string unread_;  // of a head, or of a chunk's, that is not whole
};

}  // namespace tenure::http

#endif  // TENURE_HTTP_RESPONSE_READER_H_
