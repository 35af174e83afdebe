#include "sidecar/exec/probe/network_check.h"

#include <openssl/bio.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/tls1.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "sidecar/exec/probe/grpc_health.h"
#include "sidecar/exec/probe/probe_check.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/response_reader.h"

namespace tenure::probe {
namespace {

using CheckStream = std::unique_ptr<BIO, decltype(&BIO_free_all)>;

// The kubelet's limits.
constexpr int kMaxCheckRequests = 10;
constexpr std::size_t kMaxCheckBody = std::size_t{10} * 1024;
constexpr std::size_t kMaxCheckHead = std::size_t{1} << 20;

std::unexpected<Error> CheckFailed(const ProbeCheck& check,
                                   const std::string& why) {
  return Fail(ErrorCode::kUnavailable,
              HostAndPort(check.host, check.port) + ": " + why);
}

std::string OpenSslReason() {
  const auto code = ERR_get_error();
  if (ERR_GET_LIB(code) == ERR_LIB_SYS) {
    return std::generic_category().message(ERR_GET_REASON(code));
  }
  const char* reason = ERR_reason_error_string(code);
  return reason == nullptr ? "the connection failed" : reason;
}

// Like the kubelet, it does not verify the certificate.
Result<CheckStream> ConnectForCheck(ProbeCheck check) {
  // The image's openssl.cnf is meant for the image's own library.
  OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  CheckStream stream(
      BIO_new_connect(HostAndPort(check.host, check.port).c_str()),
      &BIO_free_all);
  if (!stream || BIO_do_connect(stream.get()) <= 0) {
    return CheckFailed(check, OpenSslReason());
  }
  if (check.kind != ProbeCheck::Kind::kHttps) return stream;
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context(
      SSL_CTX_new(TLS_client_method()), &SSL_CTX_free);
  BIO* tls = context ? BIO_new_ssl(context.get(), /*client=*/1) : nullptr;
  if (tls == nullptr) return CheckFailed(check, OpenSslReason());
  stream.reset(BIO_push(tls, stream.release()));
  const bool is_name =
      !check.host.contains(':') &&
      check.host.find_first_not_of("0123456789.") != std::string::npos;
  if (is_name) {
    SSL* session = nullptr;
    BIO_ctrl(tls, BIO_C_GET_SSL, 0, static_cast<void*>(&session));
    SSL_ctrl(session, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name,
             check.host.data());
  }
  if (BIO_do_handshake(tls) <= 0) {
    return CheckFailed(check, "TLS: " + OpenSslReason());
  }
  return stream;
}

// A failure shows up in the next read.
void SendForCheck(BIO* stream, std::string_view bytes) {
  std::size_t sent = 0;
  while (!bytes.empty() &&
         BIO_write_ex(stream, bytes.data(), bytes.size(), &sent) == 1) {
    bytes.remove_prefix(sent);
  }
}

// "" at the end of the stream.
std::string ReceiveForCheck(BIO* stream) {
  std::string bytes(4096, '\0');
  std::size_t got = 0;
  if (BIO_read_ex(stream, bytes.data(), bytes.size(), &got) != 1) return "";
  return bytes.substr(0, got);
}

std::string CheckRequestText(const ProbeCheck& check) {
  std::string text = check.target.starts_with('/') ? "GET " : "GET /";
  for (const char c : check.target.substr(0, check.target.find('#'))) {
    text += c > ' ' && c < '\x7f' ? std::string{c} : PercentEncoded({&c, 1});
  }
  text += " HTTP/1.1\r\nConnection: close\r\n";
  auto headers = check.headers;
  // Applications recognize probes by the start of the user agent.
  for (const std::pair<std::string, std::string>& usual :
       {std::pair<std::string, std::string>{
            "host", HostAndPort(check.host, check.port)},
        {"user-agent", "kube-probe/tenure"},
        {"accept", "*/*"}}) {
    const auto given = std::ranges::find_if(headers, [&](const auto& header) {
      return header.first.size() == usual.first.size() &&
             StartsWithIgnoringCase(header.first, usual.first);
    });
    if (given == headers.end()) {
      headers.push_back(usual);
    } else if (given->second.empty() && usual.first == "host") {
      given->second = usual.second;
    } else if (given->second.empty()) {
      headers.erase(given);
    }
  }
  for (const auto& [name, value] : headers) {
    text.append(name).append(": ").append(value).append("\r\n");
  }
  return text + "\r\n";
}

struct CheckResponse {
  int status = 0;
  std::string location;
};

Result<CheckResponse> GetForCheck(const ProbeCheck& check) {
  const Result<CheckStream> stream = ConnectForCheck(check);
  if (!stream) return std::unexpected(stream.error());
  SendForCheck(stream->get(), CheckRequestText(check));
  // Byte by byte, so that the head is known even if the reader refuses the
  // length of the body, and so that an interim response ends where it should.
  http::ResponseReader head(kMaxCheckHead);
  http::ResponseReader whole(kMaxCheckHead);
  head.Begin(/*head_only=*/true);
  std::size_t body = 0;
  for (std::string bytes; !(bytes = ReceiveForCheck(stream->get())).empty();) {
    for (const char byte : bytes) {
      if (head.status() != 0) {
        ++body;
      } else if (!head.Add({&byte, 1})) {
        return CheckFailed(check, "the response is not HTTP");
      }
      const bool more = whole.Add({&byte, 1}) && !whole.done();
      if (head.status() >= 200 && (!more || body >= kMaxCheckBody)) {
        return CheckResponse{head.status(), head.location()};
      }
      if (head.status() / 100 == 1) {
        head.Begin(/*head_only=*/true);
        whole.Begin();
      }
    }
  }
  if (head.status() == 0 || !whole.End()) {
    return CheckFailed(check, "the connection closed before a full response");
  }
  return CheckResponse{head.status(), head.location()};
}

// Points `check` at `location`. False if that is on another host, which the
// kubelet does not follow either.
bool FollowRedirect(std::string_view location, ProbeCheck* check) {
  if (StartsWithIgnoringCase(location, "https://")) {
    check->kind = ProbeCheck::Kind::kHttps;
  } else if (StartsWithIgnoringCase(location, "http://")) {
    check->kind = ProbeCheck::Kind::kHttp;
  } else if (!location.starts_with("//")) {
    std::string base = check->target.substr(0, check->target.find('?'));
    if (!location.starts_with('?')) base.erase(base.rfind('/') + 1);
    check->target =
        (location.starts_with('/') ? "" : base) + std::string(location);
    return true;
  }
  TakeUntil(&location, "//");
  std::string_view authority =
      location.substr(0, location.find_first_of("/?#"));
  check->target = location.substr(authority.size());
  const std::string own = HostAndPort(check->host, 0);
  const std::string_view host(own.data(), own.rfind(':'));
  if (authority == host) {
    check->port = check->kind == ProbeCheck::Kind::kHttps ? 443 : 80;
    return true;
  }
  if (!authority.starts_with(std::string(host) + ":")) return false;
  authority.remove_prefix(host.size() + 1);
  check->port = ReadNumber<std::uint16_t>(authority).value_or(0);
  return true;
}

Result<void> RunHttpCheck(ProbeCheck check) {
  for (int i = 0; i < kMaxCheckRequests; ++i) {
    const Result<CheckResponse> response = GetForCheck(check);
    if (!response) return std::unexpected(response.error());
    const int status = response->status;
    if (status >= 400) {
      return CheckFailed(check, "HTTP status " + std::to_string(status));
    }
    const bool redirect =
        (status >= 301 && status <= 303) || status == 307 || status == 308;
    if (!redirect || response->location.empty() ||
        !FollowRedirect(response->location, &check)) {
      return {};
    }
  }
  return CheckFailed(check, "too many redirects");
}

}  // namespace

Result<void> RunNetworkCheck(ProbeCheck check) {
  if (check.kind == ProbeCheck::Kind::kHttp ||
      check.kind == ProbeCheck::Kind::kHttps) {
    return RunHttpCheck(std::move(check));
  }
  const Result<CheckStream> stream = ConnectForCheck(check);
  if (!stream) return std::unexpected(stream.error());
  if (check.kind == ProbeCheck::Kind::kTcp) return {};
  SendForCheck(
      stream->get(),
      GrpcHealthRequest(HostAndPort(check.host, check.port), check.target));
  GrpcHealthReader reader;
  for (std::string bytes; !(bytes = ReceiveForCheck(stream->get())).empty();) {
    std::string reply;
    if (const auto end = reader.Add(bytes, &reply)) {
      if (*end) return {};
      return CheckFailed(check, end->error().message);
    }
    SendForCheck(stream->get(), reply);
  }
  return CheckFailed(check, "the connection closed before a gRPC response");
}

}  // namespace tenure::probe
