#include "tests/exhaustive/kernel_digest.h"

#include <algorithm>

#include "sidecar/core/authority/kernel/silence.h"
#include "sidecar/core/authority/kernel/timing.h"
#include "sidecar/support/base/check.h"

namespace tenure {
namespace {

using exhaustive::StateHash;

// These are the settings of SmallWorld.
constexpr std::int32_t kOwnSeconds = 2;
constexpr std::int32_t kOwnDriftPpm = 200'000;

// Beyond `relevant`, a greater age changes nothing.
void AddElapsed(const Moment& from, const Moment& now, Duration relevant,
                StateHash* hash) {
  const Duration age = LongestElapsed(from.instant, now.instant);
  hash->Add(std::min(age, relevant));
  if (age < relevant) hash->Add(WallAhead(from, now));
}

void AddSent(const SentRequest& request, const Moment& now, Duration relevant,
             StateHash* hash) {
  const auto& [id, kind, sent, nonce, uid, based_on, generation, after_doubt] =
      request;
  hash->Add(static_cast<std::int64_t>(kind));
  if (kind == RequestKind::kAcquire || kind == RequestKind::kRenew) {
    // A renewal counts only within its term, which is older still.
    AddElapsed(sent, now, relevant, hash);
    hash->Add(after_doubt);
  }
  hash->AddName(nonce);
  hash->AddName(uid);
  hash->AddDecimal(based_on);
  hash->AddNumber(generation);
}

// How long a new pod waits for `record`. A longer note is worth no more.
Duration WaitOfNewPod(const LeaseRecord& record) {
  if (ReleasedByTenure(record) || (IsReleased(record) && record.write.empty()))
    return Duration{0};
  return TakeOverWait(
      std::max(kOwnSeconds, record.duration_seconds.value_or(0)), kOwnDriftPpm);
}

}  // namespace

void KernelDigest::AddSilence(const std::string& note,
                              const LeaseRecord& record, StateHash* hash) {
  const std::optional<Silence> silence = ReadSilence(note, kOwnDriftPpm);
  hash->Add(silence.has_value());
  if (!silence) return;
  hash->Add(silence->state == StateHashOf(record)
                ? std::min(silence->length, WaitOfNewPod(record))
                : Duration{-1});
}

// The kernel does not read the policies' annotations. Two writes that differ in
// their times differ in their nonce.
void KernelDigest::AddRecord(const LeaseRecord& record, StateHash* hash) {
  const auto& [uid, version, holder, seconds, acquired, renewed, transitions,
               generation, write, released, wanted, activity, runs, paused,
               hand_over, document, unreadable, attempts, queue, silence,
               revisions] = record;
  hash->AddName(uid);
  hash->AddDecimal(version);
  hash->AddName(holder);
  hash->Add(seconds.value_or(-1));
  hash->Add(generation.has_value());
  if (generation) hash->AddDecimal(*generation);
  hash->AddName(write);
  hash->Add(WrittenByHolder(record));
  hash->Add(ReleasedByTenure(record));
  hash->Add(!paused.empty());
  hash->AddName(document);
  hash->AddName(unreadable);
  AddSilence(silence, record, hash);
}

// The fields that are left out are settings, or serve only the policies.
void KernelDigest::AddObservation(const Observation& seen, const Moment& now,
                                  StateHash* hash) {
  const auto& [own_seconds, drift, absent, contenders, presence, record,
               free_at_once, since, renewed, holder_writes, foreign, newest,
               last_holder, left_mark, under_holder, under_name, highest,
               of_holder, noted, noted_at, first_state] = seen;
  CHECK(own_seconds == kOwnSeconds && drift == kOwnDriftPpm);
  hash->Add(static_cast<std::int64_t>(presence));
  if (presence == Observation::Presence::kPresent) {
    AddRecord(record, hash);
    const Duration wait = free_at_once
                              ? WaitOfNewPod(record)
                              : TakeOverWait(seen.SecondsGood(), drift);
    hash->Add(std::min(seen.UnchangedFor(now.instant), wait));
    hash->Add(free_at_once + 2 * first_state);
  }
  hash->AddDecimal(newest);
  hash->AddName(last_holder);
  hash->Add(under_holder);
  hash->Add(std::max(under_name, own_seconds));
  hash->AddNumber(highest);
}

void KernelDigest::Add(const LeaseKernel& kernel, const Moment& now,
                       StateHash* hash) {
  // Every query here states its origin, and all work is registered by hand.
  const auto& [options, valid_for, wait, kernel_now, role, term, observation,
               must_read, in_flight, last_id, own_writes, highest, floor, work,
               promises, asked_outside_work, expired] = kernel;
  const auto& [uid, generation, sent, doubt, clients, stopped] = term;
  CHECK(last_id < kMaxUnsettled);  // No write has been forgotten.
  hash->AddName(options.identity);
  hash->Add(static_cast<std::int64_t>(role));
  hash->AddName(uid);
  hash->AddNumber(generation);
  AddElapsed(sent, now, role == Role::kReleasing ? wait : valid_for, hash);
  hash->Add(doubt + 2 * stopped + 4 * must_read + 8 * clients.empty() +
            16 * in_flight.has_value() + 32 * (expired && work.running() > 0));
  AddObservation(observation, now, hash);
  if (in_flight) AddSent(*in_flight, now, valid_for, hash);
  hash->Add(std::ssize(own_writes.unsettled()));
  for (const SentRequest& write : own_writes.unsettled())
    AddSent(write, now, valid_for, hash);
  hash->AddNumber(highest);
  hash->AddNumber(floor);
  hash->Add(work.running());
  hash->Add(promises.EndsIn(now.instant));
}

void KernelDigest::AddOwnNonces(const LeaseKernel& kernel, StateHash* hash) {
  for (const std::string_view name : hash->names())
    hash->Add(kernel.own_writes().Has(name));
}

}  // namespace tenure
