// The switches that earlier releases had. --print-config wrote them into every
// saved settings file, and such a file must still open.
//
// Thread safety: constants and pure functions.
#ifndef TENURE_CONFIG_RETIRED_SETTINGS_H_
#define TENURE_CONFIG_RETIRED_SETTINGS_H_

#include <array>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"

namespace tenure::config {

struct RetiredSetting {
  const char* flag;
  // What differs for a user who had turned it on. Null: it is always on.
  const char* change = nullptr;
};

inline constexpr auto kRetiredSettings = std::to_array<RetiredSetting>({
    {"busy-until-proof",
     "the lock of a holder that has stopped renewing is reported as "
     "uncertain, not as busy"},
    {"keep-lost-locks"},
});

// Notes each retired switch that is on in `file`, and has a `change`.
void ReportRetiredSettings(const GivenValues& file, LoadedSettings* loaded);

}  // namespace tenure::config

#endif  // TENURE_CONFIG_RETIRED_SETTINGS_H_
