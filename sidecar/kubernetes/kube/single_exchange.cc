#include "sidecar/kubernetes/kube/single_exchange.h"

#include <utility>

#include "sidecar/kubernetes/access/tls_context.h"
#include "sidecar/kubernetes/kube/api_channel.h"

namespace tenure::kube {

void ExchangeOnce(boost::asio::io_context& context,
                  access::AccessSource* source,
                  std::shared_ptr<const access::ApiAccess> access,
                  std::string text, Duration limit,
                  std::function<void(HttpOutcome)> done) {
  const auto channel = std::make_shared<ApiChannel>(
      context, source, std::make_shared<access::TlsMaterial>(),
      /*jitter_seed=*/0);
  // The callback keeps the channel alive until the channel calls and drops it.
  channel->Exchange(std::move(access), std::move(text), limit,
                    [channel, done = std::move(done)](HttpOutcome outcome) {
                      channel->Close();
                      done(std::move(outcome));
                    });
}

}  // namespace tenure::kube
