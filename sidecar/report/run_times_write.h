// RunTimesWrite merges the times of the last success and the last failure into
// status.runs of a Tenure resource, where alerts read them.
//
// It reads the Tenure, creates it if it is missing, and patches it unless it is
// up to date. The error kNotFound therefore means that the CRD is missing.
//
// Thread safety: one thread at a time. It does no I/O.
#ifndef TENURE_REPORT_RUN_TIMES_WRITE_H_
#define TENURE_REPORT_RUN_TIMES_WRITE_H_

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "sidecar/base/instant.h"
#include "sidecar/report/run_write.h"
#include "sidecar/status/run_times.h"

namespace tenure::report {

// Creates an empty Tenure.
RunWrite::Request TenureCreation(const std::string& name_space,
                                 const std::string& name);

// Returns {"runs": [...]} with `added` merged in, or {} if `tenure` has them.
nlohmann::json ChangedRunTimes(const nlohmann::json& tenure,
                               const std::vector<status::RunTimes>& added,
                               WallTime now);

// Replaces `fields` in the status, unless `tenure` has changed since its read.
RunWrite::Request StatusPatch(const std::string& name_space,
                              const std::string& name,
                              const nlohmann::json& tenure,
                              const nlohmann::json& fields);

class RunTimesWrite : public RunWrite {
 public:
  RunTimesWrite(std::string name_space, std::string name,
                std::vector<status::RunTimes> added);

  Request Begin() override;
  Step Next(const Response& response) override;

 private:
  enum class Sent { kRead, kCreate, kPatch };

  const std::string name_space_;
  const std::string name_;
  const std::vector<status::RunTimes> added_;
  Sent sent_ = Sent::kRead;
};

}  // namespace tenure::report

#endif  // TENURE_REPORT_RUN_TIMES_WRITE_H_
