#include "sidecar/core/authority/kernel/promised_validity.h"

#include <algorithm>

namespace tenure {

void PromisedValidity::Add(const Instant& told, const Instant& sent,
                           Duration validity, bool to_work) {
  Promise& promise = to_work ? to_work_ : to_others_;
  const Duration lasts =
      std::min(validity, Promise{sent, renew_deadline_}.Remaining(told));
  promise = Promise{told, std::max(lasts, promise.Remaining(told))};
  told_ = told;
}

Duration PromisedValidity::EndsIn(const Instant& now) const {
  const Duration promised =
      std::max(to_work_.Remaining(now), to_others_.Remaining(now));
  // The grace applies only after SIGTERM, when the application is ending too.
  if (!draining_since_) return promised;
  const Duration grace =
      std::max(Promise{*draining_since_, reader_grace_}.Remaining(now),
               Promise{told_, reader_grace_}.Remaining(now));
  return std::min(promised, grace);
}

}  // namespace tenure
