#include "sidecar/kubernetes/kube/lease_request.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include "sidecar/kubernetes/access/request_policy.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/text.h"

namespace tenure::kube {
namespace {

constexpr std::chrono::milliseconds kLongestWay{250};

}  // namespace

std::string LeasesPath(const std::string& name_space) {
  return "/apis/coordination.k8s.io/v1" +
         (name_space.empty() ? "" : "/namespaces/" + name_space) + "/leases";
}

LeaseRequestText::LeaseRequestText(const std::string& name_space,
                                   const std::string& lease,
                                   std::string user_agent,
                                   const std::string& group)
    : leases_(LeasesPath(name_space)),
      lease_(lease),
      user_agent_(std::move(user_agent)),
      selector_(group.empty() ? ""
                              : "labelSelector=" +
                                    PercentEncoded(std::string(kGroupLabel) +
                                                   "=" + group)) {}

std::string LeaseRequestText::Any(
    std::shared_ptr<const access::ApiAccess> access, std::string_view method,
    std::string_view name, Duration limit, std::string_view body) {
  UseAccess(std::move(access));
  std::string text = std::string(method) + " " + access_->path_prefix + leases_;
  if (!name.empty()) text += "/" + PercentEncoded(name);
  text += "?timeout=" + ServerTimeout(limit) + headers_;
  if (!body.empty()) {
    text += "Content-Type: application/json\r\nContent-Length: " +
            std::to_string(body.size()) + "\r\n";
  }
  return text.append("\r\n").append(body);
}

std::string LeaseRequestText::Get(
    std::shared_ptr<const access::ApiAccess> access, Duration limit) {
  UseAccess(std::move(access));
  return Head("GET ", limit, "", 0) + "\r\n";
}

std::string LeaseRequestText::Put(
    std::shared_ptr<const access::ApiAccess> access, Duration limit,
    std::string_view body, bool dry_run) {
  UseAccess(std::move(access));
  std::string text =
      Head("PUT ", limit, dry_run ? "&dryRun=All" : "", body.size());
  text += "Content-Type: application/json\r\nContent-Length: ";
  text += std::to_string(body.size());
  text += "\r\n\r\n";
  text += body;
  return text;
}

std::string LeaseRequestText::List(
    std::shared_ptr<const access::ApiAccess> access, Duration limit, int most,
    std::string_view after) {
  UseAccess(std::move(access));
  return "GET " + access_->path_prefix + leases_ +
         "?limit=" + std::to_string(most) +
         (selector_.empty() ? "" : "&" + selector_) +
         (after.empty() ? "" : "&continue=" + PercentEncoded(after)) +
         "&timeout=" + ServerTimeout(limit) + headers_ + "\r\n";
}

std::string LeaseRequestText::Watch(
    std::shared_ptr<const access::ApiAccess> access,
    std::string_view resource_version, std::uint64_t seconds) {
  UseAccess(std::move(access));
  std::string text = "GET " + access_->path_prefix + leases_ + "?";
  // Ask for bookmarks only with a version. Otherwise the server assumes a
  // streaming list, which it refuses if its etcd is older than 3.4.25.
  if (!resource_version.empty()) text += "allowWatchBookmarks=true&";
  text += (selector_.empty() ? "fieldSelector=metadata.name%3D" + lease_
                             : selector_) +
          "&timeoutSeconds=" + std::to_string(seconds) + "&resourceVersion=" +
          (resource_version.empty() ? "0" : PercentEncoded(resource_version)) +
          "&watch=true";
  return text + headers_ + "\r\n";
}

void LeaseRequestText::UseAccess(
    std::shared_ptr<const access::ApiAccess> access) {
  if (access_ == access) return;
  access_ = std::move(access);
  target_ = access_->path_prefix + leases_ + "/" + lease_ + "?timeout=";
  headers_ = " HTTP/1.1\r\n" + access::HeaderLines(*access_, user_agent_);
}

std::string LeaseRequestText::Head(std::string_view method, Duration limit,
                                   std::string_view parameters,
                                   std::size_t body_size) const {
  std::string text;
  text.reserve(target_.size() + headers_.size() + body_size + 128);
  text += method;
  text += target_;
  text += ServerTimeout(limit);
  text += parameters;
  text += headers_;
  return text;
}

std::string ServerTimeout(Duration limit) {
  using std::chrono::milliseconds;
  const auto whole = std::chrono::duration_cast<milliseconds>(limit);
  // Cap the time reserved for the answer to travel: it does not grow with the
  // limit, and a webhook may need all the rest.
  const milliseconds on_its_way = std::min(whole / 8, kLongestWay);
  return std::to_string(
             std::max((whole - on_its_way).count(), milliseconds::rep{1})) +
         "ms";
}

}  // namespace tenure::kube
