#include "sidecar/daemon/report/documents.h"

#include <algorithm>
#include <boost/locale/utf.hpp>
#include <cinttypes>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <nlohmann/json.hpp>

#include "sidecar/core/authority/kernel/generation.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/base/trial_variable.h"
#include "sidecar/support/http/json.h"

namespace tenure::report {
namespace {

using nlohmann::json;

constexpr char kApiVersion[] = "tenure.dev/v1alpha1";
constexpr char kController[] = "tenure.dev/sidecar";
// Limits of the API server.
constexpr std::size_t kMaxNote = 1024;
constexpr std::size_t kMaxInstance = 128;
constexpr std::size_t kMaxName = 253;

// At most `most` bytes, without half a character at the end.
std::string Cut(const std::string& text, std::size_t most) {
  if (text.size() <= most) return text;
  std::size_t end = most;
  while (end > 0 && boost::locale::utf::utf_traits<char>::is_trail(text[end])) {
    --end;
  }
  return text.substr(0, end);
}

const char* StateName(TenureStatus::State state) {
  switch (state) {
    case TenureStatus::State::kAcquired:
      return "Acquired";
    case TenureStatus::State::kUncertain:
      return "Uncertain";
    case TenureStatus::State::kLost:
      return "Lost";
    case TenureStatus::State::kReleased:
      break;
  }
  return "Released";
}

const char* ConditionStatus(TenureStatus::State state) {
  if (state == TenureStatus::State::kAcquired) return "True";
  return state == TenureStatus::State::kUncertain ? "Unknown" : "False";
}

json Tenure(const Source& source, const std::string& lease) {
  return {
      {"apiVersion", kApiVersion},
      {"kind", "Tenure"},
      {"metadata", {{"name", lease}, {"namespace", source.lease_namespace}}}};
}

json Pod(const Source& source) {
  json pod = {{"apiVersion", "v1"},
              {"kind", "Pod"},
              {"namespace", source.pod_namespace},
              {"name", source.pod}};
  if (!source.pod_uid.empty()) pod["uid"] = source.pod_uid;
  return pod;
}

json Lease(const Source& source, const std::string& lease) {
  return {{"apiVersion", "coordination.k8s.io/v1"},
          {"kind", "Lease"},
          {"namespace", source.lease_namespace},
          {"name", lease}};
}

std::int64_t Floor(const json& value) {
  if (!value.is_number_integer()) return 0;
  return std::clamp<std::int64_t>(value.get<std::int64_t>(), 0, kMaxFloor);
}

}  // namespace

std::string TenurePath(const std::string& name_space, const std::string& name) {
  return "/apis/tenure.dev/v1alpha1/namespaces/" + PercentEncoded(name_space) +
         "/tenures/" + PercentEncoded(name);
}

std::string TenureJson(const Source& source, const std::string& lease) {
  return http::JsonText(Tenure(source, lease));
}

std::string StatusJson(const Source& source, const std::string& lease,
                       const TenureStatus& status) {
  json fields = {{"identity", source.identity},
                 {"generation", status.generation},
                 {"state", StateName(status.state)},
                 {"since", FormatSecondsTime(status.since)}};
  if (!status.holder.empty()) {
    fields["holder"] = status.holder;
    fields["lastSeen"] = FormatSecondsTime(status.seen);
  }
  if (!status.waiting.empty())
    fields["waiting"] = Cut(status.waiting, kMaxName);
  fields["conditions"] = json::array(
      {{{"type", "Acquired"},
        {"status", ConditionStatus(status.state)},
        {"reason", status.reason},
        {"message", status.message},
        {"lastTransitionTime", FormatSecondsTime(status.changed)}}});
  json document = Tenure(source, lease);
  document["status"] = std::move(fields);
  return http::JsonText(document);
}

std::string EventName(std::string_view regarding, std::uint64_t time) {
  char suffix[24];
  std::snprintf(suffix, sizeof suffix, ".%" PRIx64, time);
  regarding = regarding.substr(0, kMaxName - std::strlen(suffix));
  // A host name may be no valid object name. Each part between two dots must
  // begin and end with a lower-case report or a digit.
  std::vector<std::string> parts = Split(regarding, '.');
  for (std::string& part : parts) {
    for (char& c : part) {
      c = IsLowerCase(LowerCase(c)) || IsDigit(c) ? LowerCase(c) : '-';
    }
    part.erase(0, part.find_first_not_of('-'));
    part.erase(part.find_last_not_of('-') + 1);
  }
  std::erase(parts, "");
  return (parts.empty() ? "tenure" : Joined(parts, ".")) + suffix;
}

std::string EventJson(const Source& source, const std::string& lease,
                      const std::string* lease_uid, const Event& event,
                      const std::string& name) {
  json pod = Pod(source);
  json on_lease = Lease(source, lease);
  const bool of_lease = lease_uid != nullptr;
  if (of_lease && !lease_uid->empty()) on_lease["uid"] = *lease_uid;
  return http::JsonText({{"apiVersion", "events.k8s.io/v1"},
                         {"kind", "Event"},
                         {"metadata",
                          {{"name", name},
                           {"namespace", of_lease ? source.lease_namespace
                                                  : source.pod_namespace}}},
                         {"eventTime", FormatMicroTime(event.at)},
                         {"reportingController", kController},
                         {"reportingInstance", Cut(source.pod, kMaxInstance)},
                         {"action", "Elect"},
                         {"reason", event.reason},
                         {"type", event.warning ? "Warning" : "Normal"},
                         {"note", Cut(event.note, kMaxNote)},
                         {"regarding", of_lease ? on_lease : pod},
                         {"related", of_lease ? pod : on_lease}});
}

std::string LabelJson(bool holds, const std::string& version) {
  json metadata = {
      {"labels", {{"tenure.dev/role", holds ? "holder" : "standby"}}}};
  if (!version.empty()) metadata["resourceVersion"] = version;
  return http::JsonText({{"metadata", metadata}});
}

std::string PredecessorJson(const std::string& uid) {
  const char* const role = "/metadata/labels/tenure.dev~1role";
  return http::JsonText(
      json::array({{{"op", "test"}, {"path", "/metadata/uid"}, {"value", uid}},
                   {{"op", "test"}, {"path", role}, {"value", "holder"}},
                   {{"op", "replace"}, {"path", role}, {"value", "standby"}}}));
}

std::string VersionOf(std::string_view body) {
  constexpr std::string_view kKey = R"("resourceVersion":)";
  const std::size_t key = body.find(kKey);
  if (key == std::string_view::npos) return "";
  const std::size_t open = body.find('"', key + kKey.size());
  if (open == std::string_view::npos) return "";
  const std::size_t close = body.find('"', open + 1);
  if (close == std::string_view::npos) return "";
  return std::string(body.substr(open + 1, close - open - 1));
}

bool OtherContainersReady(std::string_view pod) {
  const json document = http::JsonOrNull(pod);
  const auto find = [](const json& list,
                       const std::string& name) -> const json* {
    for (const json& item : list) {
      if (http::TextMember(item, "name") == name) return &item;
    }
    return nullptr;
  };
  for (const auto& [containers, statuses] :
       {std::pair{"containers", "containerStatuses"},
        std::pair{"initContainers", "initContainerStatuses"}}) {
    for (const json& container :
         http::Member(http::Member(document, "spec"), containers)) {
      const std::string name = http::TextMember(container, "name");
      const bool ends =
          std::string_view(containers) == "initContainers" &&
          http::TextMember(container, "restartPolicy") != "Always";
      if (ends || name == "tenure" ||
          find(http::Member(container, "env"), kTrialVariable) != nullptr) {
        continue;
      }
      const json* status =
          find(http::Member(http::Member(document, "status"), statuses), name);
      if (status == nullptr || http::Member(*status, "ready") != true)
        return false;
    }
  }
  return true;
}

std::string UidOf(std::string_view body) {
  return http::TextMember(http::Member(http::JsonOrNull(body), "metadata"),
                          "uid");
}

std::int64_t FloorOf(std::string_view tenure, const std::string& identity) {
  const json document = http::JsonOrNull(tenure);
  const json& status = http::Member(document, "status");
  const std::int64_t least =
      Floor(http::Member(http::Member(document, "spec"), "minGeneration"));
  if (http::TextMember(status, "identity") == identity) return least;
  return std::max(least, Floor(http::Member(status, "generation")));
}

}  // namespace tenure::report
