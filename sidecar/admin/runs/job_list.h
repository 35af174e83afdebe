// Scheduled jobs as `tenure runs` shows them.
//
// Thread safety: pure functions, except that ListJobs may read zone files.
#ifndef TENURE_ADMIN_RUNS_JOB_LIST_H_
#define TENURE_ADMIN_RUNS_JOB_LIST_H_

#include <cstddef>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <vector>

#include "sidecar/admin/group_listing.h"
#include "sidecar/core/group/job_record.h"
#include "sidecar/support/base/instant.h"

namespace tenure::admin {

// A record, and what follows from it at the time of the list.
struct ListedJob {
  enum class State {
    kUndecodable,
    kRunning,
    kInterrupted,  // its attempt has no result, and its pod no longer renews
    kRetrying,
    kDue,
    kIdle,
  };

  std::string lease;
  std::shared_ptr<const group::JobRecord> record;  // null: kUndecodable
  State state = State::kUndecodable;
  bool overdue = false;
  bool overrun = false;  // its running attempt is past the maximum runtime
  std::optional<WallTime> overdue_at;  // unless the record changes
  bool unattended = false;             // it is overdue for lack of a pod
  // Misses are stored only by a member, so this shows them while no pod runs.
  std::optional<WallTime> due_since;
  std::optional<WallTime> next;  // in the future; nothing while paused
  // A stored time far ahead of the clock. Nothing fires before it.
  std::optional<WallTime> stalled_until;
};

// Sorted by key. An empty `key` means all keys.
std::vector<ListedJob> ListJobs(const ListedGroup& listed,
                                const std::string& key, WallTime now);

// A table of the jobs, then one of the newest `most_results` of each.
std::string JobTables(const std::vector<ListedJob>& jobs,
                      std::size_t most_results);
nlohmann::ordered_json JobsJson(const std::vector<ListedJob>& jobs);

// Sentences for a person.
std::vector<std::string> JobNotes(const ListedJob& job);

std::string UndecodableJobText(const std::string& lease);
std::string NoJobText(const std::string& name_space, const std::string& group,
                      const std::string& key);

}  // namespace tenure::admin

#endif  // TENURE_ADMIN_RUNS_JOB_LIST_H_
