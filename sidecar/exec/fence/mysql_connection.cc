#include "sidecar/exec/fence/mysql_connection.h"

#include <errmsg.h>
#include <mysql.h>
#include <mysqld_error.h>

#include <chrono>

#include "sidecar/support/base/check.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/os/clock.h"

namespace tenure::fence {
namespace {

// Of the procedures in the folder mysql.
constexpr unsigned kStaleGeneration = 31001;
constexpr unsigned kOtherNamespace = 31007;
// The library's headers have only one server's numbers.
constexpr unsigned kLockedOnMysql = 3118;
constexpr unsigned kLockedOnMariadb = 4151;

constexpr unsigned kReadSeconds = 120;  // above the waits of the procedures

void AppendRows(MYSQL_RES* result, MysqlConnection::Rows* rows) {
  const unsigned columns = mysql_num_fields(result);
  while (char* const* const row = mysql_fetch_row(result)) {
    const unsigned long* const lengths = mysql_fetch_lengths(result);
    std::vector<std::string>& values = rows->emplace_back(columns);
    for (unsigned i = 0; i < columns; ++i) {
      if (row[i] != nullptr) values[i].assign(row[i], lengths[i]);
    }
  }
}

}  // namespace

MysqlConnection::MysqlConnection()
    : connection_(mysql_init(nullptr), mysql_close) {
  CHECK(connection_ != nullptr);
}

Result<MysqlConnection> MysqlConnection::Open(const MysqlLogin& login) {
  MysqlConnection opened;
  MYSQL* const connection = opened.connection_.get();
  const auto set = [&](mysql_option option, const auto& value) {
    mysql_options(connection, option, &value);
  };
  set(MYSQL_OPT_PROTOCOL, unsigned{MYSQL_PROTOCOL_TCP});
  set(MYSQL_OPT_CONNECT_TIMEOUT, 10U);
  set(MYSQL_OPT_READ_TIMEOUT, kReadSeconds);
  set(MYSQL_OPT_WRITE_TIMEOUT, 10U);
  set(MYSQL_OPT_LOCAL_INFILE, 0U);
  set(MYSQL_OPT_SSL_ENFORCE, my_bool{1});
  const bool verify = !login.certificate_authority.empty();
  set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, static_cast<my_bool>(verify));
  if (verify) {
    mysql_options(connection, MYSQL_OPT_SSL_CA,
                  login.certificate_authority.c_str());
  }
  if (!login.certificate.empty()) {
    mysql_options(connection, MYSQL_OPT_SSL_CERT, login.certificate.c_str());
    mysql_options(connection, MYSQL_OPT_SSL_KEY,
                  (login.key.empty() ? login.certificate : login.key).c_str());
  }
  mysql_options(connection, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  if (mysql_real_connect(connection, login.host.c_str(), login.user.c_str(),
                         login.password.c_str(), nullptr, login.port, nullptr,
                         CLIENT_MULTI_RESULTS) == nullptr) {
    return opened.LastError();
  }
  return opened;
}

Result<MysqlConnection::Rows> MysqlConnection::Run(
    const std::string& statement) {
  MYSQL* const connection = connection_.get();
  // The library reports its timeout as a closed connection.
  const Deadline timeout{os::ReadClocks().instant,
                         std::chrono::seconds(kReadSeconds - 1)};
  Rows rows;
  int status = mysql_real_query(connection, statement.data(), statement.size());
  for (; status == 0; status = mysql_next_result(connection)) {
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(
        mysql_store_result(connection), mysql_free_result);
    if (result) AppendRows(result.get(), &rows);
    if (mysql_errno(connection) != 0) break;
  }
  if (mysql_errno(connection) == 0) return rows;
  if (!timeout.Passed(os::ReadClocks().instant)) return LastError();
  return Fail(ErrorCode::kDeadlineExceeded,
              "the server did not answer within 120 s, as when commits wait "
              "for a replica");
}

std::unexpected<Error> MysqlConnection::LastError() const {
  const std::string message = mysql_error(connection_.get());
  switch (mysql_errno(connection_.get())) {
    case ER_SP_DOES_NOT_EXIST:
    case ER_PROCACCESS_DENIED_ERROR:
    case ER_BAD_DB_ERROR:
      return Fail(ErrorCode::kNotFound, message);
    case kStaleGeneration:
      return Fail(ErrorCode::kConflict, message);
    case kOtherNamespace:
      return Fail(ErrorCode::kForbidden, message);
    case ER_ACCESS_DENIED_ERROR:
    case ER_ACCESS_DENIED_NO_PASSWORD_ERROR:
    case kLockedOnMysql:
    case kLockedOnMariadb:
      return Fail(ErrorCode::kUnauthenticated, message);
    // To hide that a user is unknown, MySQL picks a password plugin at random.
    // Version 8.4 may pick one that it has disabled.
    case ER_PLUGIN_IS_NOT_LOADED:
      return Fail(ErrorCode::kUnauthenticated,
                  message +
                      "; MySQL 8.4 also reports this for a user that does not "
                      "exist, so check the user's name first");
    case ER_CON_COUNT_ERROR:
    case ER_TOO_MANY_USER_CONNECTIONS:
    case ER_USER_LIMIT_REACHED:
      return Fail(ErrorCode::kThrottled, message);
    case CR_SERVER_GONE_ERROR:
    case CR_SERVER_LOST:
    case CR_SSL_CONNECTION_ERROR:
    case ER_CONNECTION_KILLED:
      return Fail(ErrorCode::kUnavailable, message);
    case ER_LOCK_WAIT_TIMEOUT:
      return Fail(
          ErrorCode::kRefused,
          message +
              "; no account can be changed while a backup holds LOCK INSTANCE "
              "FOR BACKUP, BACKUP STAGE or FLUSH TABLES WITH READ LOCK");
    default:
      return Fail(ErrorCode::kRefused, message);
  }
}

}  // namespace tenure::fence
