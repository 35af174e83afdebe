#include "tenure/tenure.h"

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <thread>
#include <utility>

#include "demand.h"
#include "grace.h"
#include "grant.h"
#include "sidecar.h"
#include "waiter.h"

namespace tenure {
namespace {

// The least time between the starts of two terms, so that work which returns at
// once does not spin.
constexpr std::chrono::seconds kBetweenTerms(1);

// Passes on an exception from `work`, unless the loss of the lease explains it.
void Run(const std::function<void(Term&)>& work, Term term) {
#if defined(__cpp_exceptions)
  try {
    work(term);
  } catch (const std::exception&) {
    if (term.Generation()) throw;
  }
#else
  work(term);
#endif
}

bool MayBeGranted(const Refusal& refusal) {
  return refusal.status != 400 && refusal.status != 404;
}

}  // namespace

std::optional<std::int64_t> Claim::Generation() const {
  if (Left() <= BootTime{0}) return std::nullopt;
  return generation_;
}

std::string Claim::Why() const { return why_; }
std::string Claim::Holder() const { return holder_; }
std::string Claim::Lease() const { return lease_; }

std::chrono::nanoseconds Claim::Left() const {
  if (generation_ == 0) return BootTime{0};
  return std::max(until_ - SinceBoot(), BootTime{0});
}

// What a Term is made of: it stays where it is while its thread looks at it.
class Term::Course {
 public:
  // The result of a wait that got no grant. It has ended already.
  explicit Course(std::string why) : why_(std::move(why)), ended_(true) {}

  // Follows a grant.
  Course(std::shared_ptr<Grant> grant, Keeping keeping, Claim claim,
         const std::atomic<bool>* stop, bool of_run = false)
      : grant_(std::move(grant)),
        keeping_(keeping),
        of_run_(of_run),
        subject_(grant_->subject()),
        holder_(claim.holder_),
        lease_(claim.lease_),
        stop_(stop),
        claim_(std::move(claim)) {
    follower_ = std::thread([this] { Follow(); });
  }

  ~Course() {
    Leave(/*release=*/false);
    wake_.Set();
    if (follower_.joinable()) follower_.join();
  }

  // A forked child has neither the follower nor a usable mutex.
  bool Inherited() const { return owner_.InChild(); }

  void Leave(bool release) {
    if (Inherited()) return;
    {
      const std::lock_guard lock(mutex_);
      logs_loss_ = false;
      End("this term was left");
    }
    if (of_run_) return;  // it stays taken until its work returns
    wake_.Set();
    if (!grant_ || keeping_ == Keeping::kUntilUnlocked) return;
    if (release || (stop_ && *stop_)) return grant_->Close();
    grant_->Leave();
  }

  std::optional<std::int64_t> Generation() {
    if (Ended()) return std::nullopt;
    const Claim claim = grant_->Query();
    Hear(claim);
    if (Ended()) return std::nullopt;
    const std::lock_guard lock(mutex_);
    if (!ended_) why_ = claim.why_;
    return claim.Generation();
  }

  bool Complete() {
    if (!of_run_)
      Log("Complete() needs the term of a run; call it only in the work of "
          "Once()");
    completed_ = of_run_;
    return of_run_;
  }

  bool Completed() const { return completed_; }
  const std::string& Holder() const { return holder_; }
  const std::string& Lease() const { return lease_; }

  std::string Why() const {
    if (Inherited()) return kOfParent;
    const std::lock_guard lock(mutex_);
    return why_;
  }

  bool Ended() {
    if (Inherited()) return true;
    const std::lock_guard lock(mutex_);
    // Work may return for the stop before the follower has noticed it.
    if (of_run_) HearStop();
    return ended_;
  }

  bool WaitForEnd(std::chrono::milliseconds at_most) const {
    if (Inherited()) return true;
    std::unique_lock lock(mutex_);
    return end_.wait_for(lock,
                         std::min<std::chrono::milliseconds>(at_most, kYears),
                         [this] { return ended_; });
  }

 private:
  // What an answer means for this term. Without one, what was told last is good
  // until its time. A poll passes `grace`, which lets a run or a lock outlast a
  // stall. A failed Generation does not, because the work may give up on it.
  void Hear(const Claim& claim, Grace* grace = nullptr) {
    const std::lock_guard lock(mutex_);
    HearStop();
    if (claim.generation_ != 0 &&
        (claim.generation_ != claim_.generation_ || claim.holder_ != holder_ ||
         claim.lease_ != lease_)) {
      Lose("generation " + std::to_string(claim.generation_) + " began");
    } else if (claim.until_ > claim_.until_) {
      claim_ = claim;
    } else if (claim.status_ != 0) {
      if (claim.reason_ == "draining") logs_loss_ = false;  // an orderly end
      Lose(claim.why_);
    }
    if (grace != nullptr && claim.generation_ != 0) grace->Answered();
    if (LeftWith(grace) > BootTime{0}) return;
    Lose(claim_.why_ +
         (of_run_ ? ": the sidecar did not confirm the run" : ""));
  }

  // REQUIRES: mutex_ is held.
  BootTime LeftWith(Grace* grace) const {
    const bool of_run_or_lock = keeping_ == Keeping::kUntilUnlocked;
    return of_run_or_lock && grace != nullptr ? grace->Left(claim_.until_)
                                              : claim_.Left();
  }

