#include "sidecar/kubernetes/kube/api_client.h"

#include <algorithm>
#include <boost/asio/io_context.hpp>
#include <chrono>
#include <ctime>
#include <expected>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "sidecar/kubernetes/kube/api_connection.h"
#include "sidecar/kubernetes/kube/api_session.h"
#include "sidecar/kubernetes/kube/lease_answer.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/http/status_codes.h"

namespace tenure::kube {
namespace {

using nlohmann::json;

constexpr int kUsualPage = 100;  // some 200 KB of Leases

bool IsOversized(const HttpOutcome& outcome) {
  return outcome ? outcome->body.size() > http::kMaxJsonBytes
                 : outcome.error().message.contains(kTooLarge);
}

// Go writes an empty list as null.
bool IsListOf(const std::string& kind, const json& page) {
  const json& items = http::Member(page, "items");
  return items.is_array() ||
         (items.is_null() && http::TextMember(page, "kind") == kind + "List");
}

}  // namespace

Result<std::string> ResponseBody(const std::string& what, HttpOutcome outcome) {
  if (!outcome) {
    return Fail(ErrorCode::kUnavailable,
                "cannot " + what + ": " + outcome.error().message);
  }
  if (outcome->status / 100 == 2) return std::move(outcome->body);
  return Fail(http::CodeForStatus(outcome->status),
              "cannot " + what + ": " + DescribeAnswer(*outcome));
}

struct ApiClient::Connection {
  Connection(access::AccessSource* access, Duration limit)
      : session(context, access, limit) {}

  boost::asio::io_context context{1};
  ApiSession session;
};

ApiClient::ApiClient(access::AccessSource* access, std::string user_agent,
                     Duration limit)
    : access_(access),
      user_agent_(std::move(user_agent)),
      limit_(limit),
      connection_(std::make_unique<Connection>(access, limit)) {}

ApiClient::~ApiClient() = default;

std::shared_ptr<const access::ApiAccess> ApiClient::access() const {
  return access_->Current();
}

HttpOutcome ApiClient::Send(std::string_view method, const std::string& target,
                            std::string_view body, const std::string& user) {
  access::ApiAccess current = *access();
  if (!user.empty()) current.impersonation = {{"Impersonate-User", user}};
  const ApiRequest request{std::string(method), target, std::string(body),
                           method == "PATCH" ? kMergePatchBody : kJsonBody};
  return SendText(
      ApiRequestText(WithTimeout(request, limit_), current, user_agent_));
}

HttpOutcome ApiClient::SendText(const std::string& text) {
  connection_->context.restart();  // it stops whenever it runs out of work
  std::optional<HttpOutcome> answer;
  connection_->session.Send(
      text, [&answer](HttpOutcome outcome) { answer = std::move(outcome); });
  while (!answer) connection_->context.run_one();
  if (*answer) date_ = (*answer)->date;
  return *std::move(answer);
}

// The program never leaves the C locale, so the names are English.
std::optional<WallTime> ApiClient::server_time() const {
  std::tm fields{};
  const char* const end =
      strptime(date_.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &fields);
  if (end == nullptr || *end != '\0') return std::nullopt;
  return WallTime{std::chrono::seconds(timegm(&fields))};
}

Result<void> ApiClient::List(const std::string& kind, const std::string& target,
                             const OnItem& on_item) {
  const std::string path = target.substr(0, target.find('?'));
  const std::string what = "list " + path.substr(path.rfind('/') + 1);
  std::string after;
  int most = kUsualPage;
  while (true) {
    std::string parameters = "limit=" + std::to_string(most);
    if (!after.empty()) parameters += "&continue=" + PercentEncoded(after);
    HttpOutcome outcome = Send("GET", WithParameter(target, parameters));
    // Objects may have a megabyte each.
    if (most > 1 && IsOversized(outcome)) {
      most /= 2;
      continue;
    }
    const Result<std::string> body = ResponseBody(what, std::move(outcome));
    if (!body) return std::unexpected(body.error());
    const Result<json> page = http::ParseJson(*body);
    if (!page || !IsListOf(kind, *page)) {
      return Fail(ErrorCode::kUnavailable,
                  "expected a list of " + kind +
                      "s from the API server, found " +
                      (page ? "something else" : page.error().message));
    }
    for (const json& item : http::Member(*page, "items")) {
      if (http::Member(item, "metadata").is_object()) on_item(item);
    }
    after = http::TextMember(http::Member(*page, "metadata"), "continue");
    if (after.empty()) return {};
    // Grow again after a few large objects.
    if (body->size() < http::kMaxJsonBytes / 4) {
      most = std::min(2 * most, kUsualPage);
    }
  }
}

}  // namespace tenure::kube
