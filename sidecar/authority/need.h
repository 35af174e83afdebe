// Need: whether an application needs this lease, and how long applications may
// still rely on having been told that it is held.
//
// A sidecar needs the lease while an `exec` waits or runs, or an application
// asks for the generation or watches it. Such sidecars have priority. A sidecar
// whose application cannot work (an image that cannot be pulled, a crash loop)
// takes a free lease a second later than the others, and releases the lease
// when a standby asks for it.
//
// An application that only reads is told how long its answer is valid. The
// release waits until that time has passed or the application has ended.
//
// Thread safety: one thread at a time.
#ifndef TENURE_AUTHORITY_NEED_H_
#define TENURE_AUTHORITY_NEED_H_

#include <chrono>
#include <optional>

#include "sidecar/authority/authority_options.h"
#include "sidecar/base/instant.h"

namespace tenure {

class Need {
 public:
  explicit Need(const AuthorityOptions& options)
      : step_aside_after_(options.step_aside_after),
        reader_grace_(options.reader_grace),
        renew_deadline_(options.times.renew_deadline) {}

  // Whether this sidecar lets others go first at all.
  bool Yields() const { return step_aside_after_ != Duration::max(); }

  void Ask(const Instant& now);
  // The guarded command failed: the need ends until the next request.
  void Fail() { asked_.reset(); }
  // Somebody may have been told "held" under a claim whose last acknowledged
  // write was sent at `sent`: the answer is good until renew_by.
  void Tell(const Instant& now, const Instant& sent) {
    told_ = now;
    told_under_ = sent;
  }
  // SIGTERM.
  void Drain(const Instant& now) { draining_since_ = now; }

  // How much longer the application needs the lease; 0: no longer, or it never
  // asked. The need lasts longer if it asks once a minute than if it asks
  // constantly. Without Yields(), the need never times out.
  Duration EndsIn(const Instant& now) const;
  bool Needed(const Instant& now) const {
    return !Yields() || EndsIn(now) > Duration{0};
  }
  // Whether the application has been asking for a while with no long pause.
  bool Waits() const;
  // How much longer we expect another request from an application that asks
  // seldom; 0 if it never asked. If two such pods stepped aside between
  // requests, neither would hold the lease when its application asks.
  Duration AsksAgainIn(const Instant& now) const;

  // How much longer an application may rely on what it was told; 0: nobody
  // does.
  Duration ReadersRelyFor(const Instant& now) const;

 private:
  friend class AuthorityDigest;  // tests/exhaustive

  Duration step_aside_after_;
  Duration reader_grace_;
  Duration renew_deadline_;
  std::optional<Instant> asked_;
  // The last long pause between two requests; an hour until we measure one.
  Duration last_pause_ = std::chrono::hours(1);
  Duration pause_{0};   // last_pause_ if it looks regular, else 0
  Instant pause_over_;  // first request after the last long pause
  std::optional<Instant> told_;
  Instant told_under_;
  std::optional<Instant> draining_since_;
};

}  // namespace tenure

#endif  // TENURE_AUTHORITY_NEED_H_
