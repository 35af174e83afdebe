// Limits the connections of a process, because a sidecar drops those beyond its
// limit and refuses watches beyond 32.
//
// Thread safety: everything here may be shared by threads.
// Invariants: one request is open at a time. A call never gets the answer to a
// request that was open before it, which may predate a loss that the caller
// knows of.
#ifndef TENURE_SHARED_QUERY_H_
#define TENURE_SHARED_QUERY_H_

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "http_exchange.h"
#include "tenure/tenure.h"

namespace tenure {

class SharedQuery {
 public:
  // The same object for equal keys, as long as somebody has it. A forked child
  // gets new objects.
  static std::shared_ptr<SharedQuery> For(const std::string& key);

  // Calls `request`, or shares the result with a thread that does. nullopt once
  // `limit` has passed.
  std::optional<Claim> Ask(const std::function<Claim()>& request,
                           BootTime limit);

  // Whether the caller may open one of `most` lasting connections. If so, it
  // must return the permit.
  bool TakePermit(int most);
  void ReturnPermit();
  int PermitsTaken();

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool open_ = false;
  std::uint64_t started_ = 0;   // requests so far
  std::uint64_t answered_ = 0;  // the number of the request that gave claim_
  Claim claim_;
  int permits_ = 0;
};

}  // namespace tenure

#endif  // TENURE_SHARED_QUERY_H_
