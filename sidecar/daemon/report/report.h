// A Report is one item of the report queue.
//
// Thread safety: these are values.
#ifndef TENURE_REPORT_REPORT_H_
#define TENURE_REPORT_REPORT_H_

#include <cstddef>
#include <optional>
#include <string>

#include "sidecar/core/status/attempts.h"
#include "sidecar/daemon/report/holder_tracker.h"
#include "sidecar/daemon/report/label_tracker.h"
#include "sidecar/support/base/deadline.h"

namespace tenure::report {

// The reports of a topic need the same permission, and are switched on and off
// together.
enum class Topic { kTenure, kEvents, kLabel, kAttempts };
inline constexpr std::size_t kTopics = 4;

// NOLINTBEGIN(readability-redundant-member-init)
struct Report {
  enum class Kind {
    kReadTenure,  // reads the floor for this sidecar's generations
    kStatus,      // writes the holder to the Tenure resource
    kLabel,
    kPodEvent,
    kLeaseEvent,
    kAttempts,  // adds attempts at runs to a Lease
  };

  Topic topic() const {
    switch (kind) {
      case Kind::kReadTenure:
      case Kind::kStatus:
        return Topic::kTenure;
      case Kind::kLabel:
        return Topic::kLabel;
      case Kind::kAttempts:
        return Topic::kAttempts;
      case Kind::kPodEvent:
      case Kind::kLeaseEvent:
        break;
    }
    return Topic::kEvents;
  }

  // The other reports are about the holder.
  bool IsAboutRuns() const { return kind == Kind::kAttempts; }

  Kind kind = Kind::kReadTenure;
  std::string lease{};  // the Lease's name; empty for kLabel

  // The kind decides which of these is the content.
  std::optional<TenureStatus> status{};
  std::optional<Event> event{};
  LabelPatch label{};
  tenure::status::Attempts attempts{};  // the oldest first

  // This keeps the names of two Events of one microsecond apart.
  int serial = 0;
  // Another request comes first. It creates the missing Tenure for kStatus, and
  // reads the Lease's uid for kLeaseEvent.
  bool prepare = false;
  // The last try of this report about runs failed.
  bool failed = false;
  Deadline not_before{};
};
// NOLINTEND(readability-redundant-member-init)

}  // namespace tenure::report

#endif  // TENURE_REPORT_REPORT_H_
