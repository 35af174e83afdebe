// Tickets: the order of the pods that wait for a lock. A waiting pod creates a
// ticket, and leaves a free lock to older tickets for a moment. That only
// decides which pod tries first.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_LOCKS_TICKETS_H_
#define TENURE_GROUP_LOCKS_TICKETS_H_

#include <map>
#include <string>

#include "sidecar/core/group/grants/grants.h"

namespace tenure::group {

// No caller knows of a ticket, so it gets no promise and can end at any time.
class TicketGrant final : public Grant {
 public:
  // `key` tells operators what it waits for.
  TicketGrant(Grants* grants, const std::string& lock, const std::string& key);

  void Confirm() override;
  void Lose(const char* /*why*/) override { End(); }
  void Query(const Call& call) override;
  void Unlock(const Call& call) override;
  void Advance() override {}
};

class Tickets {
 public:
  explicit Tickets(Grants* grants) : grants_(grants) {}

  // Keeps a ticket for as long as a caller waits for another pod.
  void Update(const std::string& lock);
  void End(const std::string& lock);
  // Until when the free lock is left to other pods.
  Time TurnOfOthers(const std::string& lock) const;

 private:
  Grant* Own(const std::string& lock) const;

  Grants* const grants_;
  std::map<std::string, std::string> ids_;  // of our tickets, by lock
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_LOCKS_TICKETS_H_
