// Work only while this pod holds a Tenure lease, and know under which
// generation.
//
//   tenure::Term term = tenure::Held("billing");  // waits for the lease
//   Bill(term);  // each transaction passes term.Generation() to the fence
//
// C++23 and Linux; no library. What is not held is told by value, not thrown.
// Thread safety: everything here may be shared by threads.
// Invariants: a Claim ends by itself; a Term that ended stays ended.
#ifndef TENURE_TENURE_H_
#define TENURE_TENURE_H_

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace tenure {

class Grant;
class Sidecar;

// One answer, good for as long as the sidecar said.
class Claim {
 public:
  Claim() = default;

  // What to attach to a write that begins now; nullopt: there is no authority
  // to write, and Why() says why.
  std::optional<std::int64_t> Generation() const;
  std::string Why() const;
  std::string Holder() const;  // as a Term's; "" if not held
  std::string Lease() const;   // as a Term's; "" if not held
  // How long it is still good, if nothing takes the lease away; 0: it is not.
  std::chrono::nanoseconds Left() const;

 private:
  friend class Grant;
  friend class Sidecar;
  friend class Reader;
  friend class Term;

  std::int64_t generation_ = 0;
  std::string holder_;
  std::string lease_;
  std::chrono::nanoseconds until_{0};  // since boot
  std::string why_ = "not asked yet";
  int status_ = 0;        // of a refusal; 0: none was heard
  std::string reason_;    // of a refused grant, as one word
  std::string document_;  // the response about a lock, worker or shard
};

// From when this pod was found to hold the lease until it may hold it no more.
class Term {
 public:
  Term(Term&&) noexcept;
  Term& operator=(Term&&) noexcept;
  ~Term();  // leaves it

  // What to attach to a write that begins now; nullopt: there is no authority
  // to write, and Why() says why. Asks the sidecar each time, which takes a
  // second at most, or two beside other calls.
  std::optional<std::int64_t> Generation();
  std::string Why() const;
  // What a fence asks for beside the generation. The same for the whole term.
  std::string Holder() const;
  // The name of the Lease; with slots, that of the slot.
  std::string Lease() const;

  bool Ended() const;
  // Waits for the end, and not for longer than that; whether it came.
  bool WaitForEnd(std::chrono::milliseconds at_most) const;
  // Ends the term. The pod keeps the lease for some seconds, so that a waiting
  // pod does not repeat the work. A handover waits for this or the destructor,
  // also after the term has ended.
  void Leave();
  // The same, but frees the lease for a waiting pod at once.
  void Release();
  // States that the work of a run is done. The run is then recorded if the work
  // returns true, even if it was told to stop. After a loss, it is recorded
  // only if nobody else has had its key or lease. False on any other
  // term.
  bool Complete();

 private:
  friend class Control;
  friend class HeldLock;
  friend class Reader;
  class Course;
  explicit Term(std::unique_ptr<Course> course);
  // The caller unlocks `grant` after it has destroyed the term.
  Term(std::shared_ptr<Grant> grant, Claim claim, bool of_run = false,
       const std::atomic<bool>* stop = nullptr);
  bool Completed() const;

  std::unique_ptr<Course> course_;
};

// Asks one sidecar about one lease.
class Reader {
 public:
  // `lease`: needed only where the sidecar has several. `address`: the path of
  // a Unix socket, or "127.0.0.1:7421"; else found by the environment.
  explicit Reader(const std::string& lease = "", std::string address = "");

  // Waits until this pod holds the lease. The term has ended already if that
  // took longer than `timeout`, or if the sidecar does not have this lease.
  Term Held(std::chrono::milliseconds timeout = kNoLimit) const;

  // Waits for the lease, calls `work`, and repeats until `stop` is true, which
  // also ends the current term. A signal handler may set it. Returns nullopt
  // then, or an error if the sidecar does not have this lease. An exception
  // from `work` ends the loop, unless the lease is no longer held.
  std::optional<std::string> EachTerm(
      const std::atomic<bool>& stop,
      const std::function<void(Term&)>& work) const;

  // The Claim of this moment, within a second, or two beside other calls.
  Claim Ask() const;

  // Gives a Claim at once, then whenever something may have changed, until
  // `give` is false.
  void Watch(const std::function<bool(const Claim&)>& give) const;

  static constexpr std::chrono::milliseconds kNoLimit =
      std::chrono::milliseconds::max();

 private:
  // `unknown` tells whether the sidecar lacks this lease. `stop` may be null.
  Term Begin(std::chrono::milliseconds timeout, const std::atomic<bool>* stop,
             bool* unknown) const;

  std::shared_ptr<const Sidecar> sidecar_;
};

// Reader(lease).Held(timeout), and so on.
Term Held(const std::string& lease = "",
          std::chrono::milliseconds timeout = Reader::kNoLimit);
std::optional<std::string> EachTerm(const std::string& lease,
                                    const std::atomic<bool>& stop,
                                    const std::function<void(Term&)>& work);
Claim Ask(const std::string& lease = "");
void Watch(const std::string& lease,
           const std::function<bool(const Claim&)>& give);

}  // namespace tenure

#endif  // TENURE_TENURE_H_
