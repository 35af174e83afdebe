// SharedLease: a Lease that several members read, change and write back with
// its resource version, as they do with runs and jobs. After a conflict or a
// failure, it has to be read again.
//
// Thread safety: one thread at a time.
// Invariants: at most one request is in flight.
#ifndef TENURE_GROUP_RUNS_SHARED_LEASE_H_
#define TENURE_GROUP_RUNS_SHARED_LEASE_H_

#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/group/context.h"
#include "sidecar/support/base/backoff.h"

namespace tenure::group {

class SharedLease {
 public:
  // `task` is woken whenever it can go on.
  SharedLease(Context* context, Task task, std::string name)
      : context_(context), task_(std::move(task)), name_(std::move(name)) {}

  // Whether the outbox has room. Read and Write require that.
  bool Admit();
  void Read();
  // `changed` is a changed copy of `stored()`.
  void Write(Object changed);

  // Returns the Lease, which has no uid if it is absent. The caller then calls
  // Accept or BackOff, or neither after a conflict.
  std::expected<const Object*, StoreError> On(const Request& request,
                                              const Response& response);
  void Accept(const Object& lease) { stored_ = lease; }
  void BackOff(const Backoff& backoff);
  void ResetBackOff() { failures_ = 0; }
  void Forget() { stored_.reset(); }

  // Nothing if it has to be read.
  const std::optional<Object>& stored() const { return stored_; }
  bool in_flight() const { return in_flight_; }
  Time retry_at() const { return retry_at_; }
  // In a row, as far as they have lengthened the pause.
  int failures() const { return failures_; }

 private:
  void Send(Request::Verb verb, Object object);

  Context* context_;
  Task task_;
  std::string name_;
  std::optional<Object> stored_;
  bool in_flight_ = false;
  int failures_ = 0;
  Time retry_at_{0};
};

}  // namespace tenure::group

#endif  // TENURE_GROUP_RUNS_SHARED_LEASE_H_
