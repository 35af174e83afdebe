#include "sidecar/config/output_format.h"

#include <gtest/gtest.h>

namespace tenure::cli {
namespace {

TEST(DocumentText, AsYamlItIsInBlocksAndInOrder) {
  EXPECT_EQ(config::DocumentText(
                R"({"lease":"on","draining":false,"remainingMs":{"toRenewBy":7},
              "leases":[{"lease":"a","margin":1.5},2],"list":[]})",
                config::OutputFormat::kYaml),
            "lease: \"on\"\n"
            "draining: false\n"
            "remainingMs:\n"
            "  toRenewBy: 7\n"
            "leases:\n"
            "  -\n"
            "    lease: \"a\"\n"
            "    margin: 1.5\n"
            "  - 2\n"
            "list: []\n");
}

TEST(DocumentText, NothingInYamlSteersATerminal) {
  EXPECT_EQ(config::DocumentText("{\"holder\":\"\\u001b[2J\\n\\u00e4\"}",
                                 config::OutputFormat::kYaml),
            "holder: \"\\u001b[2J\\nä\"\n");
  EXPECT_EQ(config::DocumentText(R"({"holder":"\u009b2J"})",
                                 config::OutputFormat::kYaml),
            "holder: \"\\u009b2J\"\n");
}

}  // namespace
}  // namespace tenure::cli
