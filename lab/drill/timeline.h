// The picture of one drill: who held when and how certain that was, each write
// with its generation, and what the store made of it.
//
// Thread safety: pure functions.
// Invariants: nothing that came from outside is markup.
#ifndef TENURE_LAB_DRILL_TIMELINE_H_
#define TENURE_LAB_DRILL_TIMELINE_H_

#include <string>
#include <vector>

#include "lab/drill/drill_run.h"
#include "lab/drill/event.h"

namespace tenure::drill {

// The events that a person reads: numbered in the picture, told below it.
std::vector<DrillEvent> Steps(const std::vector<DrillEvent>& events);

// Widths in pixels. Text has the same size in both.
inline constexpr double kDesktopWidth = 1000;
inline constexpr double kPhoneWidth = 350;

// One <svg>; its colours and patterns are those of the page (report_html.cc).
std::string TimelineSvg(const DrillResult& drill, double width = kDesktopWidth);

}  // namespace tenure::drill

#endif  // TENURE_LAB_DRILL_TIMELINE_H_
