#include "sidecar/core/authority/policy/run_recorder.h"

#include <algorithm>

#include "sidecar/support/base/rfc3339.h"

namespace tenure {

void RunRecorder::Record(const std::string& id, int code) {
  std::erase_if(unrecorded_,
                [&id](const FinishedRun& run) { return run.id == id; });
  if (unrecorded_.size() >= kMostNewRuns)
    unrecorded_.erase(unrecorded_.begin());
  unrecorded_.push_back({id, FormatMicroTime(kernel_.now().wall),
                         std::string(PodOf(kernel_.options().identity)), code});
  if (code == 0) renewal_due_ = true;
}

std::optional<RunLog> RunRecorder::Annotation() const {
  if (unrecorded_.empty()) return std::nullopt;
  return WithRuns(unrecorded_, kernel_.record().runs);
}

void RunRecorder::OnSent(const Request& request) {
  std::erase_if(writes_, [this](const Write& write) {
    return std::ranges::count(kernel_.own_writes().unsettled(), write.request,
                              &SentRequest::id) == 0;
  });
  if (request.write.runs)
    writes_.push_back({request.id, *request.write.runs, unrecorded_});
}

std::optional<bool> RunRecorder::OnEffects(const Effects& effects) {
  if (!kernel_.holding()) {
    newer_.reset();
    renewal_due_ = false;
    if (kernel_.role() != Role::kReleasing) unrecorded_.clear();
  } else if (effects.change == Effects::Change::kRenewed) {
    newer_.reset();
    const auto write =
        std::ranges::find(writes_, effects.request, &Write::request);
    if (write != writes_.end()) return OnWritten(*write);
  } else if (effects.role_before == Role::kHolding && !newer_ &&
             effects.before && IsOlder(kernel_.record(), *effects.before)) {
    newer_ = effects.before->runs;
  }
  return std::nullopt;
}

bool RunRecorder::OnWritten(const Write& write) {
  const auto written = [&write](const FinishedRun& run) {
    return std::ranges::find(write.added, run) != write.added.end();
  };
  renewal_due_ = std::ranges::any_of(unrecorded_, [&](const FinishedRun& run) {
    return run.code == 0 && !written(run);
  });
  if (kernel_.record().runs != write.log) return false;
  std::erase_if(unrecorded_, written);
  return true;
}

bool RunRecorder::IsDone(const std::string& id) const {
  const auto run = std::ranges::find(unrecorded_, id, &FinishedRun::id);
  return run == unrecorded_.end() ? WasDone(id, Recorded()) : run->code == 0;
}

}  // namespace tenure
