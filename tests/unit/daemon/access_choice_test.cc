#include "sidecar/kubernetes/cluster/access_choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include <cstdlib>
#include <filesystem>
#include <string>

#include "sidecar/config/load_settings.h"
#include "sidecar/config/settings.h"
#include "sidecar/kubernetes/access/api_access.h"
#include "tests/unit/access/scratch_folder.h"

namespace tenure::daemon {
namespace {

using config::Settings;

// Nothing is dialled here: the test only reads the choice.
class ChooseAccessTest : public testing::Test {
 protected:
  ChooseAccessTest() {
    folder_.Write("token", "pod");
    folder_.Write("ca.crt", "CA");
    folder_.Write("namespace", "own");
    ::setenv("KUBECONFIG", file_.c_str(), 1);
    for (const auto& [name, value] : pod_) {
      ::setenv(name.c_str(), value.c_str(), 1);
    }
  }
  ~ChooseAccessTest() override {
    ::unsetenv("KUBECONFIG");
    for (const auto& [name, value] : pod_) ::unsetenv(name.c_str());
  }

  // "TOKEN in NAMESPACE"
  std::string Choice(cluster::Caller caller,
                     const std::string& origin = "default") {
    const auto opened = cluster::OpenAccess(settings_, {{"namespace", origin}},
                                            pod_, caller, folder_.Path(""));
    if (!opened) return opened.error().message;
    return opened->source->Current()->bearer_token + " in " +
           opened->name_space;
  }

  const access::ScratchFolder folder_;
  const std::string file_ = folder_.Write(
      "config",
      "current-context: x\n"
      "contexts: [{name: x, context: {cluster: c, user: u, namespace: team}}]\n"
      "clusters: [{name: c, cluster: {server: 'http://127.0.0.1:1'}}]\n"
      "users: [{name: u, user: {token: file}}]\n");
  const config::Environment pod_{{"KUBERNETES_SERVICE_HOST", "127.0.0.1"},
                                 {"KUBERNETES_SERVICE_PORT", "1"}};
  Settings settings_;
};

TEST_F(ChooseAccessTest, OnlyASidecarPrefersItsServiceAccount) {
  EXPECT_EQ(Choice(cluster::Caller::kSidecar), "pod in own");
  EXPECT_EQ(Choice(cluster::Caller::kDirectExec), "file in team");
  EXPECT_EQ(Choice(cluster::Caller::kSubcommand), "file in team");
  std::filesystem::remove(file_);
  EXPECT_EQ(Choice(cluster::Caller::kDirectExec), "pod in own");
}

TEST_F(ChooseAccessTest, WithoutATokenItIsAKubeconfig) {
  std::filesystem::remove(folder_.Path("token"));
  EXPECT_EQ(Choice(cluster::Caller::kSidecar), "file in team");
}

TEST_F(ChooseAccessTest, WhatWasNamedWins) {
  settings_.kubeconfig = file_;
  EXPECT_EQ(Choice(cluster::Caller::kSidecar), "file in team");
  settings_ = Settings{};
  settings_.context = "x";
  EXPECT_EQ(Choice(cluster::Caller::kSidecar), "file in team");
  settings_.name_space = "given";
  EXPECT_EQ(Choice(cluster::Caller::kDirectExec, "TENURE_NAMESPACE"),
            "file in given");
  EXPECT_EQ(Choice(cluster::Caller::kDirectExec, "POD_NAMESPACE"),
            "file in team");
  EXPECT_EQ(Choice(cluster::Caller::kSidecar, "POD_NAMESPACE"),
            "file in given");
}

TEST(DescribeAccess, IsAUrl) {
  access::ApiAccess access;
  access.host = "fd00::1";
  access.port = 6443;
  access.path_prefix = "/k8s";
  EXPECT_EQ(cluster::DescribeAccess(access), "https://[fd00::1]:6443/k8s");
  access.tls = false;
  access.host = "api.example";
  EXPECT_EQ(cluster::DescribeAccess(access), "http://api.example:6443/k8s");
}

TEST(OpenAccess, WithoutAKubeconfigEveryWayIsTold) {
  // Read by KubeconfigAccess itself.
  ASSERT_EQ(setenv("KUBECONFIG", "/nonexistent/config", 1), 0);
  const auto opened =
      cluster::OpenAccess({}, {}, {}, cluster::Caller::kSidecar);
  ASSERT_FALSE(opened.has_value());
  EXPECT_THAT(opened.error().message, testing::HasSubstr("--kubeconfig"));
  EXPECT_THAT(opened.error().message, testing::HasSubstr("service account"));
}

TEST(OpenAccess, ASubcommandWithoutAKubeconfigIsPointedToTheDevServer) {
  for (const char* const file : {"/nonexistent/config", "/dev/null"}) {
    ASSERT_EQ(setenv("KUBECONFIG", file, 1), 0);
    const auto opened =
        cluster::OpenAccess({}, {}, {}, cluster::Caller::kSubcommand);
    ASSERT_FALSE(opened.has_value());
    EXPECT_THAT(opened.error().message,
                testing::HasSubstr("tenure dev --kubeconfig-out"));
  }
}

}  // namespace
}  // namespace tenure::daemon
