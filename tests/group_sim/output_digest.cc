#include "tests/group_sim/output_digest.h"

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string_view>
#include <type_traits>
#include <vector>

namespace tenure::group_sim {
namespace {

class Hasher {
 public:
  explicit Hasher(std::uint64_t* value) : value_(value) {}
  template <typename... Parts>
  void Add(const Parts&... parts) {
    (One(parts), ...);
  }

 private:
  template <typename T>
    requires std::is_integral_v<T> || std::is_enum_v<T>
  void One(T number) {
    *value_ = (*value_ + static_cast<std::uint64_t>(number) + 1) *
              0x9E3779B97F4A7C15ULL;
    *value_ ^= *value_ >> 32U;
  }
  template <typename T>
  void One(const std::optional<T>& part) {
    One(part.has_value());
    if (part) One(*part);
  }
  template <typename T>
  void One(const std::vector<T>& parts) {
    One(parts.size());
    for (const T& part : parts) One(part);
  }
  void One(std::string_view text) {
    std::uint64_t sum = text.size();
    for (const char c : text) sum = sum * 257 + static_cast<unsigned char>(c);
    One(sum);
  }
  void One(Duration length) { One(length.count()); }
  void One(WallTime time) { One(time.since_epoch.count()); }
  void One(const Instant& at) { One(LongestElapsed(Instant{}, at)); }
  void One(const group::KeyRun& x) {
    Add(x.key, x.id, x.ended, x.holder, x.code);
  }
  void One(const group::JobResult& x) {
    Add(x.outcome, x.scheduled, x.manual, x.attempt, x.holder, x.started,
        x.ended, x.code, x.error, x.first_missed, x.missed);
  }
  void One(const group::Firing& x) {
    Add(x.scheduled, x.manual, x.until, x.attempts, x.failures, x.holder,
        x.started, x.retry_at, x.fails_at);
  }
  void One(const group::JobSuccess& x) { Add(x.scheduled, x.ended, x.holder); }
  void One(const group::JobRecord& x) {
    Add(x.key, x.schedule, x.zone, x.since, x.stored_by, x.overdue_after,
        x.mark, x.next, x.owed, x.paused, x.requested, x.current, x.unfinished,
        x.last_success, x.results, x.unattended_after, x.start_error);
  }
  void One(const group::Object& x) {
    Add(x.name, x.uid, x.version, x.holder, x.mark, x.key, x.seconds, x.shards,
        x.acquired, x.renewed, x.keep_until, x.ended, x.failing,
        x.generation_offset, x.max_shards, x.stalled, x.watched, x.labelled,
        x.runs.rows, x.runs.earlier, x.runs.lost, x.results, x.document);
    if (x.job) One(*x.job);
  }
  void One(const group::Request& x) { Add(x.id, x.verb, x.object, x.page); }
  void One(const group::GrantFacts& x) {
    Add(x.grant, x.generation, x.holder, x.key, x.shard, x.shards, x.draining,
        x.firing.scheduled, x.firing.last_success, x.firing.attempt);
  }
  void One(const group::Blocker& x) {
    Add(x.holder, x.silent, x.kept_until, x.lapse, x.own_caller, x.doubt,
        x.proof, x.provisional, x.watched);
  }
  void One(const group::ListedRecord& x) {
    Add(x.kind, x.key, x.holder, x.generation, x.since);
  }
  void One(const TermSnapshot& x) {
    Add(x.generation, x.sent.instant, x.renew_by, x.valid_for, x.clock_doubt);
  }
  void One(const group::Reply& x) {
    Add(x.call, x.outcome, x.error, x.blocker, x.recording, x.ended_ago,
        x.facts, x.grounds.term, x.validity.from, x.validity.after, x.shards,
        x.records);
  }
  void One(const group::Notice& x) {
    Add(x.warning, x.message, x.name, x.detail, x.field);
  }
  void One(const group::Stats& x) {
    Add(x.in_term, x.view_fresh, x.members, x.records, x.locks_held,
        x.locks_waiting, x.shards_held, x.shards_free, x.shards_failing,
        x.shards_stalled, x.workers, x.offset_disagrees, x.longest_wait,
        x.awaited_run_leases, x.granted, x.lost, x.busy, x.expired_members,
        x.request_failures, x.shard_failures, x.generations_refused,
        x.runs_repeated, x.recent_runs_evicted, x.attempts_succeeded,
        x.attempts_failed, x.attempts_interrupted, x.firings_missed);
  }

  std::uint64_t* const value_;
};

}  // namespace

OutputDigest::~OutputDigest() {
  if (const char* const path = std::getenv("TENURE_GROUP_DIGESTS")) {
    std::ofstream(path, std::ios::app) << value_ << "\n";
  }
}

void OutputDigest::AddStep(const group::Member& member,
                           const group::Output& output) {
  Hasher(&value_).Add(output.requests, output.replies, output.notices,
                      output.stop_watch, output.watch_from,
                      member.NextDeadline(), member.stats(),
                      member.highest_version(), member.Drained());
}

}  // namespace tenure::group_sim
