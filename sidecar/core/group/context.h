// Context: what the parts of a member share during a step.
//
// Thread safety: one thread at a time.
#ifndef TENURE_GROUP_CONTEXT_H_
#define TENURE_GROUP_CONTEXT_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/authority/authority_snapshot.h"
#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/core/group/agenda.h"
#include "sidecar/core/group/api.h"
#include "sidecar/core/group/calls.h"
#include "sidecar/core/group/names.h"
#include "sidecar/core/group/options.h"
#include "sidecar/core/group/outbox.h"
#include "sidecar/support/base/prng.h"

namespace tenure::group {

// What the driver has to do after a step.
struct Output {
  std::vector<Request> requests;
  std::vector<Reply> replies;
  std::vector<Notice> notices;
  bool stop_watch = false;
  std::optional<std::uint64_t> watch_from;  // replaces the watch
};

struct Context {
  explicit Context(Options given)
      : options(std::move(given)),
        names(options.group, options.hash),
        random(options.entropy[0]),
        outbox(options.lock_rate) {}

  void Wake(Topic topic, const std::string& key = "") {
    agenda.Add({topic, key}, now);
  }
  // Adds a reply that gives no time. Ownership::Promise makes those that do.
  Reply& Respond(std::uint64_t call, Reply::Outcome outcome,
                 std::string error = "") {
    Reply& reply = out.replies.emplace_back();
    reply.call = call;
    reply.outcome = outcome;
    reply.error = std::move(error);
    return reply;
  }
  void Warn(const char* message, std::string name, std::string detail) {
    out.notices.push_back({true, message, std::move(name), std::move(detail)});
  }
  const Membership& membership() const { return membership_; }
  // Of the member's Lease.
  const CertaintyAnswer& certainty() const { return certainty_; }
  // That Lease's generation, also while uncertain; 0: none.
  std::int64_t term() const { return term_; }
  std::int64_t rollbacks() const { return rollbacks_; }
  bool MemberIsHeld() const { return certainty_.certainty == Certainty::kHeld; }
  Duration Jitter(Duration most) {
    return Duration(static_cast<Duration::rep>(
        random.Below(static_cast<std::uint64_t>(most.count()))));
  }
  // W: after this long, no response given under a term of `seconds` is valid.
  Duration TakeOver(std::int32_t seconds) const {
    return TakeOverWait(seconds, options.drift_ppm);
  }
  // S16. 0: above the highest generation.
  std::int64_t GenerationOf(std::uint64_t version) const {
    const std::int64_t base =
        GenerationOfVersion(std::to_string(version)).value_or(0);
    const std::int64_t sum = base + options.generation_offset;
    return base > 0 && sum <= kMaxGeneration ? sum : 0;
  }

  void SawVersion(std::uint64_t version) {
    highest_version = std::max(highest_version, version);
  }

  const Options options;
  const Names names;
  Prng random;
  Agenda agenda;
  Outbox outbox;
  Stats stats;
  Output out;

  Moment moment;
  Time now{0};
  bool draining = false;
  std::uint64_t highest_version = 0;  // shown since the last rollback
  // How many waits have ended with neither a grant nor a known holder.
  std::uint64_t undecided_waits = 0;

 private:
  friend class Ownership;

  Membership membership_;
  CertaintyAnswer certainty_;
  std::int64_t term_ = 0;
  std::int64_t rollbacks_ = 0;
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_CONTEXT_H_
