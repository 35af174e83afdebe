// RunReporter: writes this pod's attempts to their Leases, and the last results
// of its runs to the Tenure resource. Nothing waits for it, and a lost report
// changes no run.
//
// Thread safety: any thread; only Flush blocks. Its own thread, which the first
// run starts, makes all requests.
// Invariants: bounded in memory and in the rate of requests.
#ifndef TENURE_DAEMON_RUN_REPORTER_H_
#define TENURE_DAEMON_RUN_REPORTER_H_

#include <condition_variable>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "sidecar/access/api_access.h"
#include "sidecar/base/deadline.h"
#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/status/attempts.h"
#include "sidecar/status/pending_attempts.h"
#include "sidecar/status/run_event.h"

namespace tenure::daemon {

// REQUIRES: it is never destroyed, because its thread ends with the process.
class RunReporter {
 public:
  struct Options {
    std::string name_space;
    std::string group;
    std::string pod;
    bool tenure_resource = false;
    access::AccessSource* access = nullptr;
    // For the first failure in a row of one kind of report about a Lease, and
    // for a flush that did not finish.
    std::function<void(const Error&)> on_failure;
  };

  explicit RunReporter(Options options);

  void OnEvent(const status::RunEvent& event);
  // This pod has written the Lease `lease`, which now records `runs`.
  void OnRecorded(const std::string& lease, status::RecordedRuns runs);

  // For the exit: sends everything at once, and waits for that until `limit`.
  void BeginFlush();
  void AwaitFlush(const Deadline& limit);

 private:
  // What is to be written about one Lease: attempts or runs.
  struct Report {
    status::Attempts attempts;  // the oldest first
    status::RecordedRuns runs;
    Deadline pause;
    bool failing = false;
  };
  enum class Kind { kAttempts, kRuns };
  using Subject = std::pair<Kind, std::string>;  // and the Lease's name

  void Run();
  Result<void> Write(const Subject& subject, const Report& report) const;
  // These need the mutex.
  void Wake(Duration within);
  void CollectAttempts(const Instant& now);
  // Returns how long until a report is due; 0 if it has sent one.
  Duration SendNext(std::unique_lock<std::mutex>* lock);
  void OnFailure(const Error& error, Report sent, Report* report);

  const Options options_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::condition_variable idle_;
  status::PendingAttempts pending_;
  std::map<Subject, Report> reports_;
  Subject last_sent_;
  Deadline spent_;  // when the allowance of reports is whole again
  Deadline wakes_at_;
  bool started_ = false;
  bool flushing_ = false;
  bool flushed_ = false;
};

}  // namespace tenure::daemon

#endif  // TENURE_DAEMON_RUN_REPORTER_H_
