// AttemptsWrite adds attempts at runs to the annotation of a Lease.
//
// A free Lease is read and written. A held Lease needs more care, because any
// write makes the holder's next renewal conflict, and a stream of writes could
// cost it the lease:
//
// 1. A dry run measures how long a write takes. If that is more than a
//    sixteenth of the lease duration, the result is kUnavailable.
// 2. After three times as long, the Lease is read again. If another pod has
//    added an attempt meanwhile, the result is kConflict.
// 3. Only then is the Lease written. So the holder has time to repeat its
//    renewal between any two such writes, however many pods report.
//
// The driver sends the request from Begin, and passes each response to Next
// until that returns no request or an error. After kConflict it may call Begin
// again.
//
// Thread safety: one thread at a time. It does no I/O.
#ifndef TENURE_REPORT_ATTEMPTS_WRITE_H_
#define TENURE_REPORT_ATTEMPTS_WRITE_H_

#include <optional>
#include <string>
#include <utility>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/kubernetes/kube/api_session.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

class AttemptsWrite {
 public:
  struct Request {
    std::string action;  // "read lease billing", for errors
    kube::ApiRequest request;
    Duration delay{0};  // before it is sent
  };
  struct Response {
    Result<std::string> body;  // as kube::ResponseBody returns it
    Duration round_trip{0};
  };
  // A step without a request means that the report is delivered.
  using Step = Result<std::optional<Request>>;

  // `added` has the oldest attempt first. With a `group`, the Lease holds that
  // group's runs by key, and is created if it is missing.
  AttemptsWrite(std::string name_space, std::string lease, std::string group,
                status::Attempts added)
      : name_space_(std::move(name_space)),
        lease_(std::move(lease)),
        group_(std::move(group)),
        added_(std::move(added)) {}

  Request Begin();
  Step Next(const Response& response);

 private:
  enum class Sent { kRead, kDryRun, kSecondRead, kWrite };

  std::string Path() const;
  Request Read(Duration delay) const;
  Request Create();
  Step OnRead(const std::string& body);
  Step OnDryRun(Duration round_trip);

  const std::string name_space_;
  const std::string lease_;
  const std::string group_;
  const status::Attempts added_;
  Sent sent_ = Sent::kRead;
  LeaseRecord first_read_;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_ATTEMPTS_WRITE_H_
