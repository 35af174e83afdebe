#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <malloc.h>
#include <stdlib.h>

#include <cstddef>
#include <filesystem>
#include <fstream>
#include <ios>
#include <string>
#include <string_view>
#include <utility>

#include "sidecar/support/cron/embedded_zones.h"
#include "tests/unit/cron/firings.h"

namespace tenure::cron {
namespace {

std::string Noon(std::string_view zone) {
  return Firings("0 12 * * *", zone, "2027-01-01T00:00", 1);
}

TEST(TimeZone, EveryEmbeddedZoneLoads) {
  EXPECT_GT(EmbeddedZones().size(), 500);
  for (const EmbeddedZone& zone : EmbeddedZones()) {
    EXPECT_EQ(Refusal("@daily", zone.name), "accepted");
  }
  EXPECT_EQ(Noon("Asia/Kolkata"), "2027-01-01T06:30");
  EXPECT_EQ(Noon("Asia/Calcutta"), "2027-01-01T06:30");
  EXPECT_EQ(Noon("Etc/GMT+5"), "2027-01-01T17:00");
}

TEST(TimeZone, ARefusalSuggestsAName) {
  for (const auto& [name, message] : {
           std::pair("Berlin", "did you mean Europe/Berlin?"),
           {"europe/berlin", "did you mean Europe/Berlin?"},
           {"Europe/Berln", "did you mean Europe/Berlin?"},
           {"America/New York", "did you mean America/New_York?"},
           {"utc", "did you mean Etc/UTC?"},
           {"Local", "can differ between pods"},
           {"+02:00", "use the form Area/City"},
           {"Mars/Olympus", "set TZDIR"},
       }) {
    EXPECT_THAT(Refusal("@daily", name), testing::HasSubstr(message));
  }
}

// NOLINTBEGIN(concurrency-mt-unsafe): the tests have one thread.
class ZoneFolder : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "zones-XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    folder_ = pattern;
    ::setenv("TZDIR", folder_.c_str(), 1);
  }
  void TearDown() override {
    ::unsetenv("TZDIR");
    std::filesystem::remove_all(folder_);
  }

  // Writes the first `size` bytes of Tokyo's file.
  void Write(const std::string& name, std::size_t size = 100'000) const {
    std::filesystem::create_directories((folder_ / name).parent_path());
    for (const EmbeddedZone& zone : EmbeddedZones()) {
      if (std::string_view(zone.name) != "Asia/Tokyo") continue;
      std::ofstream(folder_ / name, std::ios::binary)
          << ZoneFile(zone).substr(0, size);
    }
  }
  std::string PathOf(const std::string& name) const { return folder_ / name; }

 private:
  std::filesystem::path folder_;
};
// NOLINTEND(concurrency-mt-unsafe)

TEST_F(ZoneFolder, ItReplacesTheEmbeddedZones) {
  Write("Europe/Berlin");
  Write("Mars/Olympus");
  EXPECT_EQ(Noon("Europe/Berlin"), "2027-01-01T03:00");
  EXPECT_EQ(Noon("Mars/Olympus"), "2027-01-01T03:00");
  EXPECT_EQ(Noon(""), "2027-01-01T12:00");
}

TEST_F(ZoneFolder, AMissingOrDamagedFileIsAnError) {
  Write("Europe/Rome", 100);
  for (const char* name : {"Europe/Paris", "Europe/Rome"}) {
    EXPECT_THAT(Noon(name),
                testing::HasSubstr(PathOf(name) + "; correct TZDIR"));
  }
}

TEST_F(ZoneFolder, OnlyZoneNamesAreRead) {
  Write("Asia/Tokyo");
  Write("localtime");
  for (const std::string& name :
       {PathOf("Asia/Tokyo"), std::string("Asia/Tokyo\0x", 12),
        std::string("Asia/../Asia/Tokyo"), std::string("Asia//Tokyo"),
        std::string("Asia"), std::string(".."), std::string("localtime"),
        std::string("file:Asia/Tokyo"), std::string("Fixed/UTC+01:00:00")}) {
    EXPECT_THAT(Noon(name), testing::StartsWith("expected an IANA time zone"));
  }
}

TEST(TimeZone, UnknownNamesAreNotRemembered) {
  const std::size_t before = ::mallinfo2().uordblks;
  for (int i = 0; i < 1000; ++i) {
    ASSERT_NE(Refusal("@daily", "Unknown/Zone" + std::to_string(i)),
              "accepted");
  }
  EXPECT_LT(::mallinfo2().uordblks, before + 20'000);
}

}  // namespace
}  // namespace tenure::cron
