// SqliteStore: the protected store of a drill, if no other is named: a table in
// SQLite whose fence is a condition in the statement that writes.
//
// Thread safety: one thread at a time. Several processes may have it open.
// Invariants: the comparison of tokens and the write are one transaction. A
// process that is stopped inside a transaction is killed once another one has
// waited a second for it, which rolls its transaction back.
#ifndef TENURE_LAB_DRILL_SQLITE_STORE_H_
#define TENURE_LAB_DRILL_SQLITE_STORE_H_

#include <memory>
#include <optional>
#include <string>

#include "lab/drill/store_message.h"
#include "sidecar/support/base/error.h"

namespace tenure::drill {

class SqliteStore {
 public:
  // Makes what is missing. Errors: kUnavailable.
  static Result<SqliteStore> Open(const std::string& path);

  SqliteStore(SqliteStore&& other) noexcept;
  ~SqliteStore();

  StoreAnswer Answer(const StoreRequest& request);

 private:
  class Database;
  explicit SqliteStore(std::unique_ptr<Database> database);

  StoreAnswer Execute(const StoreRequest& request);
  StoreAnswer Commit(const StoreAnswer& answer);
  StoreAnswer RollBack();

  std::unique_ptr<Database> database_;
  // What a paused write answers if its open transaction commits.
  std::optional<StoreAnswer> paused_;
};

// Answers requests from standard input until it ends, as a program of a user's
// own store does. An exit code.
int RunDrillStore(const std::string& path);

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_SQLITE_STORE_H_
