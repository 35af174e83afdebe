#include "sidecar/kube/group_codec.h"

#include <openssl/sha.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>

#include "sidecar/authority/lease_record.h"
#include "sidecar/base/rfc3339.h"
#include "sidecar/base/text.h"
#include "sidecar/group/options.h"
#include "sidecar/http/json.h"
#include "sidecar/kube/lease_codec.h"

namespace tenure::kube {
namespace {

using http::Member;
using http::TextMember;

constexpr char kKeyAnnotation[] = "tenure.dev/key";
constexpr char kShardsAnnotation[] = "tenure.dev/shards";
constexpr char kKeepUntilAnnotation[] = "tenure.dev/keep-until";

std::optional<WallTime> TimeIn(const nlohmann::json& object, const char* key) {
  const Result<WallTime> time = ParseMicroTime(TextMember(object, key));
  return time ? std::optional(*time) : std::nullopt;
}

std::uint64_t VersionIn(const nlohmann::json& metadata) {
  return ReadNumber<std::uint64_t>(TextMember(metadata, "resourceVersion"))
      .value_or(0);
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
  if (object.name.empty() || object.uid.empty() || object.version == 0) {
    object.unreadable =
        "expected a Lease with a name, a uid and a numeric resource version";
  }
  return object;
}

}  // namespace

std::string GroupHash(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  // NOLINTNEXTLINE(cppcoreguidelines-pro-type-reinterpret-cast)
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(),
         digest.data());
  std::string hex;
  for (std::size_t i = 0; i < digest.size() / 2; ++i) {
    hex += kDigits[digest.at(i) / 16U];
    hex += kDigits[digest.at(i) % 16U];
  }
  return hex;
}

group::Object DecodeGroupObject(std::string_view json) {
  return ObjectOf(http::JsonOrNull(WithoutManagedFields(json)));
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
  metadata["labels"][kGroupLabel] = group;
  nlohmann::json& annotations = metadata["annotations"];
  annotations[kWriteAnnotation] = record.mark;
  annotations[kKeyAnnotation] = record.key;
  if (record.shards > 0) {
    annotations[kShardsAnnotation] = std::to_string(record.shards);
  }
  if (record.keep_until) {
    annotations[kKeepUntilAnnotation] = FormatMicroTime(*record.keep_until);
  }
  nlohmann::json& spec = lease["spec"];
  spec["holderIdentity"] = record.holder;
  spec["leaseDurationSeconds"] = record.seconds;
  if (record.acquired) spec["acquireTime"] = FormatMicroTime(*record.acquired);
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
