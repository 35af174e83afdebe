#include "sidecar/kubernetes/kube/group_codec.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>
#include <vector>

#include "sidecar/core/authority/kernel/lease_record.h"
#include "sidecar/core/authority/policy/revisions_text.h"
#include "sidecar/core/group/earlier_runs.h"
#include "sidecar/core/group/options.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/kubernetes/kube/job_codec.h"
#include "sidecar/kubernetes/kube/lease_codec.h"
#include "sidecar/support/base/check.h"
#include "sidecar/support/base/hex.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

using http::Member;
using http::TextMember;

constexpr char kKeyAnnotation[] = "tenure.dev/key";
constexpr char kShardsAnnotation[] = "tenure.dev/shards";
constexpr char kKeepUntilAnnotation[] = "tenure.dev/keep-until";
constexpr char kEndedAnnotation[] = "tenure.dev/ended";
constexpr char kWatchedAnnotation[] = "tenure.dev/watched";
constexpr char kFailingAnnotation[] = "tenure.dev/failing";
constexpr char kStalledAnnotation[] = "tenure.dev/stalled";
constexpr char kMaxShardsAnnotation[] = "tenure.dev/max-shards";
constexpr char kRevisionAnnotation[] = "tenure.dev/revision";
constexpr char kProvenAnnotation[] = "tenure.dev/proven";
constexpr char kOffsetAnnotation[] = "tenure.dev/generation-offset";
constexpr char kKeyRunsAnnotation[] = "tenure.dev/key-runs";
constexpr char kEarlierRunsAnnotation[] = "tenure.dev/earlier-runs";
constexpr char kLostRunsAnnotation[] = "tenure.dev/lost-runs";

std::uint64_t VersionIn(const nlohmann::json& metadata) {
  return ReadNumber<std::uint64_t>(TextMember(metadata, "resourceVersion"))
      .value_or(0);
}

// "1,5". What is no shard's number is left out.
std::vector<std::int32_t> ShardsIn(const std::string& text) {
  std::vector<std::int32_t> shards;
  for (const std::string& word : Split(text, ',')) {
    const std::int32_t shard = ReadNumber<std::int32_t>(word).value_or(-1);
    if (shard < 0 || shard >= group::kMaxShards) continue;
    const auto place = std::ranges::lower_bound(shards, shard);
    if (place == shards.end() || *place != shard) shards.insert(place, shard);
  }
  return shards;
}

// [[KEY, ID, ENDED, HOLDER, CODE], ...]
std::optional<group::KeyRuns> RunsIn(const std::string& text) {
  if (text.empty()) return group::KeyRuns{};
  const nlohmann::json rows = http::JsonOrNull(text);
  if (!rows.is_array()) return std::nullopt;
  group::KeyRuns runs;
  for (const nlohmann::json& row : rows) {
    const auto is_text = [](const nlohmann::json& one) {
      return one.is_string();
    };
    if (!row.is_array() || row.size() != 5 ||
        !std::all_of(row.begin(), row.end() - 1, is_text) ||
        !row[4].is_number_unsigned() || row[4] > 255) {
      return std::nullopt;
    }
    const Result<WallTime> ended = ParseMicroTime(row[2].get<std::string>());
    if (!ended) return std::nullopt;
    runs.push_back({row[0], row[1], *ended, row[3], row[4]});
  }
  return runs;
}

std::string RunsText(const group::KeyRuns& runs) {
  if (runs.empty()) return "";
  nlohmann::json rows = nlohmann::json::array();
  for (const group::KeyRun& run : runs) {
    rows.push_back(nlohmann::json::array(
        {run.key, run.id, FormatMicroTime(run.ended), run.holder, run.code}));
  }
  return http::JsonText(rows);
}

