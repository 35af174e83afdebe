#include "sidecar/daemon/server/container_watch.h"

#include <utility>

#include "sidecar/core/work/client_grant.h"
#include "sidecar/support/os/container_init.h"

namespace tenure::server {
namespace {

// No caller can name it: the id in an unlock is never empty.
constexpr char kWorkerKey[] = "";

std::string KeyOf(const ControlRequest& work) {
  return "work " + std::to_string(work.lease) + " " +
         std::to_string(work.generation) + " " + work.run.by;
}

}  // namespace

void ContainerWatch::WatchWork(os::Descriptor pidfd,
                               const ControlRequest& work) {
  // Registrations without a supervisor's id cannot be told apart.
  if (work.run.by.empty()) return;
  ControlRequest done = work;
  done.kind = ControlRequest::Kind::kDone;
  done.failed = true;
  done.code = work::kCallerGone;
  Watch(std::move(pidfd), KeyOf(work), [this, done] { calls_->Tell(done); });
}

bool ContainerWatch::WatchGrant(os::Descriptor pidfd, const std::string& grant,
                                GrantSource* source) {
  return Watch(std::move(pidfd), grant,
               [source, grant] { source->Abandon(grant, /*told=*/true); });
}

void ContainerWatch::ForgetWork(const ControlRequest& work) {
  Forget(KeyOf(work));
}

void ContainerWatch::KeepAsWorker(const std::string& grant) {
  Forget(kWorkerKey);
  auto entry = watches_.extract(grant);
  if (entry.empty()) return;
  entry.key() = kWorkerKey;
  watches_.insert(std::move(entry));
}

bool ContainerWatch::Watch(os::Descriptor pidfd, const std::string& key,
                           http::Task end) {
  if (pidfd.get() < 0 || watches_.size() >= kMaxWatched ||
      !os::MayBeContainerInit(pidfd.get())) {
    return false;
  }
  const auto entry = watches_.emplace(key, server_);
  http::ReadWatch* const watch = &entry->second;
  const bool started =
      watch->Start(std::move(pidfd), [this, watch, end = std::move(end)] {
        std::erase_if(watches_, [watch](const auto& one) {
          return &one.second == watch;
        });
        end();
      });
  if (!started) watches_.erase(entry);
  return started;
}

void ContainerWatch::Forget(const std::string& key) {
  const auto entry = watches_.find(key);
  if (entry != watches_.end()) watches_.erase(entry);
}

}  // namespace tenure::server
