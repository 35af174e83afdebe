#include "sidecar/daemon/report/rest_call.h"

#include <utility>  // before Asio's coroutine header, which forgets it

// cpprestsdk's macro U breaks others.
#define _TURN_OFF_PLATFORM_STRING
#include <cpprest/http_client.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <chrono>
#include <mutex>
#include <stdexcept>

#include "sidecar/daemon/report/byte_sink.h"
#include "sidecar/daemon/report/report_thread.h"
#include "sidecar/kubernetes/access/request_policy.h"
#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/http_outcome.h"
#include "sidecar/kubernetes/kube/single_exchange.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::report {
namespace {

using boost::asio::ip::tcp;
using web::http::client::http_client;
using web::http::client::http_client_config;

constexpr std::chrono::seconds kSilence{3};
constexpr int kMaxRetryAfterSeconds = 60;
#ifdef TENURE_CPPREST_PATCHED
constexpr bool kReachesIpv6 = true;
#else
constexpr bool kReachesIpv6 = false;
#endif

bool IsIpv6(const std::string& literal) {
  return literal.find(':') != std::string::npos;
}

// cpprestsdk calls this before it connects and keeps a socket that is open.
void PrepareSocket(bool ipv6, tcp::socket& socket) {
  boost::system::error_code error;
  socket.open(ipv6 ? tcp::v6() : tcp::v4(), error);
  if (error) throw std::runtime_error("no socket: " + error.message());
  os::NoticeDeadPeer(socket.native_handle(), kSilence, 2 * kSilence);
}

// The failure in words. cpprestsdk passes OpenSSL's packed numbers through.
std::string Explain(const web::http::http_exception& failure) {
  std::string text = failure.what();
  const auto code = static_cast<unsigned long>(failure.error_code().value());
  if (ERR_GET_LIB(code) != 0) {
    const char* const reason = ERR_reason_error_string(code);
    if (reason != nullptr) text += std::string(": ") + reason;
  }
  return text;
}

Duration RetryAfter(const web::http::http_headers& headers) {
  int seconds = 0;
  if (!headers.match("Retry-After", seconds)) return Duration{0};
  return std::chrono::seconds(std::clamp(seconds, 0, kMaxRetryAfterSeconds));
}

http_client_config Configure(const RestRequest& call,
                             web::http::http_request request) {
  const std::shared_ptr<const access::ApiAccess> access = call.access;
  const bool ipv6 = IsIpv6(call.address);
  http_client_config config;
  config.set_timeout(call.timeout);
  config.set_max_redirects(0);  // else the token would follow
  if (!access->tls) {
    config.set_nativehandle_options([ipv6](void* handle) {
      PrepareSocket(ipv6, *static_cast<tcp::socket*>(handle));
    });
    return config;
  }
  config.set_tlsext_sni_enabled(false);  // ExpectServerName does it
  config.set_validate_certificates(!access->insecure);
  const Result<std::shared_ptr<const access::TlsContext>> tls =
      access::TlsContext::Create(*access);
  if (!tls.has_value()) throw std::runtime_error(tls.error().message);
  // The library's own context trusts the system's bundle: put ours in its
  // place.
  config.set_ssl_context_callback(
      [context = *tls](boost::asio::ssl::context& theirs) {
        SSL_CTX_up_ref(context->native());
        theirs = boost::asio::ssl::context(context->native());
      });
  // The library takes the certificate's name from Host when it creates the
  // connection. It then calls the hook below, and only then writes the headers.
  request.headers()["Host"] = access->verify_name;
  config.set_nativehandle_options(
      [ipv6, context = *tls, request,
       host = access::HostHeader(*access)](void* handle) mutable {
        request.headers()["Host"] = host;
        auto* const stream =
            static_cast<boost::asio::ssl::stream<tcp::socket&>*>(handle);
        PrepareSocket(ipv6, stream->next_layer());
        if (!access::ExpectServerName(context->verify_name(),
                                      stream->native_handle())) {
          throw std::runtime_error("OpenSSL rejected the server's name");
        }
      });
  return config;
}

std::string BaseUri(const RestRequest& call) {
  return (call.access->tls ? "https://" : "http://") +
         HostAndPort(call.address, call.access->port);
}

web::http::http_request HttpRequest(const RestRequest& call) {
  const access::ApiAccess& access = *call.access;
  web::http::http_request request(call.request.method);
  request.set_request_uri(web::uri(access.path_prefix + call.request.target));
  if (!call.request.body.empty()) {
    request.set_body(call.request.body, call.request.content_type);
  }
  for (const auto& [name, value] :
       access::RequestHeaders(access, call.user_agent)) {
    request.headers().add(name, value);
  }
  return request;
}

class CpprestCall : public RestCall,
                    public std::enable_shared_from_this<CpprestCall> {
 public:
  explicit CpprestCall(Done done) : done_(std::move(done)) {}

  void Run(const RestRequest& call) override {
    // If OpenSSL is set up first, an exit cleans it up after the thread ends.
    OPENSSL_init_ssl(0, nullptr);
    if (!StartReportThread()) return End("cannot start a thread");
    try {
      Send(call);
    } catch (const std::exception& failure) {
      End(failure.what());
    }
  }

  // On the library's thread, which may be writing: to close the socket under it
  // would let it write into whatever is opened next under the same number.
  void Cancel() override {
    ReportContext().post(
        [self = shared_from_this()] { self->cancel_.cancel(); });
  }

 private:
  void Send(const RestRequest& call) {
    const std::string refusal = access::PlainHttpRefusal(
        *call.access,
        boost::asio::ip::make_address(call.address).is_loopback());
    if (!refusal.empty()) return End(refusal);
    const auto self = shared_from_this();
    const auto sink = std::make_shared<ByteSink>(
        [self](std::string_view bytes) { self->Consume(bytes); });
    web::http::http_request request = HttpRequest(call);
    request.set_response_stream(concurrency::streams::ostream(
        concurrency::streams::streambuf<uint8_t>(sink)));
    client_ =
        std::make_unique<http_client>(BaseUri(call), Configure(call, request));
    // Every chain ends in a continuation that catches: a task exception nobody
    // looks at ends the process.
    client_->request(request, cancel_.get_token())
        .then([self](pplx::task<web::http::http_response> task) {
          const web::http::http_response response = task.get();
          const std::lock_guard<std::mutex> lock(self->mutex_);
          self->response_.status = response.status_code();
          self->response_.retry_after = RetryAfter(response.headers());
          return response.content_ready();
        })
        .then([self](pplx::task<web::http::http_response> task) {
          std::string failure;
          try {
            task.get();
          } catch (const web::http::http_exception& error) {
            failure = Explain(error);
          } catch (const std::exception& error) {
            failure = error.what();
          } catch (...) {
            failure = "the request failed";
          }
          self->End(failure);
        });
  }

  // Called by the sink, and must not throw. A response without end is ended by
  // the caller's time limit.
  void Consume(std::string_view bytes) noexcept {
    const std::lock_guard<std::mutex> lock(mutex_);
    std::string& body = response_.message;
    body += bytes.substr(0, kMaxBody - std::min(kMaxBody, body.size()));
  }

  void End(const std::string& failure) {
    std::unique_ptr<http_client> client;
    RestResponse response;
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      client.swap(client_);
      response = std::move(response_);
    }
    if (response.status == 0 || response.message.empty())
      response.message = failure;
    done_(response);
  }

