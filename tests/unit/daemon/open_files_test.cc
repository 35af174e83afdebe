#include "sidecar/daemon/open_files.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdint>

namespace tenure::daemon {
namespace {

using testing::AllOf;
using testing::HasSubstr;

TEST(OpenFiles, WhateverTheLimitReadersLeaveAReserve) {
  for (const std::size_t leases : {std::size_t{1}, std::size_t{64}}) {
    for (std::int64_t limit = 0; limit < 4096; ++limit) {
      const auto readers = ShareOf(limit, 20, leases);
      if (!readers) continue;
      EXPECT_LE(*readers,
                limit - 20 - 48 - 6 * static_cast<std::int64_t>(leases))
          << limit;
      EXPECT_GE(*readers, 20) << limit;
    }
  }
}

TEST(OpenFiles, MoreThanEnoughChangesNothing) {
  EXPECT_EQ(ShareOf(1'000'000, 20, 1), 5 * 256);
}

TEST(OpenFiles, TheUsualSoftLimitSuffices) {
  EXPECT_TRUE(ShareOf(1024, 20, 64).has_value());
  EXPECT_TRUE(ShareOf(256, 10, 1).has_value());
}

TEST(OpenFiles, TooFewAreRefusedWithTheNumberNeeded) {
  const auto readers = ShareOf(64, 4, 1);
  ASSERT_FALSE(readers.has_value());
  EXPECT_THAT(readers.error().message,
              AllOf(HasSubstr("at least 78 open files"),
                    HasSubstr("the limit is 64"), HasSubstr("ulimit -n")));
}

TEST(OpenFiles, ThatAreFreeAreCountedByOpeningThem) {
  EXPECT_TRUE(CheckFreeFiles(4).has_value());
  rlimit before{};
  ASSERT_EQ(getrlimit(RLIMIT_NOFILE, &before), 0);
  // The three lowest that are free: between them there may be inherited ones.
  const std::array<int, 3> lowest = {dup(0), dup(0), dup(0)};
  for (const int fd : lowest) close(fd);
  ASSERT_GE(lowest.back(), 0);
  const rlimit few{static_cast<rlim_t>(lowest.back()) + 1, before.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
  const auto free = CheckFreeFiles(16);
  ASSERT_EQ(setrlimit(RLIMIT_NOFILE, &before), 0);
  ASSERT_FALSE(free.has_value());
  EXPECT_THAT(free.error().message,
              AllOf(HasSubstr("cannot open 16 more files"),
                    HasSubstr("only 3 are free"), HasSubstr("ulimit -n")));
}

}  // namespace
}  // namespace tenure::daemon
