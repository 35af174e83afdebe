#include "sidecar/exec/fence/postgres_sql.h"

#include <gtest/gtest.h>

#include <string_view>

namespace tenure::fence {
namespace {

TEST(PostgresLockName, EncodesAllButPrintableAscii) {
  using std::string_view_literals::operator""sv;
  EXPECT_EQ(PostgresLockName("shop", "export:1/2,!~"),
            "shop:lock:export:1/2,!~");
  EXPECT_EQ(PostgresLockName("shop", "% \n\0\x7Fé"sv),
            "shop:lock:%25%20%0A%00%7F%C3%A9");
}

TEST(PostgresShardName, HasTheCount) {
  EXPECT_EQ(PostgresShardName("shop", 7, 64), "shop:shard:7-of-64");
}

}  // namespace
}  // namespace tenure::fence
