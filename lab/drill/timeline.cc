#include "lab/drill/timeline.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lab/drill/drill_run.h"
#include "lab/drill/event.h"
#include "lab/drill/report_text.h"
#include "lab/drill/verdict.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::drill {
namespace {

constexpr double kLeft = 54;
constexpr double kRight = 12;
constexpr double kTop = 42;  // the numbers of the steps
constexpr double kLane = 66;
constexpr double kBand = 26;
constexpr double kStore = 86;
constexpr double kAxis = 30;
constexpr int kColours = 8;  // c0 to c7 in page_style.h

std::string Tag(const std::string& name, const std::string& attributes) {
  return "<" + name + " " + attributes + "/>";
}

std::string TextAt(double x, double y, const std::string& kind,
                   std::string_view text) {
  return "<text x=\"" + DecimalText(x) + "\" y=\"" + DecimalText(y) +
         "\" class=\"" + kind + "\">" + HtmlEscaped(text) + "</text>";
}

std::string Line(double x1, double y1, double x2, double y2,
                 const std::string& kind) {
  return Tag("line", "x1=\"" + DecimalText(x1) + "\" y1=\"" + DecimalText(y1) +
                         "\" x2=\"" + DecimalText(x2) + "\" y2=\"" +
                         DecimalText(y2) + "\" class=\"" + kind + "\"");
}

// Whether `text` fits into a bar, at the size of a label.
bool Fits(const std::string& text, double width) {
  constexpr double kDigit = 7.6;
  constexpr double kMargin = 10;
  return width > kMargin + kDigit * static_cast<double>(text.size());
}

const char* BandName(Band::Kind kind) {
  switch (kind) {
    case Band::Kind::kHeld:
      return "held";
    case Band::Kind::kUncertain:
      return "uncertain";
    case Band::Kind::kStandby:
      return "standby";
    case Band::Kind::kFrozen:
      return "frozen";
  }
  return "standby";
}

class Picture {
 public:
  Picture(const DrillResult& drill, double width)
      : drill_(drill),
        width_(width),
        attempts_(Attempts(drill.events)),
        end_(std::max(InSeconds(drill.took), 0.1)) {
    for (const DrillEvent& event : drill.events) {
      if (event.kind == DrillEventKind::kCertainty && event.generation != 0) {
        generations_.insert(event.generation);
      }
      if (!event.who.empty() && !lanes_.contains(event.who)) {
        const auto number = static_cast<int>(lanes_.size());
        lanes_[event.who] = number;
      }
    }
    store_y_ = kTop + kLane * static_cast<double>(lanes_.size());
    height_ = store_y_ + kStore + kAxis;
  }

  std::string Svg() {
    std::string body = Axis() + StepLines() + Lanes() + Store();
    for (const Attempt& attempt : attempts_) body += Mark(attempt);
    return "<svg viewBox=\"0 0 " + DecimalText(width_) + " " +
           DecimalText(height_) + "\" role=\"img\" aria-label=\"" +
           HtmlEscaped(Spoken()) + "\">" + body + "</svg>\n";
  }

 private:
  std::string Spoken() const {
    return "Timeline of the drill " + drill_.name + ": " +
           DrillOutcomeName(drill_.verdict.outcome) + ", " + drill_.verdict.why;
  }

  double X(Duration at) const {
    const double share = std::clamp(InSeconds(at) / end_, 0.0, 1.0);
    return kLeft + share * (width_ - kLeft - kRight);
  }
  double LaneY(const std::string& who) const {
    return kTop + kLane * lanes_.at(who);
  }
  // By rank, because generations skip values.
  std::string Colour(std::int64_t generation) const {
    const auto rank = std::distance(generations_.begin(),
                                    generations_.lower_bound(generation));
    return "c" + std::to_string(rank % kColours);
  }

  std::string Axis() const {
    double step = 0.5;
    for (const double next : {1.0, 2.0, 5.0, 10.0, 20.0, 60.0, 120.0, 600.0}) {
      if (end_ / step > std::min(width_ / 60, 12.0)) step = next;
    }
    std::string text;
    const double bottom = height_ - kAxis;
    for (int i = 0; step * i <= end_ && i < 200; ++i) {
      const double x = X(std::chrono::duration_cast<Duration>(
          std::chrono::duration<double>(step * i)));
      text += Line(x, kTop - 6, x, bottom, "grid");
      text += TextAt(x, bottom + 18, "tick", DecimalText(step * i) + " s");
    }
    return text;
  }

