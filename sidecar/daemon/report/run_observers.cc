#include "sidecar/daemon/report/run_observers.h"

#include <utility>

#include "sidecar/kubernetes/kube/attempts_codec.h"

namespace tenure::report {
namespace {

class KeyRuns : public GroupStore {
 public:
  KeyRuns(std::unique_ptr<GroupStore> store, Reporter* reporter)
      : store_(std::move(store)), reporter_(reporter) {}

  void Start(const group::Request& request,
             std::function<void(group::Response)> done) override {
    // Only a write to a Lease of runs has any.
    if (request.object.runs.empty()) {
      return store_->Start(request, std::move(done));
    }
    store_->Start(request,
                  [this, results = kube::RecordedRunsOf(request.object.results),
                   done = std::move(done)](group::Response response) {
                    if (response.result) reporter_->OnResultsStored(results);
                    done(std::move(response));
                  });
  }

  void Watch(std::uint64_t version,
             std::function<void(group::Event)> sink) override {
    store_->Watch(version, std::move(sink));
  }

  void StopWatch() override { store_->StopWatch(); }

 private:
  const std::unique_ptr<GroupStore> store_;
  Reporter* const reporter_;
};

}  // namespace

std::unique_ptr<GroupStore> ObserveKeyRuns(std::unique_ptr<GroupStore> store,
                                           Reporter* reporter) {
  return std::make_unique<KeyRuns>(std::move(store), reporter);
}

}  // namespace tenure::report
