// Something that one caller holds through the sidecar, such as a term or a
// lock. It is bound to a connection, so the sidecar frees it when this process
// dies.
//
// Thread safety: a Grant may be shared by threads. In a forked child it is
// lost, and sends nothing.
#ifndef TENURE_GRANT_H_
#define TENURE_GRANT_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "demand.h"
#include "grace.h"
#include "http_exchange.h"
#include "shared_query.h"
#include "tenure/tenure.h"
#include "waiter.h"

namespace tenure {

// As good as for ever, and no clock overflows.
inline constexpr std::chrono::hours kYears(24 * 365 * 10);

inline constexpr const char* kOfParent = "it belongs to the parent process";

// Who closes the grant of a term.
enum class Keeping : std::uint8_t {
  kUntilAbandoned,  // the term, or Follow if the program forgets to leave it
  kUntilLeft,       // only the term: the client called the work
  kUntilUnlocked,   // the caller, after it has left or destroyed it
};

// Why a request for a grant failed.
struct Refusal {
  int status = 0;      // 0: no response
  std::string reason;  // the sidecar's word for it, or ""
  std::string why;

  bool Temporary() const { return status == 409 || status == 503; }
};

class Grant {
 public:
  struct Result {
    std::shared_ptr<Grant> grant;  // null if refused
    Claim claim;
    Refusal refusal;
  };

  // Requests a grant until it gets one, `timeout` passes, `retry` is false or
  // the waiter is stopped.
  static Result Acquire(Waiter& waiter, std::chrono::milliseconds timeout,
                        const std::function<bool(const Refusal&)>& retry);
  // The body of the response to a GET, or "". Concurrent calls share it.
  static std::string Inspect(const std::string& address,
                             const std::string& path);

  // Its status is 0 unless the sidecar refused.
  static Refusal RefusalIn(const Claim& claim) {
    return {claim.status_, claim.reason_, claim.why_};
  }
  // The response about a lock, worker or shard.
  static const std::string& DocumentIn(const Claim& claim) {
    return claim.document_;
  }

  // For Acquire. It gives the permit back when it is closed.
  Grant(std::string address, GrantKind kind,
        std::shared_ptr<SharedQuery> permit);
  ~Grant() { Close(); }
  Grant(const Grant&) = delete;
  Grant& operator=(const Grant&) = delete;

  // A shard of this worker. It cannot be followed.
  std::unique_ptr<Grant> ShardGrant(std::string id) const;
  const std::string& address() const { return address_; }
  const std::string& subject() const { return subject_; }  // for log lines
  bool Inherited() const { return owner_.InChild(); }

  // The answer to a request that starts after this call. Concurrent calls share
  // it.
  Claim Query();

  // Keeps the grant alive and reports every answer, until `wake` is set. This
  // goes on after a loss, because the sidecar keeps other callers out while the
  // work shows that it lives. `valid` tells how long the term is still valid,
  // or 0 once it has ended. `stop`, if not null, causes a report.
  void Follow(const std::function<void(const Claim&)>& hear,
              const std::function<BootTime()>& valid, Keeping keeping,
              const Wake& wake, const std::atomic<bool>* stop, Grace& grace);

  // Unlocks with the outcome of a run. Returns why a success is not recorded,
  // or "" if it is. REQUIRES: Follow has returned.
  std::string Unlock(bool succeeded);

  // Unlocks a lock or shard, or drains a worker, and waits for the deletion of
  // its record.
  void Release() const;

  // Tells the sidecar that a shard's work ended by itself.
  void Report(bool succeeded) const;

  // Unlocks a term that is left normally, so that the pod keeps the lease.
  void Leave();

  // Unlocks at once, by closing the bound connection. That also frees a term's
  // lease.
  void Close();
  // Lets this process request another grant in its place.
  void ReturnPermit();

 private:
  struct Reply;

  static Result Attempt(Waiter& waiter, BootTime wait);
  // Ends the hold of a lock that the caller never got, so that a later try
  // does not skip. `partial` is what came of an incomplete response.
  void Abandon(std::string partial);
  static Claim Refused(int status, std::string why, std::string reason);
  Claim Read(const HttpAnswer& answer, BootTime asked) const;
  std::string Question() const;
  // The grants that share its limit, itself included.
  int Siblings();
  // The kind as which it is polled now.
  GrantKind Pace();
  // From the start of one poll to the next.
  BootTime Gap(BootTime valid);
  // `waiter` is given for the request that asks for the grant.
  Reply Send(const std::string& request, BootTime within,
             const Wake* wake = nullptr,
             const std::atomic<bool>* stop = nullptr,
             Waiter* waiter = nullptr) const;
  Claim Poll(BootTime valid, const Wake& wake, const std::atomic<bool>* stop);

  const std::string address_;
  const GrantKind kind_;
  const Owner owner_;
  std::string id_;  // set before the grant is shared, as is the next
  std::string subject_;
  SharedQuery queries_;
  // An ended lock must not add load. Only Follow() uses it.
  BootTime slowest_gap_{0};
  std::mutex mutex_;  // for the members below
  std::unique_ptr<Connection> bound_;
  std::shared_ptr<SharedQuery> permit_;
};

}  // namespace tenure

#endif  // TENURE_GRANT_H_