// The annotations that can change after the creation.
void SetChangeable(const group::Object& object, nlohmann::json* annotations) {
  if (!annotations->is_object()) *annotations = nlohmann::json::object();
  if (object.keep_until) {
    (*annotations)[kKeepUntilAnnotation] = FormatMicroTime(*object.keep_until);
  }
  if (object.ended) {
    (*annotations)[kEndedAnnotation] = FormatMicroTime(*object.ended);
  }
  // It is only ever added, which the chart's guard policy allows.
  if (object.stalled) (*annotations)[kStalledAnnotation] = "true";
  if (object.job) (*annotations)[kJobAnnotation] = EncodeJob(*object.job);
  std::vector<std::string> failing;
  failing.reserve(object.failing.size());
  for (const std::int32_t shard : object.failing) {
    failing.push_back(std::to_string(shard));
  }
  const auto set = [annotations](const char* name, std::string text) {
    annotations->erase(name);
    if (!text.empty()) (*annotations)[name] = std::move(text);
  };
  set(kFailingAnnotation, Joined(failing, ","));
  set(kProvenAnnotation, object.proven ? "true" : "");
  set(kKeyRunsAnnotation, RunsText(object.runs.rows));
  set(kEarlierRunsAnnotation, object.runs.earlier);
  set(kLostRunsAnnotation, RunsText(object.runs.lost));
  for (const group::KeyRuns* const runs :
       {&object.runs.rows, &object.results}) {
    if (!runs->empty()) DropSettledAttempts(RecordedRunsOf(*runs), annotations);
  }
}

std::optional<group::RunRecords> RunRecordsIn(
    const nlohmann::json& annotations) {
  auto rows = RunsIn(TextMember(annotations, kKeyRunsAnnotation));
  std::string earlier = TextMember(annotations, kEarlierRunsAnnotation);
  if (!rows || !group::AreDigests(earlier)) return std::nullopt;
  // No run depends on the lost attempts, so a broken list of them stops none.
  group::KeyRuns lost = RunsIn(TextMember(annotations, kLostRunsAnnotation))
                            .value_or(group::KeyRuns{});
  std::erase_if(lost, [](const group::KeyRun& run) { return run.code == 0; });
  return group::RunRecords{*std::move(rows), std::move(earlier),
                           std::move(lost)};
}

group::Object ObjectOf(const nlohmann::json& lease) {
  const nlohmann::json& metadata = Member(lease, "metadata");
  const nlohmann::json& annotations = Member(metadata, "annotations");
  const nlohmann::json& spec = Member(lease, "spec");
  group::Object object;
  object.name = TextMember(metadata, "name");
  object.uid = TextMember(metadata, "uid");
  object.version = VersionIn(metadata);
  object.holder = TextMember(spec, "holderIdentity");
  object.mark = TextMember(annotations, kWriteAnnotation);
  // An edited record must not make every member keep more than a key.
  object.key = TextMember(annotations, kKeyAnnotation);
  if (object.key.size() > group::kMaxKeyBytes) object.key.clear();
  const nlohmann::json& seconds = Member(spec, "leaseDurationSeconds");
  if (seconds.is_number_unsigned() &&
      seconds.get<std::uint64_t>() <=
          std::numeric_limits<std::int32_t>::max()) {
    object.seconds = seconds.get<std::int32_t>();
  }
  object.shards =
      ReadNumber<std::int32_t>(TextMember(annotations, kShardsAnnotation))
          .value_or(0);
  object.acquired = TimeIn(spec, "acquireTime");
  object.keep_until = TimeIn(annotations, kKeepUntilAnnotation);
  object.renewed = TimeIn(spec, "renewTime");
  object.ended = TimeIn(annotations, kEndedAnnotation);
  object.watched = TextMember(annotations, kWatchedAnnotation) == "true";
  object.stalled = TextMember(annotations, kStalledAnnotation) == "true";
  object.max_shards = std::max(
      0, ReadNumber<std::int32_t>(TextMember(annotations, kMaxShardsAnnotation))
             .value_or(0));
  object.failing = ShardsIn(TextMember(annotations, kFailingAnnotation));
  object.revision = TextMember(annotations, kRevisionAnnotation);
  if (!IsRevision(object.revision)) object.revision.clear();
  object.proven = TextMember(annotations, kProvenAnnotation) == "true";
  object.generation_offset =
      ReadNumber<std::int64_t>(TextMember(annotations, kOffsetAnnotation));
  object.labelled = object.name.starts_with(
      TextMember(Member(metadata, "labels"), kGroupLabel) + ".");
  object.terminating = Member(metadata, "deletionTimestamp").is_string();
  std::optional<group::RunRecords> runs = RunRecordsIn(annotations);
  object.runs_unreadable = !runs;
  object.runs = std::move(runs).value_or(group::RunRecords{});
  object.created = TimeIn(metadata, "creationTimestamp");
  if (Member(annotations, kJobAnnotation).is_string()) {
    if (auto job = DecodeJob(TextMember(annotations, kJobAnnotation))) {
      object.job = std::make_shared<const group::JobRecord>(*std::move(job));
    }
  }
  if (object.name.empty() || object.uid.empty() || object.version == 0) {
    object.unreadable =
        "expected a Lease with a name, a uid and a numeric resource version";
  }
  return object;
}

}  // namespace

