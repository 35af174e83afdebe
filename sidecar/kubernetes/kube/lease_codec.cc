#include "sidecar/kubernetes/kube/lease_codec.h"

#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>

#include "sidecar/core/authority/first_format.h"
#include "sidecar/core/status/attempts.h"
#include "sidecar/kubernetes/kube/attempts_codec.h"
#include "sidecar/kubernetes/kube/group_codec.h"
#include "sidecar/support/base/rfc3339.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/http/json.h"

namespace tenure::kube {
namespace {

using nlohmann::json;

constexpr std::int64_t kMaxInt32 = std::numeric_limits<std::int32_t>::max();

// What a person would call `value`.
const char* JsonTypeName(const json& value) {
  switch (value.type()) {
    case json::value_t::null:
      return "null";
    case json::value_t::object:
      return "an object";
    case json::value_t::array:
      return "a list";
    case json::value_t::string:
      return "a string";
    case json::value_t::boolean:
      return "a boolean";
    case json::value_t::number_integer:
    case json::value_t::number_unsigned:
      return "an integer";
    case json::value_t::number_float:
      return "a fraction";
    case json::value_t::binary:
    case json::value_t::discarded:
      break;
  }
  return "nothing";
}

// Reads typed fields of one JSON object and keeps the first complaint. Absent
// and null are the same, as for the API server.
class Fields {
 public:
  Fields(const json* object, std::string path, std::string* complaint)
      : object_(object), path_(std::move(path)), complaint_(complaint) {}

  Fields Object(const char* key) const {
    const json* value = Find(key);
    if (value != nullptr && !value->is_object()) {
      Complain(key, "an object", JsonTypeName(*value));
      value = nullptr;
    }
    return Fields(value, path_ + key + ".", complaint_);
  }

  std::optional<std::string> Text(const char* key) const {
    const json* value = Find(key);
    if (value == nullptr) return std::nullopt;
    if (!value->is_string()) {
      Complain(key, "a string", JsonTypeName(*value));
      return std::nullopt;
    }
    return value->get<std::string>();
  }

  std::string RequiredText(const char* key) const {
    std::string text = Text(key).value_or("");
    if (text.empty()) Complain(key, "a string", "nothing");
    return text;
  }

  std::optional<std::int32_t> Int32(const char* key, std::int64_t low) const {
    const json* value = Find(key);
    if (value == nullptr) return std::nullopt;
    // An unsigned above int64 would wrap in get<int64>: look at both ends.
    const bool in_range =
        value->is_number_unsigned()
            ? value->get<std::uint64_t>() <=
                      static_cast<std::uint64_t>(kMaxInt32) &&
                  value->get<std::int64_t>() >= low
            : value->is_number_integer() && value->get<std::int64_t>() >= low;
    if (!in_range) {
      Complain(key,
               "an integer from " + std::to_string(low) + " to " +
                   std::to_string(kMaxInt32),
               OneLine(http::JsonText(*value), 40));
      return std::nullopt;
    }
    return static_cast<std::int32_t>(value->get<std::int64_t>());
  }

  std::optional<WallTime> Time(const char* key) const {
    const std::optional<std::string> text = Text(key);
    if (!text.has_value()) return std::nullopt;
    const Result<WallTime> time = ParseMicroTime(*text);
    if (time.has_value()) return *time;
    Complain(key, "an RFC 3339 time", OneLine(*text, 40));
    return std::nullopt;
  }

 private:
  const json* Find(const char* key) const {
    if (object_ == nullptr) return nullptr;
    const auto found = object_->find(key);
    if (found == object_->end() || found->is_null()) return nullptr;
    return &*found;
  }

  void Complain(const char* key, const std::string& expected,
                const std::string& found) const {
    if (!complaint_->empty()) return;
    *complaint_ = path_ + key + ": expected " + expected + ", found " + found;
  }

