// Checker: knows what every caller may rely on, and compares that with what the
// API server has. It also counts, for the figures.
//
// Thread safety: one thread.
#ifndef TENURE_TESTS_GROUP_SIM_CHECKER_H_
#define TENURE_TESTS_GROUP_SIM_CHECKER_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/core/group/calls.h"
#include "tests/group_sim/server.h"
#include "tests/sim/conditions.h"
#include "tests/sim/node_clock.h"

namespace tenure::group_sim {

// The names in every world. The hash is the text itself, to keep them legible.
const group::Names& GroupNames();
std::string PlainHash(std::string_view text);

// What one reply allows an application.
struct Reliance {
  group::GrantFacts facts;
  CertaintyGrounds grounds;
  sim::NodeClock* clock = nullptr;
  const Thread* application = nullptr;
  group::HoldLimits hold;
  std::string run;
  std::string member;
};

class Checker {
 public:
  Checker(const sim::EventQueue* queue, const Server* server)
      : queue_(queue), server_(server) {}

  // `checker` is one word; a violation begins with it.
  void Fail(const std::string& checker, const std::string& what);
  void Count(const std::string& what) { ++counts_[what]; }
  void Count(sim::Condition condition) {
    Count(sim::kConditionNames.at(static_cast<std::size_t>(condition)));
  }

  // `duration`: its lease duration, with the allowance for drift.
  void OnJoined(const std::string& member, Duration duration) {
    members_[member].duration = duration;
  }
  void OnReply(const Reliance& reliance);
  // The application has stopped the work of this grant, for good.
  void OnStopped(const std::string& grant);
  // O2: what a caller is told is true.
  void OnOutcome(const group::Call& call, const group::Reply& reply);
  // Called before the server is restored. Each member's replies are then
  // excused for its own lease duration, and runs may be repeated.
  void OnRestore(const Server::Backup& backup);
  bool WasErased(const std::string& mark) const {
    return erased_.contains(mark);
  }
  void OnHoldEnded(const std::string& grant);
  void OnDeleteSent(const group::Object& object, WallTime wall);
  // S20: the owner's clock judges a mark, which then bounds the hold for all.
  void OnUpdateSent(const group::Object& object, WallTime wall);
  void OnChange(const group::Event& event);

  // Whether a result of that run has ever had a row.
  bool WasStored(const std::string& key, const std::string& id) const {
    return stored_.contains({key, id});
  }
  // The shards on which each application relies now.
  std::map<const Thread*, int> Shares() const;
  std::int64_t count(const std::string& what) const;
  const std::map<std::string, std::int64_t>& counts() const { return counts_; }
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  bool IsExcused(const Reliance& reliance);
  bool Relies(const Reliance& reliance) const;
  void OnRunsWritten(const group::Object& lease);
  void OnGranted(const std::string& name, const Reliance& reliance,
                 const group::Object& record);

  struct Member {
    Duration duration{0};
    TrueTime excused_until{0};
  };

  // A grant whose record a restore has erased.
  struct Erased {
    std::optional<Instant> renewed;  // as its last reply showed
    int renewals = 0;
    TrueTime excused_until = TrueTime::max();
  };

  struct Hold {
    std::string grant;
    WallTime at_least;
    WallTime at_most;
    WallTime End() const { return std::max(at_least, at_most); }
  };

  const sim::EventQueue* const queue_;
  const Server* const server_;
  std::map<std::string, Reliance> latest_;  // by the record's name
  std::map<std::string, Hold> kept_;        // by the uid of a granted record
  std::set<std::string> stopped_;
  // By the key and the id: the version at which a success was first stored.
  std::map<std::pair<std::string, std::string>, std::uint64_t> done_;
  // The same runs, and those that a restore has erased.
  std::set<std::pair<std::string, std::string>> ever_done_;
  // Those that left their Lease while months-old runs stayed.
  std::set<std::pair<std::string, std::string>> evicted_;
  std::set<std::pair<std::string, std::string>> stored_;
  // The marks of grants whose lock went to another caller while they worked.
  std::set<std::string> overtaken_;
  // By the member and the record's name.
  std::map<std::pair<std::string, std::string>, std::int64_t> generations_;
  std::map<std::string, Member> members_;
  std::map<std::string, Erased> erased_;  // by the mark of the record
  std::map<std::string, std::int64_t> counts_;
  std::vector<std::string> violations_;
};

}  // namespace tenure::group_sim

#endif  // TENURE_TESTS_GROUP_SIM_CHECKER_H_
