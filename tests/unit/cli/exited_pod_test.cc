#include "sidecar/admin/exited_pod.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

namespace tenure::cli {
namespace {

nlohmann::json FailedPod() {
  return nlohmann::json::parse(R"({
    "metadata": {"name": "a", "uid": "u1"},
    "spec": {"initContainers": [{}], "containers": [{}]},
    "status": {"phase": "Failed",
      "initContainerStatuses": [{"state": {"terminated": {"reason": "Error"}}}],
      "containerStatuses": [{"state": {"terminated": {"exitCode": 137}}}]}})");
}

TEST(PodHasExited, IsTrueOnlyForTheHoldersOwnPod) {
  EXPECT_TRUE(admin::PodHasExited(FailedPod().dump(), "a_u1_00ff"));
  EXPECT_FALSE(admin::PodHasExited(FailedPod().dump(), "a_u0_00ff"));
  EXPECT_FALSE(
      admin::PodHasExited(R"({"kind": "Status", "code": 404})", "a_u1_00ff"));
}

TEST(PodHasExited, IsFalseWhileAProcessMayRun) {
  for (const char* status :
       {R"({"phase": "Running"})",
        R"({"conditions": [{"reason": "DeletionByPodGC"}]})",
        R"({"containerStatuses": null})",
        R"({"containerStatuses": [{"state": {"running": {}}}]})",
        R"({"initContainerStatuses": [{"state": {"running": {}}}]})",
        R"({"containerStatuses": [{"state":
              {"terminated": {"reason": "ContainerStatusUnknown"}}}]})"}) {
    nlohmann::json pod = FailedPod();
    pod["status"].merge_patch(nlohmann::json::parse(status));
    EXPECT_FALSE(admin::PodHasExited(pod.dump(), "a_u1_00ff")) << status;
  }
}

}  // namespace
}  // namespace tenure::cli
