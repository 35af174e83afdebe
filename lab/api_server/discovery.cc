#include "lab/api_server/discovery.h"

#include <map>
#include <string>
#include <utility>

namespace tenure::api_server {
namespace {

// gitVersion says which server's behaviour is copied, and that it is a copy.
constexpr char kVersion[] =
    R"({"major":"1","minor":"37","gitVersion":"v1.37.2+tenure",)"
    R"("gitCommit":"","gitTreeState":"","buildDate":"1970-01-01T00:00:00Z",)"
    R"("goVersion":"","compiler":"","platform":"linux/amd64"})"
    "\n";
// No core resources: kubectl complains about a version without any.
constexpr char kCoreVersions[] = R"({"kind":"APIVersions","versions":[],)"
                                 R"("serverAddressByClientCIDRs":[]})"
                                 "\n";
constexpr char kGroupFields[] =
    R"("name":"coordination.k8s.io","versions":)"
    R"([{"groupVersion":"coordination.k8s.io/v1","version":"v1"}],)"
    R"("preferredVersion":)"
    R"({"groupVersion":"coordination.k8s.io/v1","version":"v1"}})";
constexpr char kResources[] =
    R"({"kind":"APIResourceList","apiVersion":"v1",)"
    R"("groupVersion":"coordination.k8s.io/v1","resources":[{"name":"leases",)"
    R"("singularName":"lease","namespaced":true,"kind":"Lease",)"
    R"("verbs":["create","delete","deletecollection","get","list","patch",)"
    R"("update","watch"]}]})"
    "\n";
constexpr char kOpenApiIndex[] =
    R"({"paths":{"apis/coordination.k8s.io/v1":{"serverRelativeURL":)"
    R"("/openapi/v3/apis/coordination.k8s.io/v1"}}})"
    "\n";
// kubectl looks here only for whether PATCH knows fieldValidation.
constexpr char kOpenApiLeases[] =
    R"({"openapi":"3.0.0","info":{"title":"Leases","version":"v1"},"paths":)"
    R"({"/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases/{name}":)"
    R"({"patch":{"parameters":[{"name":"fieldValidation","in":"query",)"
    R"("schema":{"type":"string"}},{"name":"dryRun","in":"query",)"
    R"("schema":{"type":"string"}}],"responses":{},)"
    R"("x-kubernetes-action":"patch","x-kubernetes-group-version-kind":)"
    R"({"group":"coordination.k8s.io","kind":"Lease","version":"v1"}}}},)"
    R"("components":{"schemas":{"io.k8s.api.coordination.v1.Lease":)"
    R"({"type":"object","x-kubernetes-group-version-kind":)"
    R"([{"group":"coordination.k8s.io","kind":"Lease","version":"v1"}]}}}})"
    "\n";

const std::map<std::string, std::string>& Documents() {
  static const std::map<std::string, std::string> kDocuments{
      {"/version", kVersion},
      {"/api", kCoreVersions},
      {"/apis", std::string(R"({"kind":"APIGroupList","apiVersion":"v1",)"
                            R"("groups":[{)") +
                    kGroupFields + "]}\n"},
      {"/apis/coordination.k8s.io",
       std::string(R"({"kind":"APIGroup","apiVersion":"v1",)") + kGroupFields +
           "\n"},
      {"/apis/coordination.k8s.io/v1", kResources},
      {"/openapi/v3", kOpenApiIndex},
      {"/openapi/v3/apis/coordination.k8s.io/v1", kOpenApiLeases},
  };
  return kDocuments;
}

}  // namespace

ApiResult<http::Reply> Describe(const std::string& method,
                                const std::string& path) {
  const bool resource = path.starts_with("/apis/coordination.k8s.io/v1/") ||
                        path.starts_with("/api/v1/");
  if (resource && !path.ends_with("/v1/")) {
    const bool ours = path.contains("/leases");
    return ours ? Refuse(405, "MethodNotAllowed",
                         "the server does not allow this method on the "
                         "requested resource")
                : Refuse(404, "NotFound",
                         "the server could not find the requested resource");
  }
  if (path == "/healthz" || path == "/livez" || path == "/readyz") {
    return PlainText(200, "ok");
  }
  const auto found = Documents().find(
      path.ends_with('/') ? path.substr(0, path.size() - 1) : path);
  if (found == Documents().end()) return PlainText(404, "404 page not found\n");
  if (method != "GET") {
    return Refuse(405, "MethodNotAllowed", "expected GET for " + path);
  }
  return JsonReply(200, found->second);
}

}  // namespace tenure::api_server
