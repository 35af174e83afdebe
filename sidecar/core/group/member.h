// Member: one sidecar's part in a group of locks and shards, as a pure state
// machine (docs/development/protocol.md, S14 to S22). A LeaseAuthority renews
// the member's own Lease, and each step is told how that stands.
//
// Read ownership/ownership.h first: it has the safety rules. grants/ follows
// each caller, and records.h chooses the requests. locks/, runs/, jobs/ and
// shards/ add the policies of each kind.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_MEMBER_H_
#define TENURE_GROUP_MEMBER_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "sidecar/core/authority/input.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/calls.h"
#include "sidecar/core/group/context.h"
#include "sidecar/core/group/options.h"

namespace tenure::group {

// Tick: time has passed, or the membership has changed. Drain: SIGTERM.
using Input = std::variant<Tick, Call, Response, Event, Drain>;

class Member {
 public:
  explicit Member(Options options);
  ~Member();

  Output Step(const Moment& now, const Membership& membership,
              const Input& input);
  // How long after the last step a Tick is due; Duration::max(): never.
  Duration NextDeadline() const;

  // After Drain: no grant is left, no record that has to be deleted, and no
  // dead member that it is about to remove. Its Lease may then be deleted.
  bool Drained() const;
  const Stats& stats() const;
  // A later write with a lower resource version shows a rollback.
  std::uint64_t highest_version() const;
  // Why the group has never been listed; empty once it has.
  std::string NotListed() const;

 private:
  class State;
  const std::unique_ptr<State> state_;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_MEMBER_H_
