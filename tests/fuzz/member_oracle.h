// MemberOracle: steps a group member, and checks its outputs against the rules
// that one member must keep whatever it is told (S14 to S19). It sees only the
// member's inputs and outputs.
//
// Thread safety: one thread at a time.
#ifndef TENURE_TESTS_FUZZ_MEMBER_ORACLE_H_
#define TENURE_TESTS_FUZZ_MEMBER_ORACLE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sidecar/core/group/member.h"

namespace tenure::fuzz {

class MemberOracle {
 public:
  explicit MemberOracle(const group::Options& options);

  // Ends the process if the step breaks a rule.
  group::Output Step(const Moment& now, const group::Membership& membership,
                     const group::Input& input);

  const group::Member& member() const { return member_; }
  bool all_calls_answered() const { return calls_.empty(); }

 private:
  struct OpenCall {
    group::Call call;
    group::Time due{0};
  };
  struct SentRequest {
    group::Request request;
    std::int64_t step = 0;
    std::int64_t term = 0;
  };
  // A record whose 201 may grant.
  struct Created {
    group::Object record;
    std::int64_t step = 0;
    std::int64_t term = 0;
    std::string grant;  // empty until a reply has given it to a caller
    std::string worker;
    group::Time answered{0};
    bool reported_lost = false;
  };
  struct Sighting {
    group::Object object;
    std::int64_t step = 0;
    group::Time at{0};
  };
  // S18: evidence that a member is dead.
  struct Proof {
    std::string lease;
    std::int64_t sent_in = 0;  // a step
    std::optional<group::Time> absent_since;
  };

  void Note(const group::Call& call);
  void Note(const group::Response& response);
  void NoteList(const SentRequest& sent, const group::Found& page);
  void See(const group::Object& object);

  void Check(const group::Reply& reply);
  void CheckGrant(const group::GrantFacts& facts, const std::string& worker);
  void CheckWorker(const Created& worker) const;
  void Check(const group::Request& request);
  void CheckCreate(const group::Object& record);
  void CheckUpdate(const group::Object& record) const;
  void CheckLeaseDeletion(const group::Object& lease) const;
  void CheckRecordDeletion(const group::Object& record) const;

  bool MayDelete(const Sighting& seen) const;
  bool ReliedOn(const Created& created) const;
  Duration Wait(std::int32_t seconds) const;

  const group::Options options_;
  const group::Names names_;
  group::Member member_;

  std::optional<Instant> last_;
  group::Time now_{0};
  std::int64_t step_ = 0;
  CertaintyAnswer certainty_;
  std::int64_t term_ = 0;
  bool draining_ = false;

  std::map<std::uint64_t, OpenCall> calls_;
  std::map<std::uint64_t, SentRequest> in_flight_;
  std::set<std::string> marks_;
  std::map<std::string, Created> created_;  // by mark
  std::set<std::string> unlocked_;          // grants
  std::set<std::string> gone_;              // workers whose caller has left
  std::multimap<std::string, Sighting> sightings_;  // by uid
  std::set<std::string> deleted_;                   // uids
  std::set<std::string> own_uids_;  // also of records that were changed
  std::vector<Proof> proofs_;
  std::int64_t list_began_ = 0;  // a step
  std::int64_t complete_list_began_ = 0;
  std::map<std::string, group::Object> listed_;
};

}  // namespace tenure::fuzz

#endif  // TENURE_TESTS_FUZZ_MEMBER_ORACLE_H_
