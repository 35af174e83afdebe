#include "lab/planning/plan_picture.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <sstream>
#include <string>
#include <vector>

#include "lab/planning/lease_plan.h"
#include "lab/planning/plan_text.h"
#include "sidecar/core/authority/renewal_schedule.h"
#include "sidecar/support/base/duration_text.h"
#include "sidecar/support/base/instant.h"
#include "sidecar/support/base/text.h"

namespace tenure::planning {
namespace {

constexpr double kDesktopWidth = 960;
constexpr double kPhoneWidth = 400;
constexpr double kMargin = 10;
constexpr double kLeft = 100;
constexpr double kFirstLabel = 86;  // labels of the moments, a row for each
constexpr double kRow = 19;
constexpr double kHolder = 160;
constexpr double kNext = 206;
constexpr double kFit = 252;
constexpr double kLane = 34;
constexpr double kAxis = 304;
constexpr double kLegend = 364;
constexpr double kVerdictLine = 18;
constexpr double kCharacter = 7.6;  // wide, about

constexpr char kHeld[] = "#2f8f5b";
constexpr char kUncertain[] = "#d99a1c";
constexpr char kStandby[] = "#c9ced6";
constexpr char kNextHolder[] = "#3b6fb6";
constexpr char kInk[] = "#1d2430";
constexpr char kAlarm[] = "#b3261e";
constexpr char kOnAmber[] = "#201800";  // in the dark, too
// Replaces these colours when the viewer uses dark mode.
constexpr char kDark[] =
    "<style>@media(prefers-color-scheme:dark){"
    "[fill=\"#1d2430\"]{fill:#e8eaee}[stroke=\"#1d2430\"]{stroke:#a0a8b4}"
    "[stroke=\"#fff\"],.paper{stroke:#14171c;fill:#14171c}"
    "text[stroke=\"#fff\"]{fill:#e8eaee}"
    "[fill=\"#c9ced6\"]{fill:#3a4250}text[fill=\"#b3261e\"]{fill:#ff8a80}"
    "}</style>\n";

struct Segment {
  const char* name;
  Duration length;
  const char* color;
};

double TextWidth(const std::string& text) {
  return kCharacter * static_cast<double>(text.size());
}

// What is drawn, and how long it is altogether.
class Drawing {
 public:
  Drawing(Duration whole, double width) : whole_(whole), width_(width) {}

  double width() const { return width_; }

  double X(Duration at) const {
    const double share = static_cast<double>(std::min(at, whole_).count()) /
                         static_cast<double>(whole_.count());
    return kLeft + (width_ - kMargin - kLeft) * share;
  }

  void Text(double x, double y, const std::string& text, const char* extra) {
    body_ += "<text x=\"" + DecimalText(x) + "\" y=\"" + DecimalText(y) +
             "\" " + extra + ">" + HtmlEscaped(text) + "</text>\n";
  }

  // From one moment to another, named inside where the name fits.
  void Band(double y, Duration from, Duration to, const char* color,
            const std::string& name, const char* name_color) {
    const double x = X(from);
    const double width = X(to) - x;
    if (width <= 0) return;
    body_ += "<rect x=\"" + DecimalText(x) + "\" y=\"" + DecimalText(y) +
             "\" width=\"" + DecimalText(width) + "\" height=\"" +
             DecimalText(kLane) + "\" fill=\"" + color + "\"><title>" +
             HtmlEscaped(name + ": " + TimeText(from) + " to " + TimeText(to)) +
             "</title></rect>\n";
    if (width < TextWidth(name) + 8) return;
    const std::string extra =
        std::string("text-anchor=\"middle\" fill=\"") + name_color + "\"";
    Text(x + width / 2, y + kLane / 2 + 5, name, extra.c_str());
  }

  void Line(double x, double from, double to, const char* style) {
    body_ += "<line x1=\"" + DecimalText(x) + "\" x2=\"" + DecimalText(x) +
             "\" y1=\"" + DecimalText(from) + "\" y2=\"" + DecimalText(to) +
             "\" " + style + "/>\n";
  }

  void Raw(const std::string& text) { body_ += text; }

  const std::string& body() const { return body_; }

