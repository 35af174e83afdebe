// PromisedValidity: how long applications may still rely on "held" responses.
// A release waits for that time (S10).
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_KERNEL_PROMISED_VALIDITY_H_
#define TENURE_AUTHORITY_KERNEL_PROMISED_VALIDITY_H_

#include <optional>

#include "sidecar/core/authority/authority_options.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

class PromisedValidity {
 public:
  explicit PromisedValidity(const AuthorityOptions& options)
      : reader_grace_(options.reader_grace),
        renew_deadline_(options.times.renew_deadline) {}

  // A response at `told` is valid for `validity`, but not beyond renew_by of
  // the write that was sent at `sent`. `to_work`: registered work received it.
  void Add(const Instant& told, const Instant& sent, Duration validity,
           bool to_work);
  // REQUIRES: no registered work runs.
  void ForgetWork() { to_work_ = Promise{}; }
  // SIGTERM.
  void Drain(const Instant& now) { draining_since_ = now; }

  // 0: nobody relies on a response.
  Duration EndsIn(const Instant& now) const;
  // The same without the responses to registered work.
  Duration OutlastsWorkBy(const Instant& now) const {
    return to_others_.Remaining(now);
  }

 private:
  // Unlike a Deadline it counts the shorter elapsed time, because an
  // application may use either clock (S2).
  struct Promise {
    Instant from;
    Duration lasts{0};

    Duration Remaining(const Instant& now) const {
      return AtLeastZero(lasts - ShortestElapsed(from, now));
    }
  };

  Duration reader_grace_;
  Duration renew_deadline_;
  Promise to_work_;
  Promise to_others_;
  Instant told_;
  std::optional<Instant> draining_since_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_PROMISED_VALIDITY_H_
