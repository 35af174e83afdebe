#include "sidecar/core/authority/run_id_checks.h"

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
        std::pair{"a$DAY", "unexpanded"}, std::pair{"a$day", "unexpanded"},
        std::pair{"{{.day}}", "unexpanded"}, std::pair{"`date`", "unexpanded"},
        std::pair{"a b", "not a valid"}, std::pair{"bill:", "begins or ends"},
        std::pair{"-bill", "begins or ends"}}) {
    EXPECT_THAT(RunIdError(id, "the id"), HasSubstr(mistake)) << id;
  }
}

TEST(RunIdChecks, AcceptEveryIdThatCanDifferBetweenRuns) {
  for (const char* id :
       {"bill", "bill:2026-11-29", "costs:$5", "costs$", "-1002", "-100:42",
        "2001:db8::", "bill:2026-11-29:", "dQwxwWgXc-", "Outer$Inner:7"}) {
    EXPECT_EQ(RunIdError(id, "the id"), "") << id;
  }
}

TEST(RunIdChecks, DoubtAnIdWithAnEmptyOrNullPart) {
  for (const char* id : {"day:%F",
                         "day::1",
                         "day:null",
                         "None/1",
                         "a.undefined",
                         "%DATE%",
                         "day:%Y%m%d",
                         "day:%FT%T",
                         "s3-backup:",
                         "Bill::",
                         "Bill::eu",
                         "bill::EU",
                         "-Bill",
                         "day=",
                         "monthlyBillingRun-",
                         "/data/",
                         "/data//a.csv",
                         "/data/.csv",
                         "s3://",
                         "s3:/",
                         "aGVsbG8gd29ybGQ=:",
                         "bill::aGVsbG8gd29ybGQ=",
                         "DAILY-BILLING-null",
                         "bill:-",
                         "s3:///a.csv",
                         "s3://null/a",
                         "7%"}) {
    EXPECT_TRUE(MayLackAValue(id)) << id;
  }
}

TEST(RunIdChecks, DoubtAKeyOnlyForAClearSign) {
  for (const char* key : {"mail:", "mail:undefined", "None/7", "mail:$(USER)",
                          "mail:[object Object]"}) {
    EXPECT_TRUE(KeyLacksAValue(key)) << key;
  }
  for (const char* key : {"", "mail:7", "name:O'Brien", "a::b", "/data/"}) {
    EXPECT_FALSE(KeyLacksAValue(key)) << key;
  }
}

TEST(RunIdChecks, TrustPathsTokensAndClassNames) {
  for (const char* id :
       {"bill", "bill:2026-11-29", "s3://bucket/nullable", "-1002", "chat:-7",
        "/data/a.csv", "load:/data/a.csv", "./a.csv", "../in/a.csv",
        "file:///data/a.csv", "a%20b", "a%0Ab", "Mail::Digest:7",
        "aGVsbG8gd29ybGQ=", "msg:q83v//7cuphUMhA+/Q==", "-Nx3aB_9kLmQ--pZ",
        "video:dQw4w9WgXc-", "video:dQw4w9WgX-", "a%20"}) {
    EXPECT_FALSE(MayLackAValue(id)) << id;
  }
}

}  // namespace
}  // namespace tenure
