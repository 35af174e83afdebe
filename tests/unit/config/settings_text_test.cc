#include "sidecar/config/settings_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "sidecar/config/config_file.h"
#include "sidecar/config/flag_parser.h"
#include "sidecar/config/host_facts.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/setting_table.h"
#include "sidecar/config/settings.h"
#include "sidecar/config/sidecar_setup.h"

namespace tenure::config {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

HostFacts Laptop() {
  HostFacts host;
  host.hostname = "laptop";
  host.boot_id = "boot";
  host.runtime_directory = "/run/user/1000";
  return host;
}

SidecarSetup PlanOf(const ParsedFlags& flags) {
  auto plan = MakeSetup(LoadSettings(flags, {}), Laptop());
  EXPECT_TRUE(plan.has_value()) << plan.error().front();
  return plan.value_or(SidecarSetup{});
}

SidecarSetup PlanOf(const std::vector<std::string>& arguments) {
  return PlanOf(*ParseFlags(SettingFlags(), arguments));
}

// The same plan again from the configuration it printed.
SidecarSetup Reread(const SidecarSetup& plan) {
  Problems problems;
  const GivenValues given =
      ParseConfigFile("printed", EffectiveConfig(plan), &problems);
  EXPECT_THAT(problems, IsEmpty());
  ParsedFlags flags;
  for (const auto& [flag, value] : given) flags.given[flag] = value.texts;
  return PlanOf(flags);
}

TEST(EffectiveConfig, ReadsBackAsTheSameSidecar) {
  for (const std::vector<std::string>& arguments :
       std::vector<std::vector<std::string>>{
           {"--lease=a"},
           {"--embedded"},
           {"--lease=job", "--slots=3", "--preset=fast"},
           {"--lease=b,a", "--ride-out=30s", "--foreign-contenders"},
           {"--lease=a", "--status-socket=none", "--context", "my: \"x\\y\" #",
            "--drift-allowance=0.25%", "--no-watch", "--drain-timeout=0",
            "--min-generation=7", "--lease-duration=31s"}}) {
    const SidecarSetup plan = PlanOf(arguments);
    const SidecarSetup again = Reread(plan);
    for (const SettingSpec& spec : SettingTable()) {
      EXPECT_EQ(SettingTexts(spec, again.settings),
                SettingTexts(spec, plan.settings))
          << spec.flag;
    }
    EXPECT_EQ(again.leases, plan.leases);
    EXPECT_EQ(again.status_socket, plan.status_socket);
    EXPECT_EQ(again.authority.times.max_try_limit,
              plan.authority.times.max_try_limit);
  }
}

TEST(EffectiveConfig, SaysWhereEachValueCameFrom) {
  const std::string text = EffectiveConfig(PlanOf({"--lease=a"}));
  EXPECT_THAT(text, HasSubstr("lease:  # --lease\n  - a\n"));
  EXPECT_THAT(text, HasSubstr("leaseDuration: 15s  # preset default\n"));
  EXPECT_THAT(text, HasSubstr("# rideOut: not set\n"));
  EXPECT_THAT(text, HasSubstr("probePort: 7422  # default\n"));
}

TEST(GroupsHelp, NamesEverySettingWithin80Columns) {
  const std::string help = GroupsHelp(SettingGroups());
  for (const SettingSpec& spec : SettingTable()) {
    EXPECT_THAT(help, HasSubstr(spec.flag));
  }
  EXPECT_THAT(help, HasSubstr("-n, --namespace NAMESPACE\n"));
  EXPECT_THAT(help, HasSubstr("--[no-]watch\n"));
  std::istringstream lines(help);
  for (std::string line; std::getline(lines, line);) {
    EXPECT_LE(line.size(), 80U) << line;
  }
}

std::string ConfigurationReference() {
  std::string text =
      "# Configuration\n\n"
      "Every setting of `tenure run` is a flag, an environment variable and a\n"
      "key of the YAML file given by `--config`. A flag wins over the\n"
      "environment, the environment over the file, the file over the default.\n"
      "`tenure run --print-config` prints the effective configuration, with\n"
      "where each value came from.\n\n"
      "```yaml\n"
      "apiVersion: tenure.dev/v1alpha1\n"
      "kind: SidecarConfig\n"
      "lease: [billing]\n"
      "leaseDuration: 15s\n"
      "```\n\n"
      "Unknown keys are refused. All errors are reported together, with file,\n"
      "line and column. An unknown `TENURE_` variable causes a warning, "
      "unless\n"
      "Kubernetes set it for a Service. Durations use Go syntax, plus days: "
      "`15s`,\n"
      "`1m30s`, `500ms`, `2d`, or `0` for none. Booleans are `true` or "
      "`false`;\n"
      "variables also accept `1` and `0`, and flags a `--no-` prefix.\n"
      "\n"
      "[Cluster access](rbac.md#cluster-access) explains how the cluster, "
      "identity\n"
      "and namespace are chosen.\n"
      "\n"
      "This page is generated from `sidecar/config/setting_table.cc`.\n";
  auto spec = SettingTable().begin();
  for (const FlagGroup& group : SettingGroups()) {
    text += "\n## " + group.heading + "\n";
    for (const FlagSpec& flag : group.flags) {
      text += "\n### `--" + flag.name + (flag.value.empty() ? "" : " ") +
              flag.value + "`\n\n" + flag.help + "\n\n`" +
              VariableName(flag.name) + "`, `" + FileKey(flag.name) +
              ":`. Default: " + flag.fallback + ".";
      const std::string downward = (spec++)->platform_variable;
      if (!downward.empty()) {
        text += " `" + downward +
                "`, as the downward API sets it, comes before the default.";
      }
      text += "\n";
    }
  }
  return text;
}

// TENURE_REWRITE=1 writes the page anew.
TEST(ConfigurationReference, IsThePageInDocs) {
  const std::string path =
      std::string(TENURE_SOURCE_DIR) + "/docs/reference/configuration.md";
  if (std::getenv("TENURE_REWRITE") != nullptr) {
    std::ofstream(path) << ConfigurationReference();
  }
  std::ostringstream page;
  page << std::ifstream(path).rdbuf();
  EXPECT_EQ(page.str(), ConfigurationReference())
      << "run this test with TENURE_REWRITE=1";
}

}  // namespace
}  // namespace tenure::config
