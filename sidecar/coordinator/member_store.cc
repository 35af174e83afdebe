#include "sidecar/coordinator/member_store.h"

#include <algorithm>
#include <string>
#include <string_view>

#include "sidecar/authority/generation.h"
#include "sidecar/base/text.h"

namespace tenure {

AuthorityOptions MemberOptions(const AuthorityOptions& leases) {
  AuthorityOptions options;
  options.identity = leases.identity;
  options.times = leases.times;
  options.jitter_seed = leases.jitter_seed;
  options.absent_lease = AbsentLease::kTake;  // S14: nobody else has its name
  return options;
}

void MemberStore::Start(const Request& request, Done done) {
  const bool write = request.kind != RequestKind::kRead;
  const std::uint64_t lowest =
      write ? std::max<std::uint64_t>(version_, highest_) + 1 : version_.load();
  store_->Start(request, [this, write, lowest,
                          done = std::move(done)](RequestDone answer) {
    if (answer.result) Note(answer.result->record, write, lowest);
    done(std::move(answer));
  });
}

void MemberStore::Note(const LeaseRecord& lease, bool written,
                       std::uint64_t lowest) {
  const std::uint64_t version =
      ReadNumber<std::uint64_t>(lease.resource_version).value_or(0);
  if (version != 0 && version < lowest) ++rollbacks_;  // S21
  if (!written) return;
  const std::uint64_t before = version_.exchange(version);
  if (before > kLargestExactVersion && version > before &&
      version - before < kVersionsPerGeneration) {
    too_dense_ = true;  // S16
  }
}

group::Membership MemberStore::Read() const {
  const auto snapshot = board_->Read(0);
  group::Membership membership;
  membership.grounds = *snapshot;
  membership.version = version_;
  membership.versions_too_dense = too_dense_;
  membership.rollbacks = rollbacks_;
  if (snapshot->term) return membership;
  membership.problem =
      snapshot->refusal.empty() ? snapshot->server_error : snapshot->refusal;
  const std::string_view reason = snapshot->refusal_reason;
  membership.refused = reason == ErrorCodeName(ErrorCode::kForbidden) ||
                       reason == ErrorCodeName(ErrorCode::kRefused) ||
                       reason == ErrorCodeName(ErrorCode::kNotFound);
  return membership;
}

}  // namespace tenure
