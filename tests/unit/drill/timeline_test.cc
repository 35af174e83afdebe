#include "lab/drill/timeline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/drill/story.h"

namespace tenure::drill {
namespace {

using story::kStale;
using story::Pause;
using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

std::size_t Count(const std::string& text, const std::string& piece) {
  std::size_t count = 0;
  for (std::size_t at = text.find(piece); at != std::string::npos;
       at = text.find(piece, at + 1)) {
    ++count;
  }
  return count;
}

std::string Drawn(StoreOutcome outcome) {
  auto events = Pause(outcome, 9);
  Verdict verdict = Judge(events, kStale, "");
  return TimelineSvg(story::Result(std::move(events), std::move(verdict)));
}

TEST(TimelineSvg, HasABandForEachStretchWithItsGeneration) {
  const std::string svg = Drawn(StoreOutcome::kRefused);
  EXPECT_EQ(Count(svg, "class=\"band "), 5U);
  EXPECT_THAT(
      svg,
      AllOf(
          HasSubstr(
              "class=\"band held c0\" data-who=\"one\" data-generation=\"3\""),
          HasSubstr(
              "class=\"band held c1\" data-who=\"two\" data-generation=\"9\""),
          HasSubstr("class=\"band frozen c0\" data-who=\"one\"")));
}

TEST(TimelineSvg, MarksTheStaleWriteAndWhatBecameOfIt) {
  EXPECT_THAT(Drawn(StoreOutcome::kRefused),
              AllOf(HasSubstr("class=\"mark refused stale c0\""),
                    HasSubstr("3 REFUSED: the store has 9")));
  EXPECT_THAT(Drawn(StoreOutcome::kAccepted),
              AllOf(HasSubstr("class=\"mark accepted stale c0\""),
                    HasSubstr("3 accepted: an invoice is LOST")));
}

TEST(TimelineSvg, ShowsTheStoresTokenAsItRises) {
  const std::string svg = Drawn(StoreOutcome::kRefused);
  EXPECT_EQ(Count(svg, "class=\"token "), 2U);
  // Without a fence the old holder's write takes the place of the newer one.
  EXPECT_EQ(Count(Drawn(StoreOutcome::kAccepted), "class=\"token "), 3U);
}

TEST(TimelineSvg, NumbersTheStepsThatArePrintedBelow) {
  auto events = Pause(StoreOutcome::kRefused, 9);
  DrillEvent fault = story::Event(500, "one", story::Kind::kFault);
  fault.text = "one is <paused>";
  events.push_back(fault);
  ASSERT_EQ(Steps(events).size(), 1U);
  const std::string svg = TimelineSvg(story::Result(events, {}));
  EXPECT_EQ(Count(svg, "<g class=\"step fault\">"), 1U);
  EXPECT_THAT(svg, AllOf(HasSubstr("one is &lt;paused&gt;"),
                         Not(HasSubstr("<paused>"))));
}

TEST(TimelineSvg, NamesFromOutsideAreNoMarkup) {
  const std::string bad = "\"><script>";
  const std::string svg =
      TimelineSvg(story::Result({story::Certain(1, 0, bad, "held", 2)}, {}));
  EXPECT_THAT(svg, Not(HasSubstr("<script>")));
}

TEST(TimelineSvg, WhatHasNoAnswerIsNotDrawnAsRefused) {
  auto events = Pause(StoreOutcome::kRefused, 9);
  const std::size_t crosses =
      Count(TimelineSvg(story::Result(events, {})), "\"cross\"");
  // Under way when the drill ended.
  story::Add(&events, {story::Asked(5990, "two", 9, "two-9-2",
                                    StoreOutcome::kUnknown, 0)[0]});
  const std::string svg = TimelineSvg(story::Result(events, {}));
  EXPECT_EQ(Count(svg, "\"cross\""), crosses);
  EXPECT_EQ(Count(svg, "class=\"mark unknown "), 1U);
}

TEST(TimelineSvg, EachGenerationOfOnePodHasItsOwnColour) {
  std::vector<DrillEvent> events =
      story::Asked(1, "one", 9, "never held", StoreOutcome::kRefused, 40);
  for (const int generation : {41, 49}) {
    const int at = generation * 100;
    events.push_back(story::Certain(at, at, "one", "held", generation));
    story::Add(&events, story::Asked(at, "one", generation, std::to_string(at),
                                     StoreOutcome::kAccepted, generation));
  }
  EXPECT_THAT(TimelineSvg(story::Result(events, {})),
              AllOf(HasSubstr("held c0"), HasSubstr("held c1"),
                    HasSubstr("token c0"), HasSubstr("token c1")));
}

TEST(TimelineSvg, OnlyDamageIsRed) {
  EXPECT_THAT(Drawn(StoreOutcome::kAccepted),
              AllOf(HasSubstr("token lost"), HasSubstr("damage")));
  EXPECT_THAT(Drawn(StoreOutcome::kRefused),
              AllOf(Not(HasSubstr("lost")), Not(HasSubstr("damage"))));
}

TEST(TimelineSvg, StepsOfOneMomentReadFromLeftToRightInsideThePicture) {
  const DrillEvent last = story::Event(6000, "one", story::Kind::kNote);
  EXPECT_THAT(TimelineSvg(story::Result({last, last}, {}), kPhoneWidth),
              AllOf(HasSubstr(R"(x="317.0" y="14.0" class="number">1<)"),
                    HasSubstr(R"(x="338.0" y="14.0" class="number">2<)")));
}

TEST(TimelineSvg, ALongGenerationIsLeftOutOfABarThatIsTooShort) {
  const auto drawn = [](int until) {
    return TimelineSvg(
        story::Result({story::Certain(0, 0, "one", "held", 9999999999),
                       story::Certain(until, until, "one", "")},
                      {}));
  };
  EXPECT_THAT(drawn(3000), HasSubstr("\"label\">9999999999<"));
  EXPECT_THAT(drawn(300), Not(HasSubstr("\"label\"")));
}

TEST(TimelineSvg, OfNothingIsStillAPicture) {
  EXPECT_THAT(TimelineSvg(story::Result({}, {})),
              AllOf(HasSubstr("<svg"), HasSubstr("</svg>")));
}

}  // namespace
}  // namespace tenure::drill
