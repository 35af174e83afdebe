// TimeZone: converts between UTC and the clock of an IANA time zone.
//
// Thread safety: immutable. Load may be called from any thread.
#ifndef TENURE_CRON_TIME_ZONE_H_
#define TENURE_CRON_TIME_ZONE_H_

#include <chrono>
#include <memory>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::cron {

// When a zone's clock shows a given time.
struct Occurrence {
  enum class Kind { kOnce, kSkipped, kRepeated };
  Kind kind = Kind::kOnce;
  // These are equal unless the time is repeated. For a skipped time, all are
  // the moment of the change.
  std::chrono::sys_seconds first;
  std::chrono::sys_seconds change;  // the first second with the new offset
  std::chrono::sys_seconds last;
};

class TimeZone {
 public:
  // From the folder in TZDIR if that is set, or else from the embedded files.
  // "UTC" needs neither. A zone stays in memory once it is loaded.
  // Errors: kInvalidArgument.
  static Result<TimeZone> Load(std::string_view name);

  std::chrono::local_seconds ClockAt(std::chrono::sys_seconds time) const;
  Occurrence Find(std::chrono::local_seconds clock) const;

 private:
  struct Rules;

  TimeZone() = default;

  std::shared_ptr<const Rules> rules_;
};

}  // namespace tenure::cron

#endif  // TENURE_CRON_TIME_ZONE_H_
