// StoreClient: one connection to the protected store, through a program that
// speaks the store protocol.
//
// Thread safety: one thread at a time; waits for answers.
// Invariants: an answer is never taken for that of another request: after
// silence the program is killed, and started anew.
#ifndef TENURE_LAB_DRILL_STORE_CLIENT_H_
#define TENURE_LAB_DRILL_STORE_CLIENT_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "lab/drill/line_stream.h"
#include "lab/drill/store_message.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::drill {

// The program's path and arguments. tenure-store-<scheme> takes the URL.
using StoreCommand = std::vector<std::string>;

// Looks for tenure-store-<scheme> in `folders`, then in `path` (PATH). Errors:
// kInvalidArgument.
Result<StoreCommand> FindStore(const std::string& url,
                               const std::vector<std::string>& folders,
                               const std::string& path);

class StoreClient {
 public:
  // REQUIRES: SIGPIPE is ignored, for a program may end before it is asked.
  explicit StoreClient(StoreCommand command) : command_(std::move(command)) {}
  ~StoreClient() { Close(); }
  StoreClient(const StoreClient&) = delete;
  StoreClient& operator=(const StoreClient&) = delete;

  // Starts the program if needed. Returns kUnknown if the answer is missing or
  // malformed.
  StoreAnswer Ask(const StoreRequest& request, Duration limit);

 private:
  Result<void> Start();
  void Close();

  StoreCommand command_;
  LineStream stream_;
  pid_t pid_ = 0;  // of the program
};

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_STORE_CLIENT_H_