  std::string Lanes() const {
    std::string text;
    for (const auto& [who, number] : lanes_) {
      text += TextAt(0, LaneY(who) + 18, "lane", who);
    }
    for (const Band& band : Bands(drill_.events, drill_.took)) {
      if (!lanes_.contains(band.who)) continue;
      const double from = X(band.from);
      const double width = std::max(X(band.ended) - from, 0.8);
      const double y = LaneY(band.who);
      std::string name = BandName(band.kind);
      std::string label = band.kind == Band::Kind::kFrozen ? "paused" : "";
      if (band.generation != 0) label = std::to_string(band.generation);
      text +=
          "<g class=\"band " + name + " " + Colour(band.generation) +
          "\" data-who=\"" + HtmlEscaped(band.who) + "\" data-generation=\"" +
          std::to_string(band.generation) + "\"><title>" +
          HtmlEscaped(band.who + ": " + name + " from " +
                      SecondsText(band.from) + " to " +
                      SecondsText(band.ended)) +
          "</title>" +
          Tag("rect", "x=\"" + DecimalText(from) + "\" y=\"" + DecimalText(y) +
                          "\" width=\"" + DecimalText(width) + "\" height=\"" +
                          DecimalText(kBand) + "\" rx=\"3\"");
      if (!label.empty() && Fits(label, width)) {
        text += TextAt(from + width / 2, y + 18, "label", label);
      }
      text += "</g>";
    }
    return text;
  }

  std::string StepLines() const {
    std::string text;
    const std::vector<DrillEvent> steps = Steps(drill_.events);
    const auto count = static_cast<double>(steps.size());
    const double gap = std::min(21.0, width_ / (count + 1));
    const double y = 10;
    double x = 0;
    int number = 0;
    for (const DrillEvent& step : steps) {
      const double at = X(step.at);
      // In one row: clear of the previous number, with room for the rest.
      x = std::min(std::max(at, x + gap),
                   width_ - kRight - gap * (count - number - 1));
      const std::string kind =
          step.kind == DrillEventKind::kFault ? "step fault" : "step";
      text += Line(x, y + 9, at, kTop - 6, kind) +
              Line(at, kTop - 6, at, store_y_ + 22, kind);
      text += "<g class=\"" + kind + "\"><title>" + HtmlEscaped(step.text) +
              "</title>" +
              Tag("circle", "cx=\"" + DecimalText(x) + "\" cy=\"" +
                                DecimalText(y) + "\" r=\"9\"") +
              TextAt(x, y + 4, "number", std::to_string(++number)) + "</g>";
    }
    return text;
  }

  // The token that the store knows, from each acceptance on.
  std::string Store() const {
    std::string text = TextAt(0, store_y_ + 40, "lane", "store");
    std::int64_t token = 0;
    std::int64_t highest = 0;
    std::string damage;
    Duration from{0};
    const auto segment = [&](Duration to) {
      if (token == 0) return;
      const double x = X(from);
      const double width = std::max(X(to) - x, 1.0);
      const bool lost = token < highest && !DamageText(drill_).empty();
      if (lost && damage.empty()) damage = Damage(x);
      text += "<g class=\"token " + (lost ? "lost" : Colour(token)) + "\">" +
              Tag("rect", "x=\"" + DecimalText(x) + "\" y=\"" +
                              DecimalText(store_y_ + 22) + "\" width=\"" +
                              DecimalText(width) + "\" height=\"" +
                              DecimalText(kBand) + "\"");
      const std::string label = std::to_string(token);
      if (Fits(label, width)) {
        text += TextAt(x + width / 2, store_y_ + 40, "label", label);
      }
      text += "</g>";
    };
    for (const Attempt& attempt : attempts_) {
      if (attempt.outcome != StoreOutcome::kAccepted ||
          !lanes_.contains(attempt.who) || attempt.generation == token) {
        continue;
      }
      segment(attempt.answered);
      // Without a fence a lower one writes over a higher one.
      token = attempt.generation;
      highest = std::max(highest, token);
      from = attempt.answered;
    }
    segment(drill_.took);
    return damage + text;
  }

