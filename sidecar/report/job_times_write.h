// JobTimesWrite copies to the Tenure GROUP.runs what alerts need to know about
// scheduled jobs: to status.jobs, when each is overdue, and to status.runs, its
// last success and failure. The first has a list of its own, because sidecars
// up to 0.2.0 rewrite status.runs without the fields that they do not know.
//
// It reads the Tenure, then the records, and patches the Tenure with the
// resource version that it read. So a late report cannot publish an old state.
//
// Thread safety: one thread at a time. It does no I/O.
#ifndef TENURE_REPORT_JOB_TIMES_WRITE_H_
#define TENURE_REPORT_JOB_TIMES_WRITE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/report/job_hints.h"
#include "sidecar/report/run_write.h"
#include "sidecar/status/run_times.h"

namespace tenure::report {

// Errors: those of the requests; kNotFound if the CRD is missing, and kRefused
// if it lacks status.jobs; kInvalidArgument if the list had no room for a job,
// after the others were written.
class JobTimesWrite : public RunWrite {
 public:
  // An operator must not add a job, because its sidecars may publish nothing,
  // and then no success would clear the alert.
  enum class Unlisted { kAdd, kSkip };

  JobTimesWrite(std::string name_space, std::string group, JobHints hints,
                Unlisted unlisted);

  Request Begin() override;
  Step Next(const Response& response) override;

 private:
  enum class Sent { kReadTenure, kCreate, kReadRecord, kPatch };
  // By key. A paused job has no time.
  using OverdueTimes = std::map<std::string, std::optional<WallTime>>;

  static OverdueTimes OverdueTimesIn(const std::string& tenure);
  void OnTenure(const std::string& body);
  void OnRecord(const std::string& key, const std::string& body);
  Step ReadOrPatch(WallTime now);
  Step Finish() const;

  const std::string name_space_;
  const std::string group_;
  const std::string name_;
  const JobHints hints_;
  const Unlisted unlisted_;

  // Of the current try.
  Sent sent_ = Sent::kReadTenure;
  std::string tenure_;
  std::vector<std::string> unread_;  // keys; the last is read first
  OverdueTimes overdue_;
  std::vector<status::RunTimes> results_;
  std::size_t left_out_ = 0;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_JOB_TIMES_WRITE_H_
