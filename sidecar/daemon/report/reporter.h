// Reporter shows people what this sidecar does. It reports the holder of a
// lease as Events, in the Tenure resource and as a label on the pod. It reports
// attempts at runs on the Lease.
//
// Reports are best effort: no term and no run waits for one, and none is
// repeated or lost because a report was. Two facts flow back. A Tenure can
// raise the floor of the generations, and a label that cannot be removed makes
// a standby unready.
//
// A report takes this path:
//
// 1. The loops and the local API say what happened. HolderTracker,
//    LabelTracker and PendingAttempts decide whether that is worth a report.
// 2. ReportQueue keeps the report until it is due.
// 3. The report thread sends it, and gives the result to the queue, which may
//    keep the report for another try.
//
// Thread safety: the main loop calls the methods of Recorder, and any thread
// may call the others. Only Flush blocks. The mutex is never held during a
// request or a callback. Invariants: its memory and its rate of requests are
// bounded.
#ifndef TENURE_REPORT_REPORTER_H_
#define TENURE_REPORT_REPORTER_H_

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "sidecar/core/status/attempts.h"
#include "sidecar/core/status/run_event.h"
#include "sidecar/daemon/coordinator/recorder.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/report/holder_tracker.h"
#include "sidecar/daemon/report/label_tracker.h"
#include "sidecar/daemon/report/pending_attempts.h"
#include "sidecar/daemon/report/report.h"
#include "sidecar/daemon/report/report_queue.h"
#include "sidecar/daemon/report/report_thread.h"
#include "sidecar/daemon/report/reporter_options.h"
#include "sidecar/daemon/report/rest_call.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "sidecar/kubernetes/kube/api_session.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::report {

// REQUIRES: it is never destroyed, because its thread ends with the process.
// The same holds for `access`, `snapshots` and all that the callbacks use.
class Reporter : public Recorder {
 public:
  Reporter(ReporterOptions options, access::AccessSource* access,
           const SnapshotBoard* snapshots, ReporterCallbacks callbacks);

  // Reads each Tenure, and resets a label that an earlier sidecar of this pod
  // may have left.
  void Start();

  void OnTransition(const std::string& lease, const Transition& transition,
                    const AuthoritySnapshot& snapshot,
                    const Moment& now) override;
  void OnServing(bool serves, const Moment& now) override;
  void OnRequest(const std::string& lease, RequestKind kind,
                 const std::optional<StoreError>& error,
                 Duration round_trip) override;

  void OnRunEvent(const status::RunEvent& event);
  // A run by key may have no row by the time that its start would be reported.
  void OnResultsStored(const status::RecordedRuns& results);

  // Returns whether the pod is still labelled "holder" because a patch failed.
  bool HasStaleLabel() const { return stale_label_; }

  // Sends all that is due before the process exits. Callers that still wait for
  // a run have given up. Returns false if reports about the holder took longer.
  bool Flush(Duration limit);

 private:
  struct TrackedLease {
    std::size_t index;
    HolderTracker tracker;
    bool holds = false;
  };

  void Enqueue(const std::string& lease, HolderUpdate update,
               const Instant& now);
  void TrackLabel(const Transition& transition, const Instant& now);

  // These need the mutex.
  void EnqueueLabel();
  void EnqueueAttempts(const Instant& now);
  void WakeWithin(Duration delay);

  // These run on the report thread.
  void SendAllDue();
  std::optional<Report> TakeOrSleep();
  void SendAboutHolder(const Report& report);
  void SendLabel(const Report& report);
  void OnResponse(const Report& report, const RestResponse& response);
  ReportQueue::Verdict HandBack(const Report& report,
                                const RestResponse& response);
  ReportQueue::Verdict HandBackLabel(const Report& report,
                                     const RestResponse& response);
  void AwaitContainers(const LabelPatch& patch, const RestResponse& response);
  bool StaysUnreadable(int status, ReportQueue::Verdict verdict);
  void RaiseFloor(const std::string& lease, const std::string& tenure);
  void SendAboutRuns(Report report);
  void OnWritten(const Report& report, const Result<void>& result);

  const ReporterOptions options_;
  access::AccessSource* const access_;
  const SnapshotBoard* const snapshots_;
  const ReporterCallbacks callbacks_;
  std::atomic<bool> stale_label_ = false;

  // Only the main loop changes these. `leases_` is empty if the holder is not
  // reported.
  std::map<std::string, TrackedLease> leases_;
  int event_serial_ = 0;

  std::mutex mutex_;  // guards this block
  std::condition_variable idle_;
  PendingAttempts pending_;
  LabelTracker label_;
  ReportQueue queue_;
  std::optional<Timer> timer_;  // exists once the thread runs
  // It is on the raw clock, which stops during a suspend as the timer does.
  Duration wakes_at_ = Duration::max();

  // Only the report thread uses these.
  std::map<std::string, std::string> lease_uids_;
  std::map<std::string, std::int64_t> floors_;
  std::map<Topic, std::size_t> address_turns_;
  // A holder keeps it: a handshake for each repeated label would double its
  // CPU time, and add 0.2 MB of memory.
  std::optional<kube::ApiSession> label_session_;
  std::int64_t failed_reads_ = 0;  // of a Tenure, in a row
  bool logged_unreadable_ = false;
  bool containers_ready_ = false;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_REPORTER_H_
