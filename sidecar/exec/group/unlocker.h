// Unlocker: tells the sidecar that the work of grants has stopped, several at a
// time. A grant whose unlock does not arrive lapses by itself.
//
// Thread safety: one thread at a time.
#ifndef TENURE_EXEC_GROUP_UNLOCKER_H_
#define TENURE_EXEC_GROUP_UNLOCKER_H_

#include <deque>
#include <list>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/exec/group/grant_link.h"
#include "sidecar/support/base/instant.h"

namespace tenure::exec {

class Unlocker {
 public:
  explicit Unlocker(std::string control_socket)
      : control_socket_(std::move(control_socket)) {}

  // `code`: see GrantLink::Unlock.
  void Add(const std::string& grant, int code = 0) {
    queue_.emplace_back(grant, code);
  }
  bool idle() const { return queue_.empty() && requests_.empty(); }

  void Send(const Instant& now);
  std::vector<int> fds() const;
  Duration NextDeadline(const Instant& now) const;
  // Returns why an unlock has failed for good; "" if none has.
  std::string Receive(const Instant& now);
  // Drops all requests and closes their connections.
  void Cancel();

 private:
  struct Request {
    explicit Request(const std::string& socket) : link(socket) {}

    std::string grant;
    int code = 0;
    Deadline retry_until;
    Deadline send_at;
    GrantLink link;
  };

  const std::string control_socket_;
  std::deque<std::pair<std::string, int>> queue_;
  std::list<Request> requests_;
};

// Unlocks `grant`, whose work was killed, and waits for the outcome.
void UnlockAndWait(const std::string& control_socket, const std::string& grant);

}  // namespace tenure::exec

#endif  // TENURE_EXEC_GROUP_UNLOCKER_H_
