// What the pod of a Job that asks once appends to tenure.dev/activity, so that
// other such pods know whether they may skip their work for it.
//
// Thread safety: pure functions.
#ifndef TENURE_AUTHORITY_POLICY_JOB_MARK_H_
#define TENURE_AUTHORITY_POLICY_JOB_MARK_H_

#include <string>

#include "sidecar/core/authority/kernel/lease_record.h"

namespace tenure {

// `stuck`: its application has not started for long, or its pod is stopping.
// `job` may be empty.
inline std::string JobMark(const std::string& job, bool stuck) {
  return std::string(stuck ? " stuck" : "") +
         (job.empty() ? "" : " job=" + job);
}

inline bool HolderIsStuck(const LeaseRecord& record) {
  return WrittenByHolder(record) && record.activity.contains(" stuck");
}

inline bool HolderIsOfJob(const LeaseRecord& record, const std::string& job) {
  return !job.empty() && WrittenByHolder(record) &&
         record.activity.ends_with(JobMark(job, false));
}

}  // namespace tenure

#endif  // TENURE_AUTHORITY_POLICY_JOB_MARK_H_
