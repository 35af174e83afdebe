#include "sidecar/support/http/message.h"

#include <boost/beast/http/status.hpp>
#include <ostream>  // IWYU pragma: keep (Beast's header needs it)
#include <string_view>

#include "sidecar/support/base/text.h"

namespace tenure::http {
namespace {

// A string that grew beyond this for one large request is freed after it.
constexpr std::size_t kKeptCapacity = 512;

void Empty(std::string* text) {
  if (text->capacity() > kKeptCapacity) {
    std::string().swap(*text);
  } else {
    text->clear();
  }
}

std::string_view TypeField(ContentType type) {
  switch (type) {
    case ContentType::kText:
      return "Content-Type: text/plain; charset=utf-8\r\n";
    case ContentType::kJson:
      return "Content-Type: application/json\r\n";
    case ContentType::kEventStream:
      return "Content-Type: text/event-stream\r\n";
    case ContentType::kMetricsText:
      return "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n";
    case ContentType::kOpenMetrics:
      return "Content-Type: application/openmetrics-text; version=1.0.0; "
             "charset=utf-8\r\n";
  }
  return {};
}

// No cache may keep an answer, because it is true for one moment only (S1).
constexpr std::string_view kNoStore = "Cache-Control: no-store\r\n";

}  // namespace

void Request::AddCustomField(std::string_view name, std::string_view value) {
  custom_fields.append(name).append(":").append(value).append("\n");
}

std::optional<std::string_view> Request::CustomField(
    std::string_view name) const {
  std::optional<std::string_view> found;
  for (std::string_view rest = custom_fields; !rest.empty();) {
    const std::string_view given = TakeUntil(&rest, ":");
    const std::string_view value = TakeUntil(&rest, "\n");
    if (given.size() == name.size() && StartsWithIgnoringCase(given, name)) {
      found = value;
    }
  }
  return found;
}

void Request::Clear() {
  Empty(&method);
  Empty(&target);
  Empty(&accept);
  Empty(&content_type);
  Empty(&host);
  Empty(&body);
  host_fields = 0;
  http11 = true;
  keep_alive = true;
  has_origin = false;
  Empty(&custom_fields);
  expects_continue = false;
  expects_other = false;
}

void Reply::Clear() {
  status = 200;
  type = ContentType::kText;
  framing = Framing::kLength;
  body.clear();
  retry_after_seconds.reset();
  allow = nullptr;
  keep_open = false;
}

void Serialize(const Reply& reply, bool with_body, bool keep_alive, bool http11,
               std::string* out) {
  const auto status = static_cast<boost::beast::http::status>(reply.status);
  const auto reason = boost::beast::http::obsolete_reason(status);
  out->assign("HTTP/1.1 ").append(std::to_string(reply.status)).append(" ");
  out->append(reason.data(), reason.size()).append("\r\n");
  out->append(TypeField(reply.type)).append(kNoStore);
  if (reply.allow != nullptr) {
    out->append("Allow: ").append(reply.allow).append("\r\n");
  }
  if (reply.retry_after_seconds) {
    out->append("Retry-After: ");
    out->append(std::to_string(*reply.retry_after_seconds)).append("\r\n");
  }
  if (!keep_alive) {
    out->append("Connection: close\r\n");
  } else if (!http11) {
    out->append("Connection: keep-alive\r\n");
  }
  if (reply.framing == Framing::kChunked) {
    out->append("Transfer-Encoding: chunked\r\n");
  } else if (reply.framing == Framing::kLength) {
    out->append("Content-Length: ").append(std::to_string(reply.body.size()));
    out->append("\r\n");
  }
  out->append("\r\n");
  if (with_body) out->append(reply.body);
}

}  // namespace tenure::http
