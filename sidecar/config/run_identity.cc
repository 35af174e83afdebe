#include "sidecar/config/run_identity.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "sidecar/config/flag_parser.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/verb_flags.h"
#include "sidecar/core/authority/run_id_checks.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::config {
namespace {

// A CronJob names its Jobs NAME-MINUTES, counted from 1970. A date such as
// 20261129 has as many digits, but would be a minute in 2008.
bool IsScheduled(std::string_view job, WallTime now) {
  constexpr std::chrono::years kEarliest{50};  // 2020
  const std::size_t dash = job.rfind('-');
  if (dash == std::string_view::npos) return false;
  const auto number = ReadNumber<std::uint32_t>(job.substr(dash + 1));
  if (!number) return false;
  const std::chrono::minutes minute{*number};
  return minute >= kEarliest &&
         minute <= std::chrono::floor<std::chrono::minutes>(now.since_epoch) +
                       std::chrono::years{1};
}

// Whether `number` is in `id` with no digit on either side, and outside of any
// date, time or version.
bool HasNumber(std::string id, const std::string& number) {
  std::string shape = " " + id + " ";
  std::ranges::replace_if(shape, IsDigit, '9');
  // A slash in a date counts as a dash.
  std::ranges::replace(shape, '/', '-');
  for (const std::string_view form : {"9999-99-99T99:99:99", "9999-99-99T99:99",
                                      "9999-99-99", "9999-99", "9.9.9"}) {
    for (std::size_t at = shape.find(form); at != std::string::npos;
         at = shape.find(form, at + 1)) {
      if (shape[at - 1] == '9' || shape[at + form.size()] == '9') continue;
      id.replace(at - 1, form.size(), form.size(), ' ');
    }
  }
  std::ranges::replace_if(id, [](char c) { return !IsDigit(c); }, ' ');
  return (" " + id + " ").contains(" " + number + " ");
}

RunIdentity GivenId(const std::string& id, const std::string& source,
                    const Environment& environment, WallTime now) {
  RunIdentity run{id, RunIdError(id, source), "", {}};
  if (MayLackAValue(id)) {
    run.doubt = kLacksAValue;
  }
  const std::string index = Variable(environment, "JOB_COMPLETION_INDEX");
  if (!index.empty() && !HasNumber(id, index)) {
    run.doubt =
        "another part of this Indexed Job may have the same id. Put "
        "$(JOB_COMPLETION_INDEX) into it";
    const std::string job = id.substr(0, id.rfind(':'));
    if (run.error.empty() && job != id && IsScheduled(job, now) &&
        std::ranges::all_of(id.substr(job.size() + 1), IsDigit)) {
      run.error = source + " is the id of another index than this pod's, " +
                  index + ". To repeat an Indexed Job, set JOB_NAME=" + job +
                  " instead";
    }
  }
  return run;
}

RunIdentity OfJob(const Environment& environment, WallTime now) {
  RunIdentity run{Variable(environment, "JOB_NAME"), "", "", {}};
  if (run.id.empty()) {
    run.error =
        "expected a run id, found none; give --run-id, or set TENURE_RUN_ID or "
        "JOB_NAME";
    return run;
  }
  const JobRun job{run.id, Variable(environment, "JOB_UID"),
                   Variable(environment, "JOB_COMPLETION_INDEX"),
                   IsScheduled(run.id, now), now};
  run.job = job;
  if (!job.scheduled) {
    if (job.uid.empty()) {
      run.doubt =
          "an earlier Job may have had the same name. Set JOB_UID from the "
          "pod's label batch.kubernetes.io/controller-uid, or give --run-id";
    } else {
      run.id += ":" + job.uid;
    }
  }
  if (!job.index.empty()) run.id += ":" + job.index;
  run.error = RunIdError(run.id, "the id from JOB_NAME");
  return run;
}

}  // namespace

RunIdentity IdentifyRun(const ParsedFlags& flags,
                        const Environment& environment, WallTime now) {
  if (flags.given.contains("run-id")) {
    return GivenId(FlagValue(flags, "run-id", ""), "--run-id", environment,
                   now);
  }
  RunIdentity job = OfJob(environment, now);
  const auto given = environment.find("TENURE_RUN_ID");
  if (given == environment.end()) return job;
  // An enclosing exec passes the Job's id on, which makes it no more certain.
  if (given->second == job.id && environment.contains("TENURE_GENERATION")) {
    return job;
  }
  RunIdentity named = GivenId(given->second, "TENURE_RUN_ID", environment, now);
  // Without --once an empty variable is harmless, and counts as unset.
  if (named.id.empty()) named.id = job.id;
  return named;
}

}  // namespace tenure::config
