#include "sidecar/manifests/inject/refusal.h"

#include <algorithm>
#include <utility>

#include "sidecar/manifests/inject/annotate.h"
#include "sidecar/support/base/text.h"

namespace tenure::inject {

Refusal::Causes& Refusal::Add(const Object& object, std::string line) {
  Causes& causes = causes_[object.index];
  causes.place = object.Place();
  if (std::ranges::count(causes.lines, line) == 0) {
    causes.lines.push_back(std::move(line));
  }
  return causes;
}

std::string Refusal::AsFlag(
    const Object& object,
    const std::optional<workload::Annotation>& remedy) const {
  if (!remedy || !object.IsNamedByFlags()) return "";
  return " (pass " + FlagFor(*remedy, object, options_) + " to do so)";
}

void Refusal::AddError(const Object& object, const std::string& error) {
  Add(object, error + AsFlag(object, assumptions_.Repair(object, error)));
}

void Refusal::AddOnce(const Object& object, const std::string& error) {
  if (!std::exchange(added_once_, true)) Add(object, error);
}

void Refusal::AddHazard(const Object& object, const workload::Outline& outline,
                        const workload::Hazard& hazard) {
  workload::Hazard shown = hazard;
  shown.remedy += AsFlag(object, hazard.annotation);
  // One flag for each, because a comma or a space would split a list of them.
  if (object.takes_accept_flag) {
    shown.remedy += ". To accept it, pass --accept=" + hazard.name;
  }
  Causes& causes = Add(object, shown.Text());
  causes.annotations_field = outline.field_prefix + "metadata.annotations";
  causes.to_accept.insert(outline.accepted.begin(), outline.accepted.end());
  causes.to_accept.insert(hazard.name);
  if (hazard.annotation) assumptions_.Add(object, *hazard.annotation);
}

std::string Refusal::Text() const {
  std::vector<std::string> lines;
  for (const auto& [index, causes] : causes_) {
    for (const std::string& line : causes.lines) {
      lines.push_back(causes.place + line);
    }
    if (causes.to_accept.empty()) continue;
    lines.push_back(causes.place + "if that is intended, put this line into " +
                    causes.annotations_field + ": " +
                    workload::AcceptLine(causes.to_accept));
  }
  return Joined(lines, "\n");
}

}  // namespace tenure::inject
