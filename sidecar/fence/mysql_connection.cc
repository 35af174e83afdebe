#include "sidecar/fence/mysql_connection.h"

#include <errmsg.h>
#include <mysql.h>
#include <mysqld_error.h>

#include "sidecar/base/check.h"

namespace tenure::fence {
namespace {

// Of the procedures in the folder mysql.
constexpr unsigned kStaleGeneration = 31001;
constexpr unsigned kOtherNamespace = 31007;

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
  set(MYSQL_OPT_READ_TIMEOUT, 120U);  // above the waits of the procedures
  set(MYSQL_OPT_WRITE_TIMEOUT, 10U);
  set(MYSQL_OPT_LOCAL_INFILE, 0U);
  set(MYSQL_OPT_SSL_ENFORCE, my_bool{1});
  const bool verify = !login.certificate_authority.empty();
  set(MYSQL_OPT_SSL_VERIFY_SERVER_CERT, static_cast<my_bool>(verify));
  if (verify) {
    mysql_options(connection, MYSQL_OPT_SSL_CA,
                  login.certificate_authority.c_str());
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
  Rows rows;
  int status = mysql_real_query(connection, statement.data(), statement.size());
  for (; status == 0; status = mysql_next_result(connection)) {
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(
        mysql_store_result(connection), mysql_free_result);
    if (result) AppendRows(result.get(), &rows);
    if (mysql_errno(connection) != 0) break;
  }
  if (mysql_errno(connection) == 0) return rows;
  std::unexpected<Error> failure = LastError();
  if (mysql_errno(connection) == CR_SERVER_LOST ||
      mysql_errno(connection) == CR_SSL_CONNECTION_ERROR) {
    failure.error().message +=
        "; the server closed the connection or did not answer within 120 s, as "
        "when commits wait for a replica";
  }
  return failure;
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
    default:
      return Fail(ErrorCode::kRefused, message);
  }
}

}  // namespace tenure::fence
