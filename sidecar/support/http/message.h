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
#include <string_view>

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
  bool expects_continue = false;
  bool expects_other = false;  // any other expectation: 417
  // The header fields that HTTP does not define, as "name:value" lines. The
  // routes give them their meaning.
  std::string custom_fields{};  // NOLINT(readability-redundant-member-init)

  // REQUIRES: neither has a line break, and `name` has no colon.
  void AddCustomField(std::string_view name, std::string_view value);
  // Returns the last value of that field. REQUIRES: `name` is in lower case.
  std::optional<std::string_view> CustomField(std::string_view name) const;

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