  void HearStop() {
    if (stop_ && *stop_) End("this term was stopped");
  }

  void Lose(const std::string& why) {
    End(why);
    if (std::exchange(logs_loss_, false)) Log("lost " + subject_ + ": " + why);
  }

  void End(const std::string& why) {
    if (!ended_) why_ = why;  // the first reason stays
    ended_ = true;
    end_.notify_all();
  }

  BootTime Left(Grace* grace = nullptr) const {
    const std::lock_guard lock(mutex_);
    return LeftWith(grace);
  }

  void Follow() {
    Grace grace;
    const auto valid = [&] {
      return Ended() ? BootTime{0} : std::max(Left(&grace), BootTime{1});
    };
    grant_->Follow([&](const Claim& claim) { Hear(claim, &grace); }, valid,
                   keeping_, wake_, stop_, grace);
  }

  const std::shared_ptr<Grant> grant_;  // null if the wait got none
  const Keeping keeping_ = Keeping::kUntilLeft;
  const bool of_run_ = false;
  const Owner owner_;
  const std::string subject_;  // for the log
  const std::string holder_;
  const std::string lease_;
  const std::atomic<bool>* const stop_ = nullptr;  // may be null
  const Wake wake_;
  mutable std::mutex mutex_;
  mutable std::condition_variable end_;
  Claim claim_;
  std::string why_;
  bool ended_ = false;
  bool logs_loss_ = true;
  std::atomic<bool> completed_{false};
  std::thread follower_;
};

Term::Term(std::unique_ptr<Course> course) : course_(std::move(course)) {}
Term::Term(std::shared_ptr<Grant> grant, Claim claim, bool of_run,
           const std::atomic<bool>* stop)
    : Term(std::make_unique<Course>(std::move(grant), Keeping::kUntilUnlocked,
                                    std::move(claim), stop, of_run)) {}
Term::Term(Term&&) noexcept = default;

Term& Term::operator=(Term&& other) noexcept {
  Term last(std::move(other));
  course_.swap(last.course_);
  return *this;
}

// A child leaks the course: destroying it would end the parent's follower.
Term::~Term() {
  if (course_ && course_->Inherited()) static_cast<void>(course_.release());
}

bool Term::Complete() { return course_->Complete(); }
bool Term::Completed() const { return course_->Completed(); }
std::optional<std::int64_t> Term::Generation() { return course_->Generation(); }
std::string Term::Why() const { return course_->Why(); }
std::string Term::Holder() const { return course_->Holder(); }
std::string Term::Lease() const { return course_->Lease(); }
bool Term::Ended() const { return course_->Ended(); }
void Term::Leave() { course_->Leave(/*release=*/false); }
void Term::Release() { course_->Leave(/*release=*/true); }

bool Term::WaitForEnd(std::chrono::milliseconds at_most) const {
  return course_->WaitForEnd(at_most);
}

Reader::Reader(const std::string& lease, std::string address)
    : sidecar_(std::make_shared<Sidecar>(lease, std::move(address))) {}

Term Reader::Begin(std::chrono::milliseconds timeout,
                   const std::atomic<bool>* stop, bool* unknown) const {
  Demand demand;
  demand.lease = sidecar_->lease();
  Waiter waiter(sidecar_->address(), demand, stop);
  Grant::Result result = Grant::Acquire(waiter, timeout, MayBeGranted);
  if (result.grant) {
    // Only EachTerm has a stop, and it knows when the work has returned.
    const Keeping keeping =
        stop ? Keeping::kUntilLeft : Keeping::kUntilAbandoned;
    return Term(std::make_unique<Term::Course>(std::move(result.grant), keeping,
                                               result.claim, stop));
  }
  *unknown = !MayBeGranted(result.refusal);
  std::string why = result.refusal.why;
  if (result.refusal.reason == "standby") why += "; " + demand.Remedy();
  return Term(std::make_unique<Term::Course>(std::move(why)));
}

Term Reader::Held(std::chrono::milliseconds timeout) const {
  bool unknown = false;
  return Begin(timeout, nullptr, &unknown);
}

std::optional<std::string> Reader::EachTerm(
    const std::atomic<bool>& stop,
    const std::function<void(Term&)>& work) const {
  if (!work) return kEmptyWork;
  while (!stop) {
    bool unknown = false;
    Term term = Begin(kNoLimit, &stop, &unknown);
    if (stop) break;
    if (unknown) return term.Why();
    const BootTime next = SinceBoot() + kBetweenTerms;
    Run(work, std::move(term));
    while (!stop && SinceBoot() < next) {
      std::this_thread::sleep_for(kCheckStopEvery);
    }
  }
  return std::nullopt;
}

Claim Reader::Ask() const { return sidecar_->Ask(""); }

void Reader::Watch(const std::function<bool(const Claim&)>& give) const {
  sidecar_->Follow(give);
}

Term Held(const std::string& lease, std::chrono::milliseconds timeout) {
  return Reader(lease).Held(timeout);
}

std::optional<std::string> EachTerm(const std::string& lease,
                                    const std::atomic<bool>& stop,
                                    const std::function<void(Term&)>& work) {
  return Reader(lease).EachTerm(stop, work);
}

Claim Ask(const std::string& lease) { return Reader(lease).Ask(); }

void Watch(const std::string& lease,
           const std::function<bool(const Claim&)>& give) {
  Reader(lease).Watch(give);
}

}  // namespace tenure