 private:
  const Duration whole_;
  const double width_;
  std::string body_;
};

std::vector<Segment> Needs(const LeasePlan& plan) {
  const PlanInputs& in = plan.inputs;
  return {{"renew interval", plan.times.renew_interval, "#5b8def"},
          {"p99 work", in.p99_work, "#7a5bd0"},
          {"p99 pause", in.p99_pause, "#c25b9e"},
          {"network delay", in.max_network_delay, "#e07a4b"},
          {"jitter", plan.jitter, "#f0b27a"},
          {"safety margin", plan.safety_margin, "#8aa7a0"}};
}

Duration TakeOver(const LeasePlan& plan) {
  return TakeOverWait(plan.times.lease_duration_seconds, plan.times.drift_ppm);
}

Duration Whole(const LeasePlan& plan) {
  const Duration longest =
      std::max(plan.survival.recovery, plan.minimum + plan.jitter);
  return longest + longest / 8;
}

void DrawMoments(const LeasePlan& plan, Drawing* drawing) {
  struct Mark {
    const char* name;
    Duration at;
  };
  // The last is the highest, so that no line crosses the name of another.
  const std::array<Mark, 4> marks{{{"another may hold", TakeOver(plan)},
                                   {"valid_until", ValidFor(plan.times)},
                                   {"renew_by", plan.times.renew_deadline},
                                   {"renew_at", plan.times.renew_interval}}};
  double y = kFirstLabel;
  for (const Mark& mark : marks) {
    drawing->Line(drawing->X(mark.at), y - 12, kAxis,
                  "stroke=\"#1d2430\" stroke-dasharray=\"3 3\"");
    y += kRow;
  }
  // Over all lines, on white: valid_until is close to what follows it.
  const std::string halo =
      "stroke=\"#fff\" stroke-width=\"4\" stroke-linejoin=\"round\" "
      "paint-order=\"stroke\"";
  y = kFirstLabel;
  for (const Mark& mark : marks) {
    const double x = drawing->X(mark.at);
    const std::string name = std::string(mark.name) + "  " + TimeText(mark.at);
    // Left of its line, where no other line is, unless it would be cut off.
    const bool left = x > TextWidth(name);
    const std::string extra = halo + (left ? " text-anchor=\"end\"" : "");
    drawing->Text(
        left ? x - 6 : std::min(x + 6, drawing->width() - TextWidth(name)), y,
        name, extra.c_str());
    y += kRow;
  }
}

void DrawLanes(const LeasePlan& plan, Drawing* drawing) {
  const Duration end = Whole(plan);
  const Duration valid = ValidFor(plan.times);
  drawing->Text(kLeft - 10, kHolder + 22, "holder", "text-anchor=\"end\"");
  drawing->Band(kHolder, Duration{0}, plan.times.renew_deadline, kHeld, "held",
                "#fff");
  drawing->Band(kHolder, plan.times.renew_deadline, valid, kUncertain,
                "uncertain", kOnAmber);
  drawing->Band(kHolder, valid, end, kStandby, "standby", kInk);
  drawing->Text(kLeft - 10, kNext + 22, "next holder", "text-anchor=\"end\"");
  drawing->Band(kNext, Duration{0}, TakeOver(plan), kStandby,
                "waits, if no renewal comes", kInk);
  drawing->Band(kNext, TakeOver(plan), end, kNextHolder, "acquires", "#fff");
  drawing->Text(kLeft - 10, kFit + 22, "must fit", "text-anchor=\"end\"");
  Duration at{0};
  for (const Segment& part : Needs(plan)) {
    drawing->Band(kFit, at, at + part.length, part.color, part.name, "#fff");
    at += part.length;
  }
  if (!plan.enough) {
    drawing->Band(kFit, std::max(valid, Duration{0}), at, kAlarm,
                  "does not fit", "#fff");
  }
}

// A round tick interval that divides `whole` into at most `most_ticks` steps.
Duration TickStep(Duration whole, int most_ticks) {
  constexpr int kHour = 3600;
  for (const int step : {1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1800}) {
    if (whole / std::chrono::seconds(step) <= most_ticks) {
      return std::chrono::seconds(step);
    }
  }
  Duration step = std::chrono::seconds(kHour);
  for (int i = 0; whole / step > most_ticks; ++i) {
    step = i % 3 == 1 ? step / 2 * 5 : step * 2;  // 1, 2, 5, 10, 20, 50 ... h
  }
  return step;
}

void DrawAxis(const LeasePlan& plan, Drawing* drawing) {
  const Duration whole = Whole(plan);
  drawing->Raw("<path d=\"M" + DecimalText(kLeft) + " " + DecimalText(kAxis) +
               "H" + DecimalText(drawing->X(whole)) +
               "\" stroke=\"#1d2430\" fill=\"none\"/>\n");
  const Duration step =
      TickStep(whole, drawing->width() < kDesktopWidth ? 3 : 10);
  for (Duration at{0}; at <= whole; at += step) {
    const double x = drawing->X(at);
    drawing->Line(x, kAxis, kAxis + 5, "stroke=\"#1d2430\"");
    const std::string name = TimeText(at);
    const double half = TextWidth(name) / 2;
    drawing->Text(std::min(x, drawing->width() - half), kAxis + 20, name,
                  "text-anchor=\"middle\"");
  }
  drawing->Text(drawing->X(whole), kAxis + 42,
                "time since the last renewal was sent", "text-anchor=\"end\"");
}

// Returns where it ends.
double DrawLegend(const LeasePlan& plan, Drawing* drawing) {
  constexpr double kColumn = 270;
  double x = kLeft;
  double y = kLegend;
  for (const Segment& part : Needs(plan)) {
    if (part.length == Duration{0}) continue;
    if (x + kColumn > drawing->width()) {
      x = kLeft;
      y += kRow;
    }
    drawing->Raw("<rect x=\"" + DecimalText(x) + "\" y=\"" + DecimalText(y) +
                 "\" width=\"12\" height=\"12\" fill=\"" + part.color +
                 "\"/>\n");
    drawing->Text(x + 18, y + 11,
                  std::string(part.name) + "  " + TimeText(part.length), "");
    x += kColumn;
  }
  return y + kRow + kMargin;
}

std::string Title(const LeasePlan& plan) {
  return TimeText(std::chrono::seconds(plan.times.lease_duration_seconds)) +
         " lease: who may write when";
}

// Draws the title and the verdict. Returns how far the rest must move down.
double DrawHead(const LeasePlan& plan, Drawing* drawing) {
  const double size =
      std::min(19.0, 12 * drawing->width() / TextWidth(Title(plan)));
  const std::string title =
      "font-size=\"" + DecimalText(size) + R"(" font-weight="600")";
  drawing->Text(kMargin, 34, Title(plan), title.c_str());
  double y = 55;
  const auto columns = static_cast<std::size_t>(drawing->width() / 8.3);
  for (const std::string& line : WrappedLines(Verdict(plan), columns)) {
    drawing->Text(kMargin, y, line,
                  plan.enough ? "fill=\"#1d2430\"" : "fill=\"#b3261e\"");
    y += kVerdictLine;
  }
  return y - kVerdictLine - 55;
}

std::string Svg(const LeasePlan& plan, double width) {
  Drawing drawing(Whole(plan), width);
  const double lower = DrawHead(plan, &drawing);
  drawing.Raw("<g transform=\"translate(0 " + DecimalText(lower) + ")\">\n");
  DrawMoments(plan, &drawing);  // first: the bars cover its lines
  DrawLanes(plan, &drawing);
  DrawAxis(plan, &drawing);
  const double bottom = DrawLegend(plan, &drawing);
  drawing.Raw("</g>\n");
  return "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 " +
         DecimalText(width) + " " + DecimalText(bottom + lower) +
         "\" role=\"img\" font-family=\"system-ui, sans-serif\" "
         "font-size=\"14\" fill=\"#1d2430\">\n<title>" +
         HtmlEscaped(Title(plan)) + "</title>\n<desc>" +
         HtmlEscaped(Verdict(plan)) +
         "</desc>\n<rect class=\"paper\" width=\"100%\" height=\"100%\" "
         "fill=\"#fff\"/>\n" +
         kDark + drawing.body() + "</svg>\n";
}

// Text for 80 columns as paragraphs that a browser can wrap. A line indented by
// two is a row of a table; a gap in it separates cells.
std::string Reflowed(const std::string& text) {
  std::istringstream lines(HtmlEscaped(text));
  std::string html = "<p>";
  for (std::string line; std::getline(lines, line);) {
    if (line.empty()) html += "</p><p>";
    if (line.find_first_not_of(' ') == 2) html += "</p><p class=\"row\">";
    line.erase(0, line.find_first_not_of(' '));
    while (line.contains("   ")) line.erase(line.find("   "), 1);
    if (!line.empty()) html += line + " ";
  }
  return html + "</p>";
}

}  // namespace