  const json* object_;  // null: every field is absent
  std::string path_;
  std::string* complaint_;
};

constexpr std::size_t kMostLines = 64;

// Reads the run log, ignoring lines that Tenure could not have written.
RunLog RecordedRuns(const Fields& annotations) {
  RunLog runs = Split(annotations.Text(kRunsAnnotation).value_or(""), '\n');
  // Drop malformed lines and keep the rest.
  std::erase_if(runs, [](const std::string& line) { return !IsRunLine(line); });
  if (runs.size() > kMostLines) runs.resize(kMostLines);
  return ImportLastRun({annotations.Text(kLastRunIdAnnotation).value_or(""),
                        annotations.Text(kLastRunOrderAnnotation).value_or("")},
                       annotations.Text(kLastRunCopiedAnnotation).value_or(""),
                       std::move(runs));
}

void DecodeObject(const json& object, LeaseRecord* record) {
  const Fields lease(&object, "", &record->unreadable);
  const Fields metadata = lease.Object("metadata");
  record->uid = metadata.RequiredText("uid");
  record->resource_version = metadata.RequiredText("resourceVersion");
  const std::string kind = lease.Text("kind").value_or("Lease");
  if (kind != "Lease" && record->unreadable.empty()) {
    record->unreadable = "kind: expected Lease, found " + OneLine(kind, 40);
  }
  const Fields annotations = metadata.Object("annotations");
  record->generation = annotations.Text(kGenerationAnnotation);
  record->write = annotations.Text(kWriteAnnotation).value_or("");
  record->activity = annotations.Text(kActivityAnnotation).value_or("");
  record->wanted = annotations.Text(kWantedAnnotation).value_or("");
  record->queue = annotations.Text(kQueueAnnotation).value_or("");
  record->revisions = annotations.Text(kRevisionsAnnotation).value_or("");
  record->silence = annotations.Text(kSilenceAnnotation).value_or("");
  if (const auto text = annotations.Text(kReleasedAnnotation)) {
    // A value that is no time does not mark a release.
    if (const auto time = ParseMicroTime(*text)) record->released = *time;
  }
  record->runs = RecordedRuns(annotations);
  // Bounded, because every status response repeats it.
  status::Attempts attempts = status::ReadAttempts(
      annotations.Text(status::kAttemptsAnnotation).value_or(""));
  std::erase_if(attempts, [](const auto& one) { return !one.key.empty(); });
  attempts.resize(std::min(attempts.size(), status::kMaxAttemptsOfKey));
  record->attempts = status::AttemptsText(attempts);
  if (const auto why = annotations.Text(kPausedAnnotation)) {
    record->paused = why->empty() ? "no reason given" : OneLine(*why, 200);
  }
  record->hand_over = annotations.Text(kHandOverAnnotation).value_or("");
  const Fields spec = lease.Object("spec");
  record->holder = spec.Text("holderIdentity").value_or("");
  record->duration_seconds = spec.Int32("leaseDurationSeconds", 1);
  record->acquire_time = spec.Time("acquireTime");
  record->renew_time = spec.Time("renewTime");
  record->transitions = spec.Int32("leaseTransitions", 0);
}

// The member, made an object if it is anything else.
json& ObjectAt(json& parent, const char* key) {
  json& member = parent[key];
  if (!member.is_object()) member = json::object();
  return member;
}

void SetOrErase(json& object, const char* key, const std::string& text) {
  if (text.empty()) {
    object.erase(key);
  } else {
    object[key] = text;
  }
}

// `runs` includes what RecordedRuns has imported from the first format.
void WriteRuns(const RunLog& runs, json& annotations) {
  SetOrErase(annotations, kRunsAnnotation, Joined(runs, "\n"));
  annotations.erase(kLastRunIdAnnotation);
  annotations.erase(kLastRunOrderAnnotation);
  annotations.erase(kLastRunCopiedAnnotation);
  DropSettledAttempts(runs, &annotations);
}

}  // namespace

std::string WithoutManagedFields(std::string_view lease) {
  const std::string_view fields =
      http::RawMember(http::RawMember(lease, "metadata"), "managedFields");
  if (fields.empty()) return std::string(lease);
  std::string lean;
  lean.reserve(lease.size() - fields.size() + 4);
  lean.append(lease.begin(), fields.begin())
      .append("null")
      .append(fields.end(), lease.end());
  return lean;
}

LeaseRecord DecodeLease(std::string_view text) {
  LeaseRecord record;
  std::string lean = WithoutManagedFields(text);
  const Result<json> object = http::ParseJson(lean);
  if (!object.has_value()) {
    record.unreadable = object.error().message;
    return record;
  }
  if (!object->is_object()) {
    record.unreadable =
        std::string("expected a Lease object, found ") + JsonTypeName(*object);
    return record;
  }
  record.document = std::move(lean);
  DecodeObject(*object, &record);
  return record;
}

std::string EncodeLease(const std::string& name_space, const std::string& name,
                        const LeaseWrite& write, const std::string& group) {
  json lease = http::JsonOrNull(write.document);
  if (!lease.is_object()) lease = json::object();
  const bool create = write.uid.empty();
  lease["apiVersion"] = "coordination.k8s.io/v1";
  lease["kind"] = "Lease";

  json& metadata = ObjectAt(lease, "metadata");
  metadata["namespace"] = name_space;
  metadata["name"] = name;
  SetOrErase(metadata, "uid", write.uid);  // S4
  SetOrErase(metadata, "resourceVersion", write.resource_version);
  // The server keeps its own; sending it back doubles the request.
  metadata.erase("managedFields");
  if (create) {
    json& labels = ObjectAt(metadata, "labels");
    labels["app.kubernetes.io/managed-by"] = "tenure";
    // Other members have to be able to delete a member's Lease (S18).
    if (group.empty()) labels["tenure.dev/guarded"] = "true";
  }
  if (!group.empty()) ObjectAt(metadata, "labels")[kGroupLabel] = group;
  json& annotations = ObjectAt(metadata, "annotations");
  if (write.wanted.has_value()) {
    SetOrErase(annotations, kWantedAnnotation, *write.wanted);
  }
  if (write.queue) SetOrErase(annotations, kQueueAnnotation, *write.queue);
  if (write.silence) {
    SetOrErase(annotations, kSilenceAnnotation, *write.silence);
  }
  if (write.revisions) {
    SetOrErase(annotations, kRevisionsAnnotation, *write.revisions);
  }
  if (write.note_only) return http::JsonText(lease);
  annotations[kWriteAnnotation] = write.write;
  SetOrErase(annotations, kActivityAnnotation, write.activity);
  SetOrErase(annotations, kReleasedAnnotation,
             write.released && write.renew_time.has_value()
                 ? FormatMicroTime(*write.renew_time)
                 : "");
  if (write.generation.has_value()) {
    annotations[kGenerationAnnotation] = std::to_string(*write.generation);
  }
  // A new term clears the annotations that an operator set for the last term.
  if (write.acquire_time.has_value()) {
    annotations.erase(kHandOverAnnotation);
    annotations.erase(kUnguardAnnotation);
  }
  if (write.runs.has_value()) WriteRuns(*write.runs, annotations);

  json& spec = ObjectAt(lease, "spec");
  // The create names no holder (S4); a release names the empty one (S9).
  if (create) {
    spec.erase("holderIdentity");
  } else {
    spec["holderIdentity"] = write.holder;
  }
  if (write.duration_seconds > 0) {
    spec["leaseDurationSeconds"] = write.duration_seconds;
  }
  if (write.acquire_time.has_value()) {
    spec["acquireTime"] = FormatMicroTime(*write.acquire_time);
  }
  if (write.renew_time.has_value()) {
    spec["renewTime"] = FormatMicroTime(*write.renew_time);
  }
  if (write.transitions.has_value()) {
    spec["leaseTransitions"] = *write.transitions;
  }
  return http::JsonText(lease);
}

}  // namespace tenure::kube