  // From `x` to the end: later writes do not bring the lost one back.
  std::string Damage(double x) const {
    return Tag("rect", "class=\"damage\" x=\"" + DecimalText(x) + "\" y=\"" +
                           DecimalText(store_y_ + 2) + "\" width=\"" +
                           DecimalText(width_ - kRight - x + 4) +
                           "\" height=\"56\" rx=\"3\"");
  }

  // What became of the stale write: below the store, as near to it as fits.
  std::string Callout(const Attempt& stale) const {
    const bool refused = stale.outcome == StoreOutcome::kRefused;
    const bool lost =
        stale.outcome == StoreOutcome::kAccepted && !DamageText(drill_).empty();
    std::string words = std::to_string(stale.generation) + " ";
    words += refused ? "REFUSED: the store has " + std::to_string(stale.token)
                     : OutcomeName(stale.outcome);
    if (lost) words += ": an invoice is LOST";
    const double letters = 0.62 * static_cast<double>(words.size());
    const double size = std::min(18.0, width_ / letters);
    const double half = size * letters / 2;
    const double x = std::max(half, std::min(X(stale.tried), width_ - half));
    const char* kind = lost ? "verdict lost" : "verdict";
    return "<g font-size=\"" + DecimalText(size) + "\">" +
           TextAt(x, store_y_ + 78, refused ? "verdict safe" : kind, words) +
           "</g>";
  }

  std::string Mark(const Attempt& attempt) const {
    if (!lanes_.contains(attempt.who)) return "";
    const double x = X(attempt.tried);
    const double y = LaneY(attempt.who) + kBand + 12;
    const bool stale = attempt.id == drill_.stale_id;
    const std::string outcome = OutcomeName(attempt.outcome);
    std::string text =
        "<g class=\"mark " + outcome + (stale ? " stale " : " ") +
        Colour(attempt.generation) + "\" data-generation=\"" +
        std::to_string(attempt.generation) + "\"><title>" +
        HtmlEscaped(attempt.who + ": " + attempt.op + " under generation " +
                    std::to_string(attempt.generation) + ", " + outcome +
                    (attempt.token != 0
                         ? ", the store knows " + std::to_string(attempt.token)
                         : "")) +
        "</title>";
    if (stale) text += Line(x, y, x, store_y_ + 22, "flight");
    text += Sign(attempt.outcome, x, y, 3.2, 5);
    if (stale) {
      text += Sign(attempt.outcome, x, store_y_ + 11, 8, 8) + Callout(attempt);
    }
    return text + "</g>";
  }

  // A cross for what was refused; what has no answer yet is a ring, by its
  // class.
  static std::string Sign(StoreOutcome outcome, double x, double y, double dot,
                          double cross) {
    if (outcome == StoreOutcome::kRefused) return Cross(x, y, cross);
    return Tag("circle", "cx=\"" + DecimalText(x) + "\" cy=\"" +
                             DecimalText(y) + "\" r=\"" + DecimalText(dot) +
                             "\"");
  }

  static std::string Cross(double x, double y, double r) {
    return Line(x - r, y - r, x + r, y + r, "cross") +
           Line(x - r, y + r, x + r, y - r, "cross");
  }

  const DrillResult& drill_;
  const double width_;
  const std::vector<Attempt> attempts_;
  const double end_;                    // seconds
  std::map<std::string, int> lanes_;    // by contender: its place
  std::set<std::int64_t> generations_;  // those that a pod held
  double store_y_ = 0;
  double height_ = 0;
};

}  // namespace

std::vector<DrillEvent> Steps(const std::vector<DrillEvent>& events) {
  std::vector<DrillEvent> steps;
  for (const DrillEvent& event : events) {
    if (event.kind == DrillEventKind::kFault ||
        event.kind == DrillEventKind::kNote ||
        event.kind == DrillEventKind::kBlocked) {
      steps.push_back(event);
    }
  }
  return steps;
}

std::string TimelineSvg(const DrillResult& drill, double width) {
  return Picture(drill, width).Svg();
}

}  // namespace tenure::drill
