// The Leases of a group, and the parameters of the grant routes.
#include <string_view>

#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/options.h"
#include "sidecar/core/group/runs/run_eviction.h"
#include "sidecar/daemon/server/grant_parameters.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {
namespace {

void CheckGroupObject(const group::Object& read) {
  Expect(read.key.size() <= group::kMaxKeyBytes && read.seconds >= 0,
         "a record is within its limits");
  if (!read.unreadable.empty()) return ExpectOneLine(read.unreadable);
  Expect(!read.uid.empty() && read.version != 0,
         "a readable record can be deleted with preconditions");
  const group::Object again =
      kube::DecodeGroupObject(kube::EncodeRecord("ns", "g", read));
  Expect(again.name == read.name &&
             again.runs.rows.size() == read.runs.rows.size() &&
             again.runs.earlier == read.runs.earlier &&
             again.runs.lost.size() == read.runs.lost.size(),
         "runs survive encoding", read.name);
  group::RunRecords trimmed = read.runs;
  group::AddRun({"key", "id", {}, "holder", 0}, &trimmed.rows);
  group::Evict(&trimmed);
  Expect(group::FindSuccess(trimmed, "key", "id") &&
             group::AreDigests(trimmed.earlier) &&
             trimmed.earlier.size() <= group::kMaxDigests * group::kDigestSize,
         "any Lease of runs has room for another", read.name);
  if (read.holder.empty()) return;  // a Lease of runs has nothing else
  Expect(again.holder == read.holder && again.mark == read.mark &&
             again.key == read.key && again.seconds == read.seconds,
         "a record survives encoding", read.name);
}

}  // namespace

void GroupCodec(std::string_view bytes) {
  CheckGroupObject(kube::DecodeGroupObject(bytes));
  const Result<group::Found> page = kube::DecodeGroupList(bytes);
  if (!page) return;
  Expect(page->version != 0, "a watch can follow a list");
  for (const group::Object& object : page->objects) CheckGroupObject(object);
}

void GrantQuery(std::string_view bytes) {
  server::GrantParameters read;
  const auto accepts = [&](server::GrantReader* reader) {
    read = {};
    const Result<void> done = reader(bytes, &read);
    Expect(done || !done.error().message.empty(), "an error says something");
    return done.has_value();
  };
  const auto within = [](Duration time, Duration most) {
    return time >= Duration{0} && time <= most;
  };
  Expect(!accepts(server::ReadRequiredKey) ||
             (!read.key.empty() && read.key.size() <= group::kMaxKeyBytes),
         "a lock has a key within the limit", bytes);
  Expect(!accepts(server::ReadRequiredShards) ||
             (read.shards > 0 && read.shards <= group::kMaxShards),
         "a worker has a count within the limit", bytes);
  Expect(!accepts(server::ReadRequiredGrant) || !read.grant.empty(),
         "a query names its grant", bytes);
  Expect(!accepts(server::ReadRequiredRun) || !read.run.empty(),
         "a run has an id", bytes);
  Expect(!accepts(server::ReadRequiredCode) || read.code.has_value(),
         "a result has a code", bytes);
  Expect(!accepts(server::ReadAcquireWait) || read.wait >= Duration{0},
         "a wait is not negative", bytes);
  Expect(!accepts(server::ReadQueryWait) ||
             within(read.wait, server::kLongestGrantQuery),
         "a query is short", bytes);
  Expect(!accepts(server::ReadHoldAtLeast) ||
             within(read.hold.at_least, group::kMaxHold),
         "holdAtLeast is within its limit", bytes);
  Expect(!accepts(server::ReadHoldAtMost) ||
             within(read.hold.at_most, group::kMaxHold),
         "holdAtMost is within its limit", bytes);
}

}  // namespace tenure::fuzz
