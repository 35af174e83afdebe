// ReportQueue decides which report is sent next, and when one is tried again.
//
// The caller adds reports with Put, and calls Take until it returns nothing. It
// sends each report that it took, and hands it back with the result: to
// OnResponse if it is about the holder, and to OnWritten if it is about runs.
// DueIn says when to call Take again.
//
// Each topic has a lane with at most one report in flight, which keeps its
// writes in order, and no lane waits for a response in another. That matters
// because a Service routes by the label, and because a pod that exits has
// little time to write its last status and its attempts.
//
// A refused report is never given up, because the permission or the CRD may be
// added later. It is only tried less often.
//
// Thread safety: one thread at a time. It does no I/O; time is an argument.
// Invariants: it holds about kMostEvents Events at most, and one report of each
// other kind for each Lease, because a newer one is merged into the older one.
#ifndef TENURE_REPORT_REPORT_QUEUE_H_
#define TENURE_REPORT_REPORT_QUEUE_H_

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <set>
#include <string>

#include "sidecar/daemon/report/report.h"
#include "sidecar/support/base/backoff.h"
#include "sidecar/support/base/deadline.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/prng.h"

namespace tenure::report {

class ReportQueue {
 public:
  static constexpr std::size_t kMostEvents = 32;
  // A server that has just started refuses what it will allow once its roles
  // are loaded, and a Role may be bound after the pod was started.
  static constexpr int kFewRefusals = 4;
  static constexpr Duration kLongestRefusal =
      2 * backoff::kReportRefused.longest;
  // A busy worker must not double its load on the API server. After a burst,
  // reports about runs are spaced out, and those that wait are merged.
  static constexpr int kRunBurst = 8;
  static constexpr Duration kRunInterval = std::chrono::seconds(5);
  static constexpr Duration kRunRetryDelay = std::chrono::seconds(15);

  enum class Verdict {
    kDelivered,
    kAgain,    // It is queued again.
    kDropped,  // The API server will never accept it.
    kRefused,  // It is queued again, after the kFewRefusals'th refusal in a
               // row.
  };

  explicit ReportQueue(std::uint64_t jitter_seed) : jitter_(jitter_seed) {}

  // Makes Put ignore the reports of `topic`.
  void Disable(Topic topic);
  // Stops spacing out the reports about runs.
  void PrepareForExit() { exiting_ = true; }

  void Put(Report report);
  // Removes the status of `lease` that has not been taken.
  void CancelStatus(const std::string& lease);
  // Replaces the patch of the label that has not been taken, or removes it.
  void SetLabel(const std::optional<LabelPatch>& patch);
  // Ends the pause after a failure, but not that after a refusal.
  void Resume(Topic topic);
  // Removes the attempts that `results` settle, unless they have been taken.
  void CancelAttempts(const status::RecordedRuns& results);

  // Returns the oldest report that is due and whose lane is free. Events come
  // last.
  std::optional<Report> Take(const Instant& now);
  // `status` is that of HTTP, or 0 if no response came.
  Verdict OnResponse(Report report, int status, Duration retry_after,
                     const Instant& now);
  void OnWritten(Report report, const Result<void>& result, const Instant& now);

  // Returns Duration::max() if no report waits in a free lane.
  Duration DueIn(const Instant& now) const;
  // Returns whether nothing is in flight or due in the lane of `topic`. A label
  // that only waits for the successor's counts as due.
  bool Idle(Topic topic, const Instant& now) const;

 private:
  struct Lane {
    bool disabled = false;
    bool busy = false;
    int refusals = 0;  // in a row
    int failures = 0;  // of the server or the network, in a row
    Deadline pause;
  };

  Duration DueIn(const Report& report, const Instant& now) const;
  Report* FindSameSubject(const Report& report);
  Verdict OnRefusal(Report report, bool not_found, const Instant& now);
  void PutBack(Report report);

  std::list<Report> reports_;
  std::array<Lane, kTopics> lanes_;
  std::set<std::string> without_tenure_;  // leases, as last read
  Deadline run_burst_restored_;
  bool exiting_ = false;
  Prng jitter_;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_REPORT_QUEUE_H_
