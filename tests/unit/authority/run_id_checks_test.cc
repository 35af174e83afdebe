#include "sidecar/authority/run_id_checks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

namespace tenure {
namespace {

using testing::HasSubstr;

TEST(RunIdChecks, NameTheMistakeInAnId) {
  for (const auto& [id, mistake] :
       {std::pair{"", "is empty"}, std::pair{"a$(DAY)", "unexpanded"},
        std::pair{"a${DAY}", "unexpanded"}, std::pair{"a$_day", "unexpanded"},
        std::pair{"a$DAY", "unexpanded"}, std::pair{"{{.day}}", "unexpanded"},
        std::pair{"`date`", "unexpanded"}, std::pair{"a b", "not a valid"},
        std::pair{"bill:", "begins or ends"},
        std::pair{"-bill", "begins or ends"}}) {
    EXPECT_THAT(RunIdError(id, "the id"), HasSubstr(mistake)) << id;
  }
  EXPECT_EQ(RunIdError("bill:2026-11-29", "the id"), "");
  EXPECT_EQ(RunIdError("costs:$5", "the id"), "");
  EXPECT_EQ(RunIdError("-1002", "the id"), "");
}

TEST(RunIdChecks, DoubtAnIdWithAnEmptyOrNullPart) {
  for (const char* id :
       {"day:%F", "day::1", "day:null", "None/1", "a.undefined"}) {
    EXPECT_TRUE(MayLackAValue(id)) << id;
  }
  for (const char* id :
       {"bill", "bill:2026-11-29", "s3://bucket/nullable", "-1002"}) {
    EXPECT_FALSE(MayLackAValue(id)) << id;
  }
}

}  // namespace
}  // namespace tenure
