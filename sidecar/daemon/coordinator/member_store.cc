#include "sidecar/daemon/coordinator/member_store.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>

#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

// More than the core sends in one term without a response.
constexpr std::size_t kNoncesKept = 128;

}  // namespace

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
  if (write) {
    if (nonces_.size() == kNoncesKept) nonces_.erase(nonces_.begin() + 1);
    nonces_.push_back(request.write.write);
  }
  const std::uint64_t highest = std::max<std::uint64_t>(version_, highest_);
  store_->Start(request, [this, write, highest,
                          done = std::move(done)](RequestDone answer) {
    if (answer.result && write) OnWritten(answer.result->record, highest);
    if (answer.result && !write) OnRead(answer.result->record);
    done(std::move(answer));
  });
}

void MemberStore::OnWritten(const LeaseRecord& lease, std::uint64_t highest) {
  const std::uint64_t version =
      ReadNumber<std::uint64_t>(lease.resource_version).value_or(0);
  if (version != 0 && version <= highest) ++rollbacks_;  // S21
  nonces_ = {lease.write};
  const std::uint64_t before = version_.exchange(version);
  if (before > kLargestExactVersion && version > before &&
      version - before < kVersionsPerGeneration) {
    too_dense_ = true;  // S16
  }
}

// S21. Its version cannot tell: a delayed write may land after the rollback.
void MemberStore::OnRead(const LeaseRecord& lease) {
  const bool ours =
      version_ != 0 && lease.write.starts_with(board_->Read(0)->identity + ":");
  if (ours && std::ranges::count(nonces_, lease.write) == 0) ++rollbacks_;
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
