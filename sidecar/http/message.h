// Request and Reply: one request as the routes need it, and one reply
// before it becomes bytes.
//
// Thread safety: values.
// Invariants: clearing and refilling either allocates nothing once their
// strings have grown to what ordinary requests need.
#ifndef TENURE_HTTP_MESSAGE_H_
#define TENURE_HTTP_MESSAGE_H_

#include <optional>
#include <string>

namespace tenure::http {

struct Request {
  std::string method;  // "GET"
  std::string target;  // as received: path and query
  std::string accept;  // several fields joined by commas
  std::string content_type;
  std::string body;
  // The last one.
  std::string host{};   // NOLINT(readability-redundant-member-init)
  int host_fields = 0;  // more than one is refused
  bool http11 = true;
  bool keep_alive = true;
  bool has_origin = false;
  bool has_user_agent = false;
  bool only_looks = false;  // "Tenure-Look": for a person, not an application
  bool lapses = false;      // "Tenure-Lapse: yes": it will query its grant
  bool confirms = false;    // "Tenure-Lapse: unconfirmed": at least once
  bool hold_needs_success = false;  // "Tenure-Hold: success"
  bool expects_continue = false;
  bool expects_other = false;  // any other expectation: 417
  // NOLINTBEGIN(readability-redundant-member-init)
  std::string validity_ms{};  // "Tenure-Validity-Ms"
  std::string work{};         // "Tenure-Work"
  // NOLINTEND(readability-redundant-member-init)

  void Clear();
};

enum class ContentType {
  kText,
  kJson,
  kEventStream,
  kMetricsText,  // Prometheus text 0.0.4
  kOpenMetrics,  // 1.0.0
};

// How the client knows where the body ends. All but kLength are streams.
enum class Framing { kLength, kChunked, kUntilClosed };

struct Reply {
  int status = 200;
  ContentType type = ContentType::kText;
  Framing framing = Framing::kLength;
  std::string body;  // empty for a stream
  std::optional<int> retry_after_seconds;
  const char* allow = nullptr;  // with 405
  std::string ignored;          // names of parameters that are not known here

  // Afterwards the connection serves nothing, and only the client closes it.
  bool keep_open = false;

  void Clear();
};

// Makes `out` the reply's bytes. `with_body` false: for HEAD, which names the
// body's length and does not send it.
void Serialize(const Reply& reply, bool with_body, bool keep_alive, bool http11,
               std::string* out);

}  // namespace tenure::http

#endif  // TENURE_HTTP_MESSAGE_H_
