#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "sidecar/support/yaml/write.h"
#include "tests/unit/inject/manifests.h"

namespace tenure::inject {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr char kMarker[] =
    "apiVersion: tenure.dev/v1\nkind: NeedsTenureInject\nmetadata: {name: m}\n";

TEST(Marker, TheOutputIsThatOfAnInputWithoutIt) {
  const std::string pod = "---\n" + PodText(kLease);
  const std::string marker = std::string("---\n# Source: a.yaml\n") + kMarker;
  EXPECT_EQ(Output(marker + pod + marker), Output(pod));
  EXPECT_EQ(Output(kMarker + pod), Output(pod));
  const std::string injected = Output(pod);
  EXPECT_EQ(Output(injected + marker), injected);
}

TEST(Marker, ItIsRemovedFromListsAndFromJson) {
  const auto list = [](const Node& item) {
    Node made = Literal("{apiVersion: v1, kind: List}");
    made.Set("items", Node::List({item}));
    return made;
  };
  const std::string pod = WriteJson(Literal(PodText(kLease)));
  const Node marker = Literal(kMarker);
  EXPECT_EQ(Output(pod + WriteJson(marker)), Output(pod));
  const std::vector<Node> roots =
      Roots(Output(pod + WriteJson(list(list(marker)))));
  ASSERT_EQ(roots.size(), 2U);
  EXPECT_EQ(roots[1], list(Literal("{apiVersion: v1, kind: List, items: []}")));
}

TEST(Marker, ItRefusesAnInputInWhichNothingIsInjected) {
  const std::string text = PodText("") + "---\n" + kMarker;
  EXPECT_THAT(Refusal(text), AllOf(HasSubstr("(NeedsTenureInject/m): no "
                                             "workload was injected"),
                                   HasSubstr("remove this document")));
  Options options = TestOptions();
  options.annotations["lease"] = "a";
  EXPECT_THAT(Output(text, options), Not(HasSubstr("NeedsTenureInject")));
}

TEST(Marker, ASkippedOneAndAnotherGroupsKindRemain) {
  const std::string pod = PodText(kLease) + "---\n";
  Options options = TestOptions();
  options.skipped = {"NeedsTenureInject/m"};
  EXPECT_THAT(Output(pod + kMarker, options), HasSubstr(kMarker));
  const std::string other = "apiVersion: a.b/v1\nkind: NeedsTenureInject\n";
  EXPECT_THAT(Output(pod + other), HasSubstr(other));
}

}  // namespace
}  // namespace tenure::inject
