// The pod annotations of Tenure: which exist, and where one is misspelt.
// Each is also a flag of `tenure inject`.
//
// Thread safety: pure functions.
#ifndef TENURE_WORKLOAD_ANNOTATIONS_H_
#define TENURE_WORKLOAD_ANNOTATIONS_H_

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::workload {

inline constexpr char kAnnotationPrefix[] = "tenure.dev/";

struct AnnotationSpec {
  enum class Scope : std::uint8_t {
    kPod,
    kExec,       // needs tenure.dev/exec
    kContainer,  // the same, and NAME.CONTAINER overrides NAME
  };

  const char* name;  // without the prefix
  Scope scope;
  const char* value;  // what the help calls it
  const char* help;
  const char* choices = "";  // "wrap|keep"; "" for free text
};

std::span<const AnnotationSpec> AnnotationTable();

// A value for an annotation, whose name has no prefix. Flags join the pod's.
struct Annotation {
  std::string name;
  std::string value;

  friend bool operator==(const Annotation&, const Annotation&) = default;
};

// The entry for "exec" or "exec-flags.app"; null if there is none.
const AnnotationSpec* FindAnnotation(std::string_view name);

// The name of the annotation that `key` is or misspells; "" if there is none.
std::string IntendedAnnotation(std::string_view key);

// Whether `key` is one of these annotations, or a misspelling of one.
bool ResemblesAnnotation(std::string_view key);

// An error in the form "field: problem".
std::unexpected<Error> FieldError(std::string_view field,
                                  std::string_view problem);
std::unexpected<Error> AnnotationError(std::string_view name,
                                       std::string_view problem);

// In quotes, on one line and shortened, for messages.
std::string Quoted(std::string_view text);

}  // namespace tenure::workload

#endif  // TENURE_WORKLOAD_ANNOTATIONS_H_
