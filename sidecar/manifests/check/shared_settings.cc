#include "sidecar/manifests/check/shared_settings.h"

#include <array>

#include "sidecar/manifests/check/json_path.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/http/json.h"

namespace tenure::check {
namespace {

struct Setting {
  const char* field;
  const char* flag;
};

constexpr auto kSettings = std::to_array<Setting>({
    {"preset", "preset"},
    {"rideOut", "ride-out"},
    {"readinessPolicy", "readiness-policy"},
});

}  // namespace

SharedSettings SettingsOfTenure(const nlohmann::json& tenure) {
  SharedSettings settings;
  for (const auto& [field, flag] : kSettings) {
    const std::string value = http::TextMember(At(tenure, {"spec"}), field);
    if (value.empty()) continue;
    const Result<Duration> time = ParseDuration(value);
    settings[flag] = time ? FlagText(*time) : value;
  }
  return settings;
}

SharedSettings SettingsOfSidecar(const workload::Process& sidecar) {
  const auto visible = workload::ReadVisibleSettings(sidecar);
  if (visible.from_file || sidecar.has_env_from) return {};
  const config::Settings& own = visible.loaded.settings;
  SharedSettings settings = {
      {"preset", own.ride_out ? "" : own.preset},
      {"ride-out", own.ride_out ? FlagText(*own.ride_out) : ""},
      {"readiness-policy", own.readiness_policy}};
  for (const std::string& flag : visible.unknown) settings.erase(flag);
  return settings;
}

std::vector<workload::Hazard> FindIgnoredSettings(const std::string& tenure,
                                                  const SharedSettings& wanted,
                                                  const SharedSettings& used) {
  std::vector<workload::Hazard> found;
  for (const auto& [field, flag] : kSettings) {
    if (!wanted.contains(flag) || !used.contains(flag)) continue;
    const std::string& value = wanted.at(flag);
    if (value == used.at(flag)) continue;
    found.push_back(workload::MakeHazard(
        "ignored-setting", "metadata.annotations",
        {field, tenure, std::string("--") + flag + "=" + value}));
    if (value == "holder") {
      found.back().remedy +=
          ", but only if the workload has no rolling updates";
    }
  }
  return found;
}

}  // namespace tenure::check
