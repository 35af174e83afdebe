// Accounts: the service accounts of the input, and who gets their tokens.
//
// Thread safety: one thread.
#ifndef TENURE_INJECT_ACCOUNTS_H_
#define TENURE_INJECT_ACCOUNTS_H_

#include <cstddef>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sidecar/manifests/inject/objects.h"
#include "sidecar/manifests/inject/options.h"
#include "sidecar/manifests/inject/rbac.h"
#include "sidecar/manifests/workload/hazard.h"
#include "sidecar/support/base/error.h"

namespace tenure::inject {

// "the account NAME, whose token…", with what the user must know of it.
std::string DescribeOwnAccount(const Workload& workload);

class Accounts {
 public:
  // REQUIRES: no object has been injected yet.
  Accounts(const Options& options, std::span<const Object> input);

  // Moves the pod to an account of its own, whose token no container gets by
  // default, and returns that account, unless the pod had it already.
  // REQUIRES: the pod has a spec. Errors: the input binds a role to the old
  // one.
  Result<std::optional<Node>> GiveOwnAccount(const Object& object,
                                             Node* pod) const;

  // For every workload, once it is injected or known to stay as it is.
  void AddPod(const Object& object, const Node& pod);
  // REQUIRES: every pod has been added. The fields are paths within the pod.
  std::vector<workload::Hazard> FindHazards(
      const Object& object, const Permissions& permissions) const;

 private:
  // An object that refers to an account in this namespace; "" may be any.
  struct Reference {
    std::string name_space;
    std::string title;
  };
  using References = std::multimap<std::string, Reference>;  // by the account

  struct Pod {
    std::string account;
    bool projects_token = false;  // so it gets that of any account
  };

  const Node* FindAccount(const Object& object, const std::string& name) const;
  // The titles of the first few.
  std::vector<std::string> Find(const References& references,
                                const Object& object,
                                const std::string& account) const;
  bool Automounts(const Object& object, const Node* spec,
                  const std::string& account) const;
  void AddTokenHolder(const Object& object, std::string_view account);
  void AddBinding(const Object& binding);
  void AddOther(const Object& object);

  const std::string name_space_;  // of objects that name none
  // By namespace and name.
  std::map<std::pair<std::string, std::string>, const Node*> accounts_;
  References bindings_;
  References token_holders_;
  std::map<std::size_t, Pod> pods_;  // by the object's index
};

}  // namespace tenure::inject

#endif  // TENURE_INJECT_ACCOUNTS_H_