  const Done done_;
  pplx::cancellation_token_source cancel_;
  std::mutex mutex_;
  std::unique_ptr<http_client> client_;
  RestResponse response_;
};

void SendOnOwnConnection(const RestRequest& call, access::AccessSource* source,
                         RestCall::Done done) {
  kube::ExchangeOnce(
      ReportContext(), source, call.access,
      kube::ApiRequestText(call.request, *call.access, call.user_agent),
      call.timeout, [done = std::move(done)](const kube::HttpOutcome& outcome) {
        done(RestResponseOf(outcome));
      });
}

}  // namespace

RestResponse RestResponseOf(const kube::HttpOutcome& outcome) {
  if (!outcome) return {.message = outcome.error().message};
  return {static_cast<int>(outcome->status),
          std::min<Duration>(outcome->retry_after,
                             std::chrono::seconds(kMaxRetryAfterSeconds)),
          outcome->body.substr(0, kMaxBody)};
}

std::shared_ptr<RestCall> RestCall::Create(Done done) {
  return std::make_shared<CpprestCall>(std::move(done));
}

bool NeedsOwnConnection(const access::ApiAccess& access) {
  return !access.proxy_host.empty() || !access.impersonation.empty() ||
         (!kReachesIpv6 && std::ranges::any_of(access.addresses, IsIpv6));
}

void SendRestRequest(const RestRequest& call, access::AccessSource* source,
                     RestCall::Done done) {
  if (NeedsOwnConnection(*call.access)) {
    return SendOnOwnConnection(call, source, std::move(done));
  }
  if (call.address.empty()) {
    return done(
        {.message = "no address of " + call.access->host + " can be reached"});
  }
  // cpprestsdk's timeout applies only to the gap between two reads.
  const auto timeout = std::make_shared<Timer>();
  const auto running = RestCall::Create(
      [timeout, done = std::move(done)](const RestResponse& response) {
        timeout->Cancel();
        done(response);
      });
  timeout->RunAfter(call.timeout, [running] { running->Cancel(); });
  running->Run(call);
}

std::string AddressFor(const access::ApiAccess& access, std::size_t turn) {
  if (access.addresses.empty()) return "";
  return access.addresses[turn % access.addresses.size()];
}

}  // namespace tenure::report
