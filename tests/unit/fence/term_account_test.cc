#include "sidecar/exec/fence/term_account.h"

#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>

#include "sidecar/exec/fence/account_sql.h"

namespace tenure::fence {
namespace {

TEST(DerivedSecret, IsHmacSha256) {  // RFC 4231, test case 2
  EXPECT_EQ(DerivedSecret("Jefe", "what do ya want for nothing?"),
            "5BDCC146BF60754E6A042426089575C75A003F089D2739839DEC58B964EC3843");
  EXPECT_NE(DerivedSecret("", "a"), DerivedSecret("", "b"));
}

TEST(GiveAccount, ReplacesEachFormAndKeepsAllOtherText) {
  struct Piece {
    const char* written;
    const char* given;
  };
  constexpr std::array<Piece, 9> kPieces = {{{"TENURE_DB_USER", "u"},
                                             {"$TENURE_DB_USER", "u"},
                                             {"${TENURE_DB_PASSWORD}", "p"},
                                             {"$(TENURE_DB_PASSWORD)", "p"},
                                             {"TENURE_DB_PASSWORD", "p"},
                                             {"TENURE_DB_", "TENURE_DB_"},
                                             {"$HOME", "$HOME"},
                                             {"@", "@"},
                                             {"\n\\", "\n\\"}}};
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    std::string written;
    std::string given;
    for (auto count = random() % 8; count > 0; --count) {
      const Piece& piece = kPieces.at(random() % kPieces.size());
      written += piece.written;
      given += piece.given;
    }
    config::Environment environment = {{"URL", written}};
    ASSERT_EQ(RefersToAccount(environment), written != given)
        << "seed " << seed;
    GiveAccount({"u", "p"}, &environment);
    ASSERT_EQ(environment, (config::Environment{{"URL", given},
                                                {kUserVariable, "u"},
                                                {kPasswordVariable, "p"}}))
        << "seed " << seed;
  }
}

TEST(MysqlLiteral, IsHexadecimalUnlessTheTextIsPlain) {
  EXPECT_EQ(MysqlLiteral("billing_job-1.a"), "'billing_job-1.a'");
  EXPECT_EQ(MysqlLiteral(""), "''");
  EXPECT_EQ(MysqlLiteral("'\\/"), "X'275C2F'");
}

}  // namespace
}  // namespace tenure::fence
