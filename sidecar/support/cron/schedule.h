// Schedule: the times at which a cron expression fires in a time zone.
//
// Thread safety: immutable. Copies are cheap.
#ifndef TENURE_CRON_SCHEDULE_H_
#define TENURE_CRON_SCHEDULE_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"
#include "sidecar/support/base/instant.h"

namespace tenure::cron {

class Schedule {
 public:
  // It never fires.
  Schedule() = default;

  // `zone` is an IANA name; "" is UTC. This is the only function here that may
  // read a file. Errors: kInvalidArgument, with the cause and a remedy.
  static Result<Schedule> Parse(std::string_view expression,
                                std::string_view zone);

  // As given, with single spaces between the fields.
  const std::string& expression() const { return expression_; }
  const std::string& zone() const { return zone_; }

  // The first firing after `time`, and the last one that is not after it.
  // Firings are whole seconds. Nothing outside the years 1970 to 9999.
  std::optional<WallTime> Next(WallTime time) const;
  std::optional<WallTime> Latest(WallTime time) const;

 private:
  struct Rules;

  std::string expression_;
  std::string zone_;
  std::shared_ptr<const Rules> rules_;
};

}  // namespace tenure::cron

#endif  // TENURE_CRON_SCHEDULE_H_
