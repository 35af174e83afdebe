#include "sidecar/notices/rest_call.h"

#include <utility>  // before Asio's coroutine header, which forgets it

// cpprestsdk's macro U breaks others.
#define _TURN_OFF_PLATFORM_STRING
#include <cpprest/http_client.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <pplx/threadpool.h>

#include <algorithm>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <mutex>
#include <stdexcept>

#include "sidecar/access/request_policy.h"
#include "sidecar/access/tls_context.h"
#include "sidecar/base/text.h"
#include "sidecar/notices/byte_sink.h"
#include "sidecar/os/descriptor.h"
#include "sidecar/os/signals.h"

namespace tenure::notices {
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

void InitializePool() {
  // Before the pool, so that at exit OpenSSL is cleaned up after the thread
  // that uses it was joined, not under it.
  OPENSSL_init_ssl(0, nullptr);
  const os::SignalsBlocked blocked;
  try {
    // One thread is enough, because nothing on it blocks.
    crossplat::threadpool::initialize_with_threads(1);
  } catch (const std::runtime_error&) {
    // Somebody else started it first, with more threads than we need.
  }
}

// Starts the thread, once; later calls do nothing.
void StartThread() {
  static std::once_flag once;
  std::call_once(once, InitializePool);
}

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

http_client_config Configure(const Question& question,
                             web::http::http_request request) {
  const std::shared_ptr<const access::ApiAccess> access = question.access;
  const bool ipv6 = IsIpv6(question.address);
  http_client_config config;
  config.set_timeout(question.longest_gap);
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

std::string BaseUri(const Question& question) {
  return (question.access->tls ? "https://" : "http://") +
         HostAndPort(question.address, question.access->port);
}

web::http::http_request HttpRequest(const Question& question) {
  const access::ApiAccess& access = *question.access;
  web::http::http_request request(question.method);
  request.set_request_uri(web::uri(question.resource));
  if (!question.body.empty()) {
    request.set_body(question.body, question.content_type);
  }
  for (const auto& [name, value] :
       access::RequestHeaders(access, question.user_agent)) {
    request.headers().add(name, value);
  }
  return request;
}

class CpprestCall : public RestCall,
                    public std::enable_shared_from_this<CpprestCall> {
 public:
  explicit CpprestCall(Done done) : done_(std::move(done)) {}

  void Run(const Question& question) override {
    StartThread();
    try {
      Send(question);
    } catch (const std::exception& failure) {
      End(failure.what());
    }
  }

  // On the library's thread, which may be writing: to close the socket under it
  // would let it write into whatever is opened next under the same number.
  void Cancel() override {
    crossplat::threadpool::shared_instance().service().post(
        [self = shared_from_this()] { self->cancel_.cancel(); });
  }

 private:
  void Send(const Question& question) {
    const std::string refusal = access::PlainHttpRefusal(
        *question.access,
        boost::asio::ip::make_address(question.address).is_loopback());
    if (!refusal.empty()) return End(refusal);
    const auto self = shared_from_this();
    const auto sink = std::make_shared<ByteSink>(
        [self](std::string_view bytes) { self->Consume(bytes); });
    web::http::http_request request = HttpRequest(question);
    request.set_response_stream(concurrency::streams::ostream(
        concurrency::streams::streambuf<uint8_t>(sink)));
    client_ = std::make_unique<http_client>(BaseUri(question),
                                            Configure(question, request));
    // Every chain ends in a continuation that catches: a task exception nobody
    // looks at ends the process.
    client_->request(request, cancel_.get_token())
        .then([self](pplx::task<web::http::http_response> task) {
          const web::http::http_response response = task.get();
          const std::lock_guard<std::mutex> lock(self->mutex_);
          self->answer_.status = response.status_code();
          self->answer_.retry_after = RetryAfter(response.headers());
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

  // Called by the sink, and must not throw. An answer without end is ended by
  // the caller's time limit.
  void Consume(std::string_view bytes) noexcept {
    const std::lock_guard<std::mutex> lock(mutex_);
    std::string& body = answer_.message;
    body += bytes.substr(0, kMaxBody - std::min(kMaxBody, body.size()));
  }

  void End(const std::string& failure) {
    std::unique_ptr<http_client> client;
    Answer answer;
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      client.swap(client_);
      answer = std::move(answer_);
    }
    if (answer.status == 0 || answer.message.empty()) answer.message = failure;
    done_(answer);
  }

  const Done done_;
  pplx::cancellation_token_source cancel_;
  std::mutex mutex_;
  std::unique_ptr<http_client> client_;
  Answer answer_;
};

}  // namespace

std::shared_ptr<RestCall> RestCall::Create(Done done) {
  return std::make_shared<CpprestCall>(std::move(done));
}

bool NeedsRawExchange(const access::ApiAccess& access) {
  return !access.proxy_host.empty() || !access.impersonation.empty() ||
         (!kReachesIpv6 && std::ranges::any_of(access.addresses, IsIpv6));
}

void RunRawExchange(const RawExchange& exchange, const Question& question,
                    RestCall::Done done) {
  std::string text = question.method + (" " + question.resource) +
                     " HTTP/1.1\r\n" +
                     access::HeaderLines(*question.access, question.user_agent);
  if (!question.body.empty()) {
    text += std::string("Content-Type: ") + question.content_type +
            "\r\nContent-Length: " + std::to_string(question.body.size()) +
            "\r\n";
  }
  text += "\r\n" + question.body;
  exchange(
      crossplat::threadpool::shared_instance().service(), question.access,
      std::move(text), question.longest_gap,
      [done = std::move(done)](const Answer& answer) {
        done({answer.status,
              std::min<Duration>(answer.retry_after,
                                 std::chrono::seconds(kMaxRetryAfterSeconds)),
              answer.message.substr(0, kMaxBody)});
      });
}

struct Timer::Clock {
  boost::asio::steady_timer timer{
      crossplat::threadpool::shared_instance().service()};
};

Timer::Timer() {
  StartThread();
  clock_ = std::make_unique<Clock>();
}

Timer::~Timer() = default;

void Timer::RunAfter(Duration delay, std::function<void()> task) {
  clock_->timer.expires_after(delay);
  clock_->timer.async_wait([task = std::move(task)](auto error) {
    if (!error) task();
  });
}

std::string AddressFor(const access::ApiAccess& access, std::size_t turn) {
  if (access.addresses.empty()) return "";
  return access.addresses[turn % access.addresses.size()];
}

}  // namespace tenure::notices
