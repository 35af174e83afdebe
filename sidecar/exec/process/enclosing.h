// Enclosing: a `tenure exec` whose command started this one. Each exec passes
// the list on in a variable, so that an inner one never waits for an outer one.
//
// Thread safety: values and pure functions.
#ifndef TENURE_EXEC_PROCESS_ENCLOSING_H_
#define TENURE_EXEC_PROCESS_ENCLOSING_H_

#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure::exec {

inline constexpr char kEnclosingVariable[] = "TENURE_ENCLOSING";

// No field contains a blank.
struct Enclosing {
  std::string lease;
  std::string holder;
  std::string by;    // as its work is registered
  std::string once;  // its run id; "": it has no --once
};

inline std::string EnclosingText(const std::vector<Enclosing>& all) {
  std::string text;
  for (const Enclosing& one : all) {
    text += Joined({one.lease, one.holder, one.by, one.once, ""}, " ");
  }
  return text;
}

// The outermost first. Missing fields are empty.
inline std::vector<Enclosing> ReadEnclosing(std::string_view text) {
  std::vector<Enclosing> all;
  while (!text.empty()) {
    Enclosing& one = all.emplace_back();
    for (std::string* field : {&one.lease, &one.holder, &one.by, &one.once}) {
      *field = TakeUntil(&text, " ");
    }
  }
  return all;
}

}  // namespace tenure::exec

#endif  // TENURE_EXEC_PROCESS_ENCLOSING_H_
