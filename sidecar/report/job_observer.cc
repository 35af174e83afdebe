#include "sidecar/report/job_observer.h"

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "sidecar/authority/input.h"
#include "sidecar/base/error.h"
#include "sidecar/base/instant.h"
#include "sidecar/group/api.h"
#include "sidecar/group/job_record.h"
#include "sidecar/group/names.h"
#include "sidecar/kube/group_codec.h"

namespace tenure::report {
namespace {

using RequestVerb = group::Request::Verb;

class JobObserver : public GroupStore {
 public:
  JobObserver(std::unique_ptr<GroupStore> store, const std::string& group,
              std::function<void(JobHints)> report)
      : store_(std::move(store)),
        names_(group, &kube::GroupHash),
        report_(std::move(report)) {}

  void Start(const group::Request& request,
             std::function<void(group::Response)> done) override {
    const group::Object& object = request.object;
    std::function<void(const group::Response&)> observe;
    if (request.verb == RequestVerb::kList) {
      observe = [this](const group::Response& response) { OnPage(response); };
    } else if (request.verb == RequestVerb::kDelete) {
      if (names_.KindOf(object.name) == group::Kind::kMember) {
        observe = [this](const group::Response& response) {
          if (MayBeApplied(response)) ReportAll();
        };
      }
    } else if (request.verb != RequestVerb::kRead && object.job != nullptr) {
      observe = [this, key = object.job->key](const group::Response& response) {
        OnWrite(key, response);
      };
    }
    if (!observe) return store_->Start(request, std::move(done));
    store_->Start(request, [observe = std::move(observe),
                            done = std::move(done)](group::Response response) {
      observe(response);
      done(std::move(response));
    });
  }

  void Watch(std::uint64_t version,
             std::function<void(group::Event)> sink) override {
    store_->Watch(version, [this, sink = std::move(sink)](group::Event event) {
      OnEvent(event);
      sink(std::move(event));
    });
  }

  void StopWatch() override { store_->StopWatch(); }

 private:
  struct SeenJob {
    std::uint64_t version = 0;
    std::optional<WallTime> overdue;
    bool own = false;  // this member has sent the newest write
  };

  static bool MayBeApplied(const group::Response& response) {
    return response.result ||
           response.result.error().code == ErrorCode::kOutcomeUnknown;
  }

  void OnPage(const group::Response& response) {
    if (!response.result) return;
    // Versions may have fallen, and deletions were not seen.
    if (std::exchange(listed_, response.result->next_page.empty())) {
      seen_.clear();
    }
    for (const group::Object& object : response.result->objects) {
      Remember(object);
    }
    if (listed_) ReportAll();
  }

  void OnWrite(const std::string& key, const group::Response& response) {
    if (!MayBeApplied(response)) return;
    if (response.result) Remember(response.result->objects.front());
    // A write without a response may be applied after the report's read.
    if (const auto seen = seen_.find(key); seen != seen_.end()) {
      seen->second.own = true;
    }
    report_({{key, {.changed = true, .overdue = std::nullopt}}});
  }

  void OnEvent(const group::Event& event) {
    const group::Object& object = event.object;
    if (object.job == nullptr) return;
    const std::string& key = object.job->key;
    const auto seen = seen_.find(key);
    const SeenJob before = seen == seen_.end() ? SeenJob{} : seen->second;
    if (object.version <= before.version) return;
    const bool deleted = event.kind == WatchEvent::Kind::kDeleted;
    if (deleted) {
      seen_.erase(key);
    } else {
      Remember(object);
    }
    if (before.own &&
        (deleted || before.overdue != group::OverdueAt(*object.job))) {
      report_({{key, {.changed = true, .overdue = std::nullopt}}});
    }
  }

  void Remember(const group::Object& object) {
    if (object.job == nullptr) return;
    const std::string& key = object.job->key;
    if (!seen_.contains(key) && seen_.size() >= kMaxPublishedJobs) return;
    seen_[key] = {object.version, group::OverdueAt(*object.job), false};
  }

  void ReportAll() {
    JobHints hints;
    for (const auto& [key, job] : seen_) hints[key] = {false, job.overdue};
    if (!hints.empty()) report_(std::move(hints));
  }

  const std::unique_ptr<GroupStore> store_;
  const group::Names names_;
  const std::function<void(JobHints)> report_;
  std::map<std::string, SeenJob> seen_;  // by key
  bool listed_ = true;                   // the next page begins a list
};

}  // namespace

std::unique_ptr<GroupStore> ObserveJobs(std::unique_ptr<GroupStore> store,
                                        const std::string& group,
                                        std::function<void(JobHints)> report) {
  return std::make_unique<JobObserver>(std::move(store), group,
                                       std::move(report));
}

}  // namespace tenure::report
