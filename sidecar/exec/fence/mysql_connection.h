// MysqlConnection: a connection to MySQL or MariaDB, by MariaDB Connector/C.
//
// Thread safety: one thread. Calls block.
#ifndef TENURE_FENCE_MYSQL_CONNECTION_H_
#define TENURE_FENCE_MYSQL_CONNECTION_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/support/base/error.h"

struct st_mysql;  // NOLINT(readability-identifier-naming): the library's

namespace tenure::fence {

struct MysqlLogin {
  std::string host;
  std::uint16_t port = 0;
  std::string user;
  std::string password;
  // A file with the CA of the server's certificate. Without one, TLS is used if
  // the server offers it, and the certificate is not verified.
  std::string certificate_authority;
  std::string certificate;  // the client's, as a file; may be empty
  std::string key;
};

class MysqlConnection {
 public:
  using Rows = std::vector<std::vector<std::string>>;

  // Errors: kUnauthenticated for a refused account, kThrottled at a limit.
  static Result<MysqlConnection> Open(const MysqlLogin& login);

  // The rows of all results; a null is "". Errors have the server's text:
  // kNotFound if the procedure is missing or may not be called, kConflict for a
  // stale generation, kForbidden for another namespace, kUnavailable if the
  // connection is closed, kDeadlineExceeded, otherwise kRefused.
  Result<Rows> Run(const std::string& statement);

 private:
  MysqlConnection();
  std::unexpected<Error> LastError() const;

  std::unique_ptr<st_mysql, void (*)(st_mysql*)> connection_;
};

}  // namespace tenure::fence

#endif  // TENURE_FENCE_MYSQL_CONNECTION_H_
