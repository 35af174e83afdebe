// RunWatch: reports whether the caller on one connection waits for a run,
// starts it or leaves without it.
//
// Thread safety: the server's thread only.
#ifndef TENURE_SERVER_RUN_WATCH_H_
#define TENURE_SERVER_RUN_WATCH_H_

#include <memory>
#include <string>
#include <string_view>

#include "sidecar/core/status/run_event.h"
#include "sidecar/daemon/server/options.h"

namespace tenure::server {

class RunWatch {
 public:
  explicit RunWatch(const LocalServerOptions* options) : options_(options) {}

  // `event` has all but its kind.
  void Waits(status::RunEvent event);
  // An exec that waits for the run `id` has got this status document.
  void ExecWaits(const std::string& caller, const std::string& id,
                 std::string_view document);

  // These two do nothing unless the caller waits.
  void Started();
  void Left(const std::string& cause = "");

  void Ended(const std::string& caller);

 private:
  void Tell(status::RunEvent::Kind kind, status::RunEvent event) const;

  const LocalServerOptions* const options_;
  std::unique_ptr<status::RunEvent> waiting_;  // most connections have none
};

}  // namespace tenure::server

#endif  // TENURE_SERVER_RUN_WATCH_H_
