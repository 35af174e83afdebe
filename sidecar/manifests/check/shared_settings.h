// The settings of a Tenure resource that only admission injection passes on to
// a sidecar.
//
// Thread safety: values and pure functions.
#ifndef TENURE_CHECK_SHARED_SETTINGS_H_
#define TENURE_CHECK_SHARED_SETTINGS_H_

#include <map>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/manifests/workload/process.h"

namespace tenure::check {

// By the name of the flag. Equal values have equal texts.
using SharedSettings = std::map<std::string, std::string>;

// Omits those that the resource does not set. Accepts any JSON value.
SharedSettings SettingsOfTenure(const nlohmann::json& tenure);
// Omits those that the manifest does not show.
SharedSettings SettingsOfSidecar(const workload::Process& sidecar);

std::vector<workload::Hazard> FindIgnoredSettings(const std::string& tenure,
                                                  const SharedSettings& wanted,
                                                  const SharedSettings& used);

}  // namespace tenure::check

#endif  // TENURE_CHECK_SHARED_SETTINGS_H_
