// What the local API sees of a run from its start to its end, for the log.
//
// Thread safety: values.
#ifndef TENURE_STATUS_RUN_STEP_H_
#define TENURE_STATUS_RUN_STEP_H_

#include <cstdint>
#include <optional>
#include <string>

namespace tenure::status {

// NOLINTBEGIN(readability-redundant-member-init)
struct RunStep {
  enum class Kind : std::uint8_t { kStarted, kRecorded, kEnded };

  Kind kind = Kind::kStarted;
  std::string caller;  // the same in all steps of a run

  // Of kStarted.
  std::string lease{};  // empty: by key
  std::string key{};
  std::string id{};

  // Of kEnded. After kRecorded, the run has succeeded whatever this says.
  std::string outcome{};
  std::optional<int> code{};
};
// NOLINTEND(readability-redundant-member-init)

}  // namespace tenure::status

#endif  // TENURE_STATUS_RUN_STEP_H_
