#include "sidecar/manifests/workload/wrapped_checks.h"

#include <algorithm>
#include <string_view>

#include "sidecar/support/base/text.h"

namespace tenure::workload {
namespace {

// Kubernetes takes 32 bits, so that a product of two settings cannot overflow.
std::int64_t LivenessProbeSetting(const yaml::Node& container,
                                  std::string_view prefix) {
  for (const auto& word : Items(container, "livenessProbe.exec.command")) {
    if (!word.text.starts_with(prefix)) continue;
    const auto value =
        ReadNumber<std::int32_t>(word.text.substr(prefix.size()));
    return std::max(value.value_or(0), 0);
  }
  return 0;
}

}  // namespace

std::vector<std::string> ReadinessWords(const yaml::Node& container) {
  std::vector<std::string> words;
  for (const auto& word : Items(container, "readinessProbe.exec.command")) {
    if (word.text.starts_with("--startup=") ||
        word.text.starts_with("--readiness=")) {
      words.push_back(word.text);
    }
  }
  return words;
}

std::int64_t LivenessDelay(const yaml::Node& container) {
  return LivenessProbeSetting(container, "--liveness=delay=");
}

std::int64_t StartupAllowance(const yaml::Node& container) {
  return LivenessProbeSetting(container, "--startup=delay=") +
         (LivenessProbeSetting(container, "--startup=period=") *
          LivenessProbeSetting(container, "--startup=failures="));
}

}  // namespace tenure::workload
