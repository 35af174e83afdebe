#include "sidecar/core/authority/kernel/lease_record.h"

#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::string_view kSeldom = " seldom";  // only in stored requests
constexpr std::string_view kForJob = " job";

}  // namespace

bool Changed(const LeaseRecord& before, const LeaseRecord& after) {
  return before.uid != after.uid || before.holder != after.holder ||
         before.duration_seconds != after.duration_seconds ||
         before.acquire_time != after.acquire_time ||
         before.renew_time != after.renew_time ||
         before.generation != after.generation || before.write != after.write ||
         before.unreadable != after.unreadable;
}

std::string StateHashOf(const LeaseRecord& record) {
  const auto time = [](const std::optional<WallTime>& one) {
    return std::to_string(one.value_or(WallTime{}).since_epoch.count());
  };
  return ShortHash(Joined({record.uid, record.holder,
                           std::to_string(record.duration_seconds.value_or(0)),
                           time(record.acquire_time), time(record.renew_time),
                           record.generation.value_or(""), record.write,
                           record.unreadable}));
}

bool IsReleased(const LeaseRecord& record) {
  return record.unreadable.empty() && record.holder.empty() &&
         record.duration_seconds == 1;
}

bool ReleasedByTenure(const LeaseRecord& record) {
  return IsReleased(record) && record.released.has_value() &&
         record.released == record.renew_time;
}

std::string WriteMark(const std::string& identity, const Entropy& entropy) {
  std::string mark = identity + ":";
  mark.reserve(mark.size() + 32);
  for (const std::uint64_t word : entropy) mark += LowerHex(word, 16);
  return mark;
}

std::string JobRequest(const std::string& identity) {
  return identity + std::string(kForJob);
}

bool IsForJob(std::string_view request) { return request.ends_with(kForJob); }

std::string_view WhoWishes(std::string_view wish) {
  if (IsForJob(wish)) wish.remove_suffix(kForJob.size());
  if (wish.ends_with(kSeldom)) wish.remove_suffix(kSeldom.size());
  return wish;
}

const char* ActivityName(Activity activity) {
  static constexpr const char* kNames[] = {"", "idle", "watch", "command"};
  return kNames[static_cast<int>(activity)];
}

bool IsWorking(Activity activity) { return activity > Activity::kIdle; }

std::string ActivityReport(std::int64_t generation, Activity activity,
                           std::uint64_t count) {
  return std::to_string(generation) + " " + ActivityName(activity) + " " +
         std::to_string(count);
}

Activity ActivityOf(const LeaseRecord& record) {
  std::string_view report = record.activity;
  const std::size_t blank = report.find(' ');
  if (report.substr(0, blank) != record.generation ||
      !WrittenByHolder(record)) {
    return Activity::kUnknown;
  }
  report.remove_prefix(blank + 1);
  const std::string_view name = report.substr(0, report.find(' '));
  for (const Activity one :
       {Activity::kIdle, Activity::kWatch, Activity::kCommand}) {
    if (name == ActivityName(one)) return one;
  }
  return Activity::kUnknown;
}

bool IsUnused(const LeaseRecord& record) {
  return ActivityOf(record) == Activity::kIdle &&
         (record.activity + " ").contains(" idle 0 ");
}

std::string_view PodOf(std::string_view identity) {
  // From the right: a host's name may have a '_' of its own.
  identity = identity.substr(0, identity.rfind('_'));
  return identity.substr(0, identity.rfind('_'));
}

std::optional<std::string_view> HandedTo(const LeaseRecord& record) {
  const std::string_view asked = record.hand_over;
  const std::string_view generation = asked.substr(0, asked.find(' '));
  if (generation.empty() || generation != record.generation) {
    return std::nullopt;
  }
  const std::string_view pod = Trimmed(asked.substr(generation.size()));
  if (!pod.empty() && pod == PodOf(record.holder)) return std::nullopt;
  return pod;
}

bool WrittenByHolder(const LeaseRecord& record) {
  const std::string::size_type colon = record.write.rfind(':');
  return !record.holder.empty() && colon != std::string::npos &&
         record.write.compare(0, colon, record.holder) == 0;
}

}  // namespace tenure
