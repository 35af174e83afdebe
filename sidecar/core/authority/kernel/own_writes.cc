#include "sidecar/core/authority/kernel/own_writes.h"

#include <algorithm>

#include "sidecar/support/base/check.h"

namespace tenure {

void OwnWrites::Remember(const std::string& nonce,
                         const std::string& on_lease) {
  if (nonces_.size() >= kMaxOwnNonces) {
    const auto oldest = std::ranges::find_if(nonces_, [&](const auto& one) {
      return one != on_lease &&
             std::ranges::count(unsettled_, one, &SentRequest::nonce) == 0;
    });
    CHECK(oldest != nonces_.end());
    nonces_.erase(oldest);
  }
  nonces_.push_back(nonce);
}

bool OwnWrites::Has(std::string_view nonce) const {
  return std::find(nonces_.rbegin(), nonces_.rend(), nonce) != nonces_.rend();
}

void OwnWrites::AddUnsettled(const SentRequest& write) {
  if (unsettled_.size() == kMaxUnsettled) unsettled_.erase(unsettled_.begin());
  unsettled_.push_back(write);
}

void OwnWrites::DropSuperseded(const std::string& resource_version) {
  std::erase_if(unsettled_, [&](const SentRequest& write) {
    return write.based_on != resource_version;
  });
}

void OwnWrites::DropUnsettledOf(std::int64_t generation) {
  std::erase_if(unsettled_, [&](const SentRequest& write) {
    return write.generation == generation;
  });
}

}  // namespace tenure
