// The JSON text of the annotation tenure.dev/job.
//
// Thread safety: pure functions.
#ifndef TENURE_KUBE_JOB_CODEC_H_
#define TENURE_KUBE_JOB_CODEC_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/group/job_record.h"

namespace tenure::kube {

inline constexpr char kJobAnnotation[] = "tenure.dev/job";
inline constexpr std::size_t kMaxJobBytes = 8192;

// The text has at most kMaxJobBytes. If it must, it leaves out the error texts
// of the oldest results, and then those results.
std::string EncodeJob(const group::JobRecord& record);

// Nothing if `text` is no such record. Unknown fields are ignored.
std::optional<group::JobRecord> DecodeJob(std::string_view text);

}  // namespace tenure::kube

#endif  // TENURE_KUBE_JOB_CODEC_H_
