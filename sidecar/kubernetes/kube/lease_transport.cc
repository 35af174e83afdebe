#include "sidecar/kubernetes/kube/lease_transport.h"

#include <utility>

#include "sidecar/kubernetes/kube/api_channel.h"
#include "sidecar/kubernetes/kube/lease_answer.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/kubernetes/kube/lease_request.h"
#include "sidecar/support/http/json.h"
#include "sidecar/support/os/clock.h"

namespace tenure::kube {
namespace {

class LeaseTransport : public LeaseStore {
 public:
  LeaseTransport(boost::asio::io_context& context, access::AccessSource* access,
                 const std::shared_ptr<access::TlsMaterial>& tls,
                 const std::string& name_space, const std::string& lease,
                 const std::string& user_agent,
                 std::function<void(const std::string&)> warn,
                 const std::string& group)
      : access_(access),
        target_{name_space, lease, group},
        text_(name_space, lease, user_agent),
        warn_(std::move(warn)) {
    const Entropy seeds = os::ReadEntropy();
    main_ = std::make_shared<ApiChannel>(context, access, tls, seeds[0]);
    fresh_ = std::make_shared<ApiChannel>(context, access, tls, seeds[1]);
  }

  // Only cancelling a timer can throw here, and that ends the process.
  ~LeaseTransport() override {  // NOLINT(bugprone-exception-escape)
    main_->Close();
    fresh_->Close();
  }

  void Start(const Request& request, Done done) override {
    const auto access = access_->Current();
    auto finish = [this, id = request.id, kind = request.kind,
                   done = std::move(done)](HttpOutcome outcome) {
      if (!outcome) fresh_->CloseIfIdle();
      done(RequestDone{id, Interpret(kind, std::move(outcome)),
                       main_->connect_delay()});
    };
    if (request.kind == RequestKind::kRead) {
      return main_->Read(access, text_.Get(access, request.limit),
                         request.limit, std::move(finish));
    }
    main_->Exchange(access,
                    text_.Put(access, request.limit,
                              EncodeLease(target_.name_space, target_.lease,
                                          request.write, target_.group),
                              request.write.dry_run),
                    request.limit, std::move(finish));
  }

  void ReadFresh(Duration limit, FreshDone done) override {
    const auto access = access_->Current();
    fresh_->Exchange(
        access, text_.Get(access, limit), limit,
        [this, done = std::move(done)](HttpOutcome outcome) {
          done(FreshRead{Interpret(RequestKind::kRead, std::move(outcome))});
        });
  }

 private:
  void WarnIfCoordinated(std::string_view lease) {
    for (const char* const field : {"preferredHolder", "strategy"}) {
      if (!lease.contains(field)) continue;  // saves a scan at each renewal
      const std::string_view value =
          http::RawMember(http::RawMember(lease, "spec"), field);
      if (!value.starts_with('"') || value == "\"\"") continue;
      std::exchange(warn_, nullptr)(
          "lease " + target_.lease + " sets spec." + field +
          ", which Tenure ignores: coordinated leader election is not "
          "supported; use `tenure hand-over` to move the lease");
      return;
    }
  }

  std::expected<LeaseReply, StoreError> Interpret(RequestKind kind,
                                                  HttpOutcome outcome) {
    if (outcome && warn_) WarnIfCoordinated(outcome->body);
    auto answer = LeaseAnswer(kind, target_, std::move(outcome));
    if (answer.has_value()) return answer;
    StoreError& error = answer.error();
    const bool refused = error.code == ErrorCode::kUnauthenticated;
    if (refused || error.code == ErrorCode::kNotSent) {
      const auto access = access_->Current();
      if (!access->refresh_error.empty()) {
        error.message += "; re-reading failed: " + access->refresh_error;
      } else if (refused && !access->plugin.empty()) {
        error.message +=
            "; waiting for the credential plugin " + access->plugin;
      }
    }
    if (refused) access_->Refresh();
    return answer;
  }

  access::AccessSource* const access_;
  const LeaseTarget target_;
  LeaseRequestText text_;
  std::function<void(const std::string&)> warn_;  // null once it was called
  std::shared_ptr<ApiChannel> main_;              // writes and settling reads
  std::shared_ptr<ApiChannel> fresh_;             // check?fresh
};

}  // namespace

std::unique_ptr<LeaseStore> NewLeaseTransport(
    boost::asio::io_context& context, access::AccessSource* access,
    const std::shared_ptr<access::TlsMaterial>& tls,
    const std::string& name_space, const std::string& lease,
    const std::string& user_agent, std::function<void(const std::string&)> warn,
    const std::string& group) {
  return std::make_unique<LeaseTransport>(context, access, tls, name_space,
                                          lease, user_agent, std::move(warn),
                                          group);
}

}  // namespace tenure::kube
