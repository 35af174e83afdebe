#include "sidecar/daemon/start_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/config/sidecar_setup.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/daemon/coordinator/snapshot_board.h"
#include "sidecar/daemon/telemetry/telemetry.h"

namespace tenure::daemon {
namespace {

using config::SidecarSetup;
using testing::HasSubstr;
using testing::Not;

SidecarSetup Plan(std::vector<std::string> leases) {
  SidecarSetup setup;
  setup.leases = std::move(leases);
  setup.authority.times = *EffectiveTimes(LeaseTimes{});
  return setup;
}

constexpr char kSocket[] = "/run/tenure/tenure.sock";

TEST(StartReport, TheCurlLinePrefersTheSocket) {
  const SidecarSetup one = Plan({"a"});
  StartFacts facts{one, "ns", "me", "http://x", false, 7421, 7422, kSocket, ""};
  EXPECT_EQ(CurlLine(facts),
            "curl --unix-socket /run/tenure/tenure.sock "
            "http://localhost/v1/generation");
  facts.status_socket = "";
  EXPECT_EQ(CurlLine(facts), "curl http://127.0.0.1:7421/v1/generation");
}

TEST(StartReport, WithSeveralLeasesTheCurlLineNamesOne) {
  const SidecarSetup two = Plan({"a", "b"});
  EXPECT_EQ(
      CurlLine({two, "ns", "me", "http://x", false, 7421, 0, kSocket, ""}),
      "curl --unix-socket /run/tenure/tenure.sock "
      "'http://localhost/v1/generation?lease=a'");
}

TEST(StartReport, WithoutAListenerThereIsNoCurlLine) {
  const SidecarSetup setup = Plan({"a"});
  EXPECT_EQ(CurlLine({setup, "ns", "me", "http://x", false, 0, 0, "", ""}), "");
}

TEST(StartReport, TextHasTheArithmeticAndWhereToLook) {
  const SidecarSetup setup = Plan({"a"});
  const std::string text =
      StartText({setup, "ns", "me", "http://x", true, 7421, 7422, kSocket, ""});
  EXPECT_THAT(text, HasSubstr("a in namespace ns on http://x\n"));
  EXPECT_THAT(text, HasSubstr("valid_until = sent + 14.85s"));
  EXPECT_THAT(text, HasSubstr("  margin      = 15s"));
  EXPECT_THAT(text, HasSubstr("port 7422\n"));
  EXPECT_THAT(text, HasSubstr("  curl --unix-socket /run/tenure/tenure.sock "));
  EXPECT_THAT(text, HasSubstr("127.0.0.1:7421"));
  EXPECT_THAT(text, HasSubstr("tenure.dev/flags: --status-tcp"));
  EXPECT_THAT(text, HasSubstr("the first is not 1"));
  EXPECT_THAT(StartText({setup, "ns", "me", "http://x", false, 7421, 7422,
                         kSocket, ""}),
              Not(HasSubstr("the first is not 1")));
}

TEST(StartReport, LogsSayTheSameInOneLineEach) {
  const SidecarSetup setup = Plan({"a"});
  SnapshotBoard board(setup.leases);
  testing::internal::CaptureStderr();
  {
    const auto telemetry = telemetry::Telemetry::New({}, &board);
    LogStart({setup, "ns", "me", "http://x", true, 7421, 0, kSocket, ""},
             telemetry.get());
    telemetry->Flush(std::chrono::seconds(30));
  }
  const std::string text = testing::internal::GetCapturedStderr();
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 3);
  EXPECT_THAT(text, HasSubstr("\"holderIdentity\":\"me\""));
  EXPECT_THAT(text, HasSubstr("\"leaseDurationMs\":15000"));
  EXPECT_THAT(text, HasSubstr("\"readGeneration\":\"curl --unix-socket"));
  EXPECT_THAT(text, Not(HasSubstr("probePort")));
}

}  // namespace
}  // namespace tenure::daemon
