// The input is the annotation of a Lease that lists attempts.
#include <string>
#include <string_view>

#include "sidecar/core/status/attempts.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

void AttemptsAnnotation(std::string_view bytes) {
  const status::Attempts read = status::ReadAttempts(bytes);
  Expect(read.size() <= status::kMaxAttempts, "the list is bounded", bytes);
  for (const status::Attempt& one : read) {
    Expect(one.cause.size() <= status::kMaxCause && !one.cause.contains('\n'),
           "a cause is one short line", bytes);
  }
  const std::string text = status::AttemptsText(read);
  Expect(status::AttemptsText(status::ReadAttempts(text)) == text,
         "what was written is read back", bytes);
}

}  // namespace tenure::fuzz
