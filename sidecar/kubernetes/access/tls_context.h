// TlsContext: what OpenSSL needs to know to be a client of one API server: the
// only CA it trusts, the client's certificate, and the name to expect.
//
// Thread safety: any thread, once made.
// Invariants: TLS 1.2 or newer; no system bundle; names are checked by SAN
// only.
#ifndef TENURE_ACCESS_TLS_CONTEXT_H_
#define TENURE_ACCESS_TLS_CONTEXT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/support/base/error.h"

struct ssl_ctx_st;
struct ssl_st;

namespace tenure::access {

class TlsContext {
 public:
  // Parses the CA, the client certificate and its key: once for each
  // tls_serial. Errors: kInvalidArgument.
  static Result<std::shared_ptr<const TlsContext>> Create(
      const ApiAccess& access);

  ~TlsContext();
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // For whoever makes sessions of it; still owned by this.
  ssl_ctx_st* native() const { return context_; }
  // What the certificate must bear, as CertificateName made it.
  const std::string& verify_name() const { return verify_name_; }
  // False: the kubeconfig says to believe any certificate.
  bool verify() const { return verify_; }

 private:
  explicit TlsContext(ssl_ctx_st* context) : context_(context) {}

  ssl_ctx_st* const context_;
  std::string verify_name_;
  bool verify_ = true;
};

// The context of the newest tls_serial, shared by all connections that one
// thread makes.
//
// Thread safety: one thread.
class TlsMaterial {
 public:
  explicit TlsMaterial(std::function<void()> on_connection = [] {})
      : on_connection_(std::move(on_connection)) {}

  // Call it once for each new connection. Null for plain http. Errors: as
  // TlsContext::Create.
  Result<std::shared_ptr<const TlsContext>> For(const ApiAccess& access);

 private:
  std::function<void()> on_connection_;
  std::shared_ptr<const TlsContext> context_;
  std::uint64_t serial_ = 0;
};

// Makes `ssl` expect a certificate whose SAN names `verify_name`, and ask for
// it by SNI if it is a name. False: OpenSSL did not take it, and the session
// must not be used, for it would believe any name.
[[nodiscard]] bool ExpectServerName(const std::string& verify_name,
                                    ssl_st* ssl);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_TLS_CONTEXT_H_
