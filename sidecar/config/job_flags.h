// The flags of `tenure exec --schedule`. cron::ReadJobSpec validates their
// values, and the sidecar supplies their defaults.
//
// Thread safety: pure functions, except as cron::Schedule::Parse says.
#ifndef TENURE_CONFIG_JOB_FLAGS_H_
#define TENURE_CONFIG_JOB_FLAGS_H_

#include <vector>

#include "sidecar/config/exec_flag_table.h"
#include "sidecar/config/exec_settings.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/support/base/error.h"

namespace tenure::config {

// A row for each of cron::kJobOptions, in that order.
std::vector<ExecFlag> JobFlagRows();

// REQUIRES: `flags` has --schedule. Errors: kInvalidArgument, with the flag.
Result<ScheduledJob> ReadScheduledJob(const ParsedFlags& flags,
                                      ValueSource values);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_JOB_FLAGS_H_
