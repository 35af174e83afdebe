// CoreOracle: one LeaseAuthority, and what must hold of it whatever a server, a
// clock or a person does. Numbers as in docs/development/protocol.md.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_FUZZ_CORE_ORACLE_H_
#define TENURE_TESTS_FUZZ_CORE_ORACLE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/core/authority/lease_authority.h"

namespace tenure::fuzz {

class CoreOracle {
 public:
  explicit CoreOracle(const AuthorityOptions& options);

  // Gives the core one input, and ticks at once where it asks for it.
  void Give(const Moment& now, const Input& input);

  const std::optional<Request>& in_flight() const { return in_flight_; }
  const std::vector<Request>& sent() const { return sent_; }
  Duration NextDeadline(const Moment& now) const {
    return core_.NextDeadline(now);
  }
  std::int64_t generation() const;  // of the term; 0: none

 private:
  struct Shown {
    LeaseRecord record;
    Instant when;
  };

  void Step(const Moment& now, const Input& input);
  void Hear(const Moment& now, const Input& input);
  void CheckReply(const Moment& now, const Input& input,
                  const AuthoritySnapshot& before, const Output& output);
  void CheckRequest(const Moment& now, const Request& request);
  void CheckNote(const Request& request);
  void CheckRelease(const Moment& now, const LeaseWrite& write);
  // S9: whether this release form may be believed.
  bool Believable(const LeaseRecord& record) const;
  void CheckAcquire(const Moment& now, const LeaseWrite& write,
                    const LeaseRecord& base);
  void CheckTerm(const Moment& now, bool answered,
                 const AuthoritySnapshot& before);
  const LeaseRecord* BaseOf(const LeaseWrite& write) const;
  bool Acknowledged(const Request& request) const;

  const AuthorityOptions options_;
  LeaseAuthority core_;
  std::uint64_t entropy_ = 0;
  std::optional<Request> in_flight_;
  std::vector<Request> sent_;    // writes
  std::vector<Moment> sent_at_;  // of each
  std::vector<Shown> shown_;     // records, in order
  std::set<std::string> marks_;
  std::int64_t ended_ = 0;     // highest generation of a term that ended
  std::int64_t released_ = 0;  // highest generation released
  std::int64_t floor_ = 0;
  std::int32_t work_ = 0;
  std::map<std::int64_t, std::set<std::string>> clients_;  // by generation
  // S10: the last claim, and until when an application may rely on it.
  std::optional<TermSnapshot> claim_;
  std::optional<Instant> asked_;  // and was told "held"
  Duration told_{0};              // how long that is good for, from then on
  std::optional<Instant> draining_since_;
  std::int64_t stopped_ = 0;  // given up by whoever worked under it
  bool contends_ = true;
};

}  // namespace tenure::fuzz

#endif  // TENURE_TESTS_FUZZ_CORE_ORACLE_H_