std::string PlanSvg(const LeasePlan& plan) { return Svg(plan, kDesktopWidth); }

std::string PlanHtml(const LeasePlan& plan) {
  return "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n"
         "<meta charset=\"utf-8\"/>\n"
         "<meta name=\"viewport\" content=\"width=device-width\"/>\n<title>" +
         HtmlEscaped(Title(plan)) +
         "</title>\n<style>\n"
         ":root { color-scheme: light dark; }\n"
         "body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem;\n"
         "       font-family: system-ui, sans-serif; color: #1d2430; }\n"
         "svg { width: 100%; height: auto; }\n"
         "pre { padding: 1rem; overflow-x: auto; background: #f4f5f7; }\n"
         ".phone { display: none; max-width: 32rem; margin: auto; }\n"
         ".row { margin: .3rem 0 0 2ch; text-indent: -2ch;\n"
         "       font: 13px monospace; white-space: pre-wrap; }\n"
         "@media (max-width: 800px) {\n"
         "  body > svg, pre { display: none; } .phone { display: block; } }\n"
         "@media (prefers-color-scheme: dark) {\n"
         "  body { background: #14171c; color: #e8eaee; }\n"
         "  pre { background: #1b1f26; } }\n"
         "</style>\n</head>\n<body>\n" +
         PlanSvg(plan) + "<pre>" + HtmlEscaped(PlanText(plan)) +
         "</pre>\n<div class=\"phone\">" + Svg(plan, kPhoneWidth) +
         Reflowed(PlanText(plan)) + "</div>\n</body>\n</html>\n";
}

}  // namespace tenure::planning
