// The expression and the record of a scheduled job.
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/group/job_record.h"
#include "sidecar/kubernetes/kube/job_codec.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/schedule.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

// The input is EXPRESSION|ZONE|MICROSECONDS.
void CronSchedule(std::string_view bytes) {
  std::string_view rest = bytes;
  const std::string_view expression = TakeUntil(&rest, "|");
  const std::string_view zone = TakeUntil(&rest, "|");
  const WallTime time{
      std::chrono::microseconds(ReadNumber<std::int64_t>(rest).value_or(0))};
  const auto schedule = cron::Schedule::Parse(expression, zone);
  if (!schedule) {
    ExpectOneLine(schedule.error().message);
    return;
  }
  const std::optional<WallTime> next = schedule->Next(time);
  const std::optional<WallTime> latest = schedule->Latest(time);
  Expect(next || latest, "an accepted schedule fires", bytes);
  if (next) {
    const WallTime before{next->since_epoch - std::chrono::microseconds(1)};
    Expect(*next > time && schedule->Latest(*next) == next &&
               schedule->Latest(before) == latest,
           "Latest is the inverse of Next", bytes);
  }
  Expect(!latest || (*latest <= time && schedule->Next(*latest) == next),
         "Next is the inverse of Latest", bytes);
  const auto stored =
      cron::Schedule::Parse(schedule->expression(), schedule->zone());
  Expect(stored && stored->expression() == schedule->expression() &&
             stored->Next(time) == next,
         "the stored text is the same schedule", bytes);
}

void JobCodec(std::string_view bytes) {
  std::optional<group::JobRecord> record = kube::DecodeJob(bytes);
  if (!record) return;
  const std::string text = kube::EncodeJob(*record);
  Expect(text.size() <= kube::kMaxJobBytes, "a record is bounded", text);
  const std::optional<group::JobRecord> again = kube::DecodeJob(text);
  Expect(again.has_value(), "an encoded record is readable", text);
  if (!again) return;
  if (bytes.size() > kube::kMaxJobBytes / 2) {
    // It may have lost old results and their error texts, but nothing else.
    Expect(again->results.size() <= record->results.size(), "no new result");
    record->results.resize(again->results.size());
    for (std::size_t i = 1; i < again->results.size(); ++i) {
      if (again->results[i].error.empty()) record->results[i].error.clear();
    }
  }
  Expect(again == record, "a record survives encoding", text);
}

}  // namespace tenure::fuzz
