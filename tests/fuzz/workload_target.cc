// The input is a Kubernetes object as JSON, as `tenure check` lists it.
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

#include "sidecar/config/lease_name.h"
#include "sidecar/manifests/check/workload.h"
#include "sidecar/support/http/json.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/targets.h"

namespace tenure::fuzz {

void CheckedWorkload(std::string_view bytes) {
  const nlohmann::json object = http::JsonOrNull(bytes);
  for (const char* kind : {"Pod", "Deployment", "CronJob"}) {
    const std::optional<check::Workload> workload =
        check::ReadWorkload(kind, object);
    if (!workload) continue;
    for (const check::Permission& one : workload->permissions) {
      const bool of_group = one.object.name.empty();
      Expect(one.resource != "leases" ||
                 (config::CheckNamespace(one.object.name_space) &&
                  (of_group || config::CheckLeaseName(one.object.name))),
             "a remedy quotes only valid names", one.object.name);
    }
  }
}

}  // namespace tenure::fuzz