std::optional<WallTime> TimeIn(const nlohmann::json& object, const char* key) {
  const std::string text = TextMember(object, key);
  if (text.empty()) return std::nullopt;
  const Result<WallTime> time = ParseMicroTime(text);
  return time ? std::optional(*time) : std::nullopt;
}

std::string GroupHash(std::string_view text) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast)
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         digest.data());
  return LowerHex({digest.data(), digest.size() / 2});
}

group::Object DecodeGroupObject(std::string_view json) {
  std::string document = WithoutManagedFields(json);
  group::Object object = ObjectOf(http::JsonOrNull(document));
  object.document = std::move(document);
  return object;
}

LeaseRecord UndecodedLease(std::string_view json) {
  const std::string_view version =
      http::RawMember(http::RawMember(json, "metadata"), "resourceVersion");
  const nlohmann::json text = http::JsonOrNull(version);
  LeaseRecord record;
  if (text.is_string()) record.resource_version = text.get<std::string>();
  record.document = json;
  return record;
}

Result<group::Found> DecodeGroupList(std::string_view json) {
  const Result<nlohmann::json> list = http::ParseJson(json);
  if (!list) return std::unexpected(list.error());
  const nlohmann::json& items = Member(*list, "items");
  group::Found found;
  found.version = VersionIn(Member(*list, "metadata"));
  found.next_page = TextMember(Member(*list, "metadata"), "continue");
  if (found.version == 0 || !(items.is_array() || items.is_null()) ||
      TextMember(*list, "kind") != "LeaseList") {
    return Fail(ErrorCode::kInvalidArgument,
                "expected a LeaseList with a numeric resource version");
  }
  for (const nlohmann::json& item : items) {
    found.objects.push_back(ObjectOf(item));
  }
  return found;
}

std::string EncodeRecord(const std::string& name_space,
                         const std::string& group,
                         const group::Object& record) {
  nlohmann::json lease{{"apiVersion", "coordination.k8s.io/v1"},
                       {"kind", "Lease"}};
  nlohmann::json& metadata = lease["metadata"];
  metadata["namespace"] = name_space;
  metadata["name"] = record.name;
  metadata["labels"]["app.kubernetes.io/managed-by"] = "tenure";
  const bool watched = !record.holder.empty() || record.job != nullptr;
  metadata["labels"][watched ? kGroupLabel : kRunsLabel] = group;
  nlohmann::json& annotations = metadata["annotations"];
  SetChangeable(record, &annotations);
  if (record.holder.empty()) return http::JsonText(lease);
  annotations[kWriteAnnotation] = record.mark;
  annotations[kKeyAnnotation] = record.key;
  if (record.watched) annotations[kWatchedAnnotation] = "true";
  if (record.shards > 0) {
    annotations[kShardsAnnotation] = std::to_string(record.shards);
  }
  if (record.max_shards > 0) {
    annotations[kMaxShardsAnnotation] = std::to_string(record.max_shards);
  }
  if (!record.revision.empty()) {
    annotations[kRevisionAnnotation] = record.revision;
  }
  if (record.generation_offset) {
    annotations[kOffsetAnnotation] = std::to_string(*record.generation_offset);
  }
  nlohmann::json& spec = lease["spec"];
  spec["holderIdentity"] = record.holder;
  spec["leaseDurationSeconds"] = record.seconds;
  if (record.acquired) spec["acquireTime"] = FormatMicroTime(*record.acquired);
  return http::JsonText(lease);
}

std::string EncodeUpdate(const group::Object& object) {
  nlohmann::json lease = http::JsonOrNull(object.document);
  CHECK(Member(lease, "metadata").is_object());  // it was decoded with a uid
  SetChangeable(object, &lease["metadata"]["annotations"]);
  return http::JsonText(lease);
}

std::string EncodeDeletion(const group::Object& object) {
  nlohmann::json options{{"apiVersion", "v1"}, {"kind", "DeleteOptions"}};
  if (!object.uid.empty()) options["preconditions"]["uid"] = object.uid;
  if (object.version != 0) {
    options["preconditions"]["resourceVersion"] =
        std::to_string(object.version);
  }
  return http::JsonText(options);
}

}  // namespace tenure::kube
