#include "sidecar/kubernetes/kube/group_transport.h"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/kubernetes/kube/api_channel.h"
#include "sidecar/kubernetes/kube/group_answer.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/kubernetes/kube/watch_stream.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::kube {
namespace {

// Above the slowest write with which a member keeps its Lease by default.
constexpr Duration kRecordLimit = std::chrono::seconds(5);
constexpr Duration kPageLimit = std::chrono::seconds(15);
// With the longest keys, escaped, a page stays below the limit for JSON.
constexpr int kRecordsPerPage = 200;

// Half of all events are deletions, of which a member needs no more than this.
group::Object NameAndUidOf(std::string_view lease) {
  const std::string_view metadata = http::RawMember(lease, "metadata");
  const auto text = [metadata](std::string_view key) {
    const nlohmann::json value =
        http::JsonOrNull(http::RawMember(metadata, key));
    return value.is_string() ? value.get<std::string>() : "";
  };
  group::Object object;
  object.name = text("name");
  object.uid = text("uid");
  return object;
}

class GroupTransport : public GroupStore {
 public:
  GroupTransport(boost::asio::io_context& context, access::AccessSource* access,
                 const std::string& name_space, const std::string& group,
                 const std::string& user_agent)
      : context_(context),
        access_(access),
        name_space_(name_space),
        group_(group),
        text_(name_space, "", user_agent, group),
        watch_(NewWatchStream(context, access, tls_,
                              {name_space, "", user_agent, group},
                              os::ReadEntropy()[0])) {}

  // Only cancelling a timer can throw here, and that ends the process.
  ~GroupTransport() override {  // NOLINT(bugprone-exception-escape)
    for (const auto& channel : channels_) channel->Close();
  }

  void Start(const group::Request& request,
             std::function<void(group::Response)> done) override {
    const auto access = access_->Current();
    const bool lists = request.verb == group::Request::Verb::kList;
    const Duration limit = lists ? kPageLimit : kRecordLimit;
    const auto send = lists || request.verb == group::Request::Verb::kRead
                          ? &ApiChannel::Read
                          : &ApiChannel::Exchange;
    (IdleChannel().*send)(
        access, Text(request, access, limit), limit,
        [this, request, done = std::move(done)](const HttpOutcome& outcome) {
          if (!outcome) CloseIdleConnections();
          if (outcome && outcome->status == 401) access_->Refresh();
          done(
              {request.id, GroupAnswer(request, name_space_, group_, outcome)});
        });
  }

  void Watch(std::uint64_t version,
             std::function<void(group::Event)> sink) override {
    // The member replaces a running watch only if it has gone silent.
    if (std::exchange(watching_, true)) CloseIdleConnections();
    watch_->Start(std::to_string(version), [this, sink = std::move(sink)](
                                               WatchEvent event) {
      if (event.kind == WatchEvent::Kind::kClosed) CloseIdleConnections();
      group::Object object = event.kind == WatchEvent::Kind::kDeleted
                                 ? NameAndUidOf(event.record.document)
                                 : DecodeGroupObject(event.record.document);
      object.version =
          ReadNumber<std::uint64_t>(event.record.resource_version).value_or(0);
      sink({event.kind, std::move(object), std::move(event.message)});
    });
  }

  void StopWatch() override {
    watching_ = false;
    watch_->Stop();
  }

 private:
  std::string Text(const group::Request& request,
                   const std::shared_ptr<const access::ApiAccess>& access,
                   Duration limit) {
    const group::Object& object = request.object;
    switch (request.verb) {
      case group::Request::Verb::kCreate:
        return text_.Any(access, "POST", "", limit,
                         EncodeRecord(name_space_, group_, object));
      case group::Request::Verb::kDelete:
        return text_.Any(access, "DELETE", object.name, limit,
                         EncodeDeletion(object));
      case group::Request::Verb::kUpdate:
        return text_.Any(access, "PUT", object.name, limit,
                         EncodeUpdate(object));
      case group::Request::Verb::kRead:
        return text_.Any(access, "GET", object.name, limit, "");
      case group::Request::Verb::kList:
        break;
    }
    return text_.List(access, limit, kRecordsPerPage, request.page);
  }

  void CloseIdleConnections() {
    for (const auto& channel : channels_) channel->CloseIfIdle();
  }

  // The member limits how many are in use. A light load needs only the first.
  ApiChannel& IdleChannel() {
    const auto idle = std::ranges::find(channels_, false, &ApiChannel::busy);
    if (idle != channels_.end()) return **idle;
    return *channels_.emplace_back(std::make_shared<ApiChannel>(
        context_, access_, tls_, os::ReadEntropy()[0]));
  }

  boost::asio::io_context& context_;
  access::AccessSource* const access_;
  const std::string name_space_;
  const std::string group_;
  const std::shared_ptr<access::TlsMaterial> tls_ =
      std::make_shared<access::TlsMaterial>();
  LeaseRequestText text_;
  const std::unique_ptr<LeaseWatch> watch_;
  bool watching_ = false;
  std::vector<std::shared_ptr<ApiChannel>> channels_;
};

}  // namespace

std::unique_ptr<GroupStore> NewGroupTransport(boost::asio::io_context& context,
                                              access::AccessSource* access,
                                              const std::string& name_space,
                                              const std::string& group,
                                              const std::string& user_agent) {
  return std::make_unique<GroupTransport>(context, access, name_space, group,
                                          user_agent);
}

}  // namespace tenure::kube
