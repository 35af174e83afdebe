#include "tests/sim/output_digest.h"

namespace tenure::sim {

void OutputDigest::One(std::string_view text) {
  One(text.size());
  while (!text.empty()) {
    const std::string_view part = text.substr(0, sizeof value_);
    std::uint64_t word = 0;
    for (const char c : part) word = word << 8U | static_cast<unsigned char>(c);
    One(word);
    text.remove_prefix(part.size());
  }
}

void OutputDigest::One(const Request& request) {
  const auto& [id, kind, limit, write] = request;
  const auto& [uid, version, document, holder, duration, acquired, renewed,
               transitions, generation, nonce, released, wanted, queue, silence,
               revisions, activity, note_only, dry_run, runs] = write;
  if (revisions) Add(revisions);
  Add(id, kind, limit, uid, version, document, holder, duration, acquired,
      renewed, transitions, generation, nonce, released, wanted, queue, silence,
      activity, note_only, dry_run, runs);
}

void OutputDigest::One(const Transition& transition) {
  const auto& [kind, reason, message, holder, generation] = transition;
  Add(kind, reason, message, holder, generation);
}

void OutputDigest::One(const ControlReply& reply) {
  const auto& [error, generation] = reply;
  Add(error, generation);
}

void OutputDigest::One(const TermSnapshot& term) {
  const auto& [generation, sent, renew_by, valid_for, clock_doubt] = term;
  Add(generation, sent.instant, sent.wall, renew_by, valid_for, clock_doubt);
}

void OutputDigest::One(const AuthoritySnapshot& snapshot) {
  const AuthoritySnapshot& s = snapshot;
  Add(s.term, s.settled, s.server_seen, s.silence_limit, s.identity, s.draining,
      s.finished, s.work_running, s.clients_must_stop, s.runs_under_way,
      s.holder, s.holder_generation, s.holder_alive_at, s.saw_holder_write,
      s.holder_since, s.paused, s.runs, s.attempts, s.refusal, s.refusal_reason,
      s.can_take_part, s.in_need, s.wanted_by, s.holder_activity, s.warnings,
      s.server_error, s.renewal_error, s.take_over_wait,
      s.lease_duration_seconds, s.renew_deadline, s.renew_interval, s.try_limit,
      s.round_trip_last, s.round_trip_p99, s.margin, s.renewals,
      s.highest_generation, s.last_renewal);
}

}  // namespace tenure::sim
