// TestedStore: what `tenure exec --test-fence` needs from a kind of database.
//
// Thread safety: one thread. Each Session may be used by a thread of its own.
#ifndef TENURE_FENCE_TESTED_STORE_H_
#define TENURE_FENCE_TESTED_STORE_H_

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sidecar/config/load_settings.h"
#include "sidecar/exec/fence/fence_report.h"
#include "sidecar/support/base/error.h"

namespace tenure::fence {

using Rows = std::vector<std::vector<std::string>>;

// Runs a statement on one connection. Errors: kUnavailable if the connection
// was closed, and kConflict if the fence refused the statement.
using Session = std::function<Result<Rows>(const std::string& statement,
                                           std::chrono::seconds limit)>;

class TestedStore {
 public:
  virtual ~TestedStore() = default;

  // As for a job: changes `term` into the variables that its command gets.
  virtual Result<void> Begin(const std::string& name_space,
                             config::Environment* term) = 0;
  // As that command. Errors: kUnauthenticated if the server refuses the login.
  virtual Result<Session> Connect(const config::Environment& term) = 0;
  // Adds the checks that need only one term. Returns statements that change no
  // row, and that succeed only in the current term.
  virtual Result<std::vector<std::string>> Inspect(
      const config::Environment& term, FenceReport* report) = 0;
};

// Both connect with the variables of this process.
std::unique_ptr<TestedStore> TestedPostgres();
std::unique_ptr<TestedStore> TestedMysql();

}  // namespace tenure::fence

#endif  // TENURE_FENCE_TESTED_STORE_H_
