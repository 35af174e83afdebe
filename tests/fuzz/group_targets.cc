// The Leases of a group, and the parameters of the grant routes.
#include <string_view>

#include "sidecar/group/options.h"
#include "sidecar/kube/group_codec.h"
#include "sidecar/server/grant_parameters.h"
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
  Expect(again.name == read.name && again.runs.size() == read.runs.size(),
         "runs survive encoding", read.name);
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
  using server::Acquires;
  for (const Acquires what : {Acquires::kNothing, Acquires::kTerm,
                              Acquires::kLock, Acquires::kWorker}) {
    const auto read = server::ReadGrantParameters(bytes, what);
    if (!read) {
      Expect(!read.error().message.empty(), "an error says something");
      continue;
    }
    Expect(
        read->key.size() <= group::kMaxKeyBytes &&
            read->shards <= group::kMaxShards && read->wait >= Duration{0} &&
            std::min(read->hold.at_least, read->hold.at_most) >= Duration{0} &&
            std::max(read->hold.at_least, read->hold.at_most) <=
                group::kMaxHold,
        "accepted parameters are within their limits", bytes);
    Expect(what != Acquires::kLock || !read->key.empty(), "a lock has a key");
    Expect(what != Acquires::kWorker || read->shards > 0,
           "a worker has a count");
    Expect(
        what != Acquires::kNothing ||
            (!read->grant.empty() && read->wait <= server::kLongestGrantQuery),
        "a query names its grant, and is short", bytes);
  }
}

}  // namespace tenure::fuzz
