// The hazards: what can go wrong in a workload that can be injected. Each is a
// refusal or advice, unless the workload accepts it. `tenure inject`, `tenure
// check` and the chart take their names and texts from here.
//
// Thread safety: values and pure functions.
#ifndef TENURE_WORKLOAD_HAZARD_H_
#define TENURE_WORKLOAD_HAZARD_H_

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "sidecar/manifests/workload/annotations.h"
#include "sidecar/support/yaml/node.h"

namespace tenure::workload {

enum class Severity : std::uint8_t {
  kNote,     // advice; the workload may well work
  kWarning,  // advice on which `check --strict` fails
  kRefusal,  // `inject` prints no manifest, and `check` fails
};

struct HazardSpec {
  const char* name;
  Severity severity;  // the highest; a doubtful case has a lower one
  // In both, {0} and {1} stand for details of the case.
  const char* problem;
  const char* remedy;
};

std::span<const HazardSpec> HazardTable();

struct Hazard {
  // Lowers it to a note, unless the harm is `certain`.
  Hazard NoteUnless(bool certain) &&;
  // "field: problem; remedy [name]"
  std::string Text() const;

  std::string name;
  Severity severity = Severity::kNote;
  bool accepted = false;
  std::string field;
  std::string problem;
  std::string remedy;
  // What the remedy sets, if that needs no decision of the user.
  std::optional<Annotation> annotation = std::nullopt;
};

// REQUIRES: the table has `name`.
Hazard MakeHazard(std::string_view name, std::string field,
                  std::initializer_list<std::string_view> details = {});

// The pod annotation that lists accepted hazards. It has a prefix of its own,
// so earlier charts admit it, and a pod of the library chart can have it.
inline constexpr char kAcceptAnnotation[] = "check.tenure.dev/accept";

// `pod` may have any shape.
std::set<std::string> AcceptedHazards(const yaml::Node& pod);

// The annotation that accepts exactly these hazards, as a line of YAML.
std::string AcceptLine(const std::set<std::string>& names);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_HAZARD_H_
