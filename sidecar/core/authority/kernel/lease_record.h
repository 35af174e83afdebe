// LeaseRecord: our decoded copy of a Lease object.
//
// The codec (sidecar/kubernetes/kube) makes one from what the API server sent;
// the core compares records and never sees JSON. `document` is the object as
// received: the core hands it back with each write so that everything it does
// not understand is preserved (S11).
//
// Thread safety: values.
#ifndef TENURE_AUTHORITY_KERNEL_LEASE_RECORD_H_
#define TENURE_AUTHORITY_KERNEL_LEASE_RECORD_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/instant.h"

namespace tenure {

// Annotations of ours on the Lease.
inline constexpr char kGenerationAnnotation[] = "tenure.dev/generation";
inline constexpr char kWriteAnnotation[] = "tenure.dev/write";
inline constexpr char kReleasedAnnotation[] = "tenure.dev/released";
inline constexpr char kWantedAnnotation[] = "tenure.dev/wanted";
inline constexpr char kQueueAnnotation[] = "tenure.dev/queue";
inline constexpr char kSilenceAnnotation[] = "tenure.dev/silence";
inline constexpr char kRevisionsAnnotation[] = "tenure.dev/revisions";
inline constexpr char kActivityAnnotation[] = "tenure.dev/activity";
inline constexpr char kRunsAnnotation[] = "tenure.dev/runs";
inline constexpr char kPausedAnnotation[] = "tenure.dev/paused";
inline constexpr char kHandOverAnnotation[] = "tenure.dev/hand-over";
inline constexpr char kUnguardAnnotation[] = "tenure.dev/unguard";

struct LeaseRecord {
  std::string uid;
  std::string resource_version;  // decimal, compared as a number
  std::string holder;            // empty: nobody
  std::optional<std::int32_t> duration_seconds;
  std::optional<WallTime> acquire_time;
  std::optional<WallTime> renew_time;
  std::optional<std::int32_t> transitions;
  std::optional<std::string> generation;  // the annotation as found, unparsed
  std::string write;                      // the annotation; see WriteMark
  // When a Tenure holder released the lease. Valid only while it equals
  // renew_time, because a later writer sets a different renew_time.
  std::optional<WallTime> released;
  std::string wanted;     // the annotation; see Wish
  std::string activity;   // the annotation; see ActivityReport
  RunLog runs;            // the annotation; empty if it is not ours
  std::string paused;     // why nobody shall hold it; empty: it is not paused
  std::string hand_over;  // the annotation; see HandedTo
  std::string document;   // the object as received
  // Why the object could not be decoded; empty if it was. A record that could
  // not is treated as held by an unknown holder (S9).
  std::string unreadable;
  std::string attempts;   // the annotation, for people; see status/attempts.h
  std::string queue;      // the annotation; see queue_text.h
  std::string silence;    // the annotation; see silence.h
  std::string revisions;  // the annotation; see revisions_text.h
};

// What counts as a change of the record for a waiting contender (S9): a
// relabelling, which moves only the resource version, does not.
bool Changed(const LeaseRecord& before, const LeaseRecord& after);
// A hash of the fields that Changed compares.
std::string StateHashOf(const LeaseRecord& record);

// The release form, ours and client-go's: no holder, and a duration of 1 s.
// Whether we trust it depends on who wrote it (S9, observation.h).
bool IsReleased(const LeaseRecord& record);

// A release form that a Tenure holder wrote, for itself.
bool ReleasedByTenure(const LeaseRecord& record);

// The value of kWriteAnnotation: who wrote, and 128 fresh random bits that
// tell which write it was (S5). "<identity>:<32 hex digits>".
std::string WriteMark(const std::string& identity, const Entropy& entropy);

// kWantedAnnotation has the identity of a standby whose application needs the
// lease, and maybe a suffix.
std::string_view WhoWishes(std::string_view wish);  // the identity; "": nobody
// The request of an `exec` or a run, which repeats no work of the holder.
std::string JobRequest(const std::string& identity);
bool IsForJob(std::string_view request);

// What the holder's pod does with the lease. kUnknown: it does not report that.
enum class Activity { kUnknown, kIdle, kWatch, kCommand };
const char* ActivityName(Activity activity);  // "", "idle", "watch", "command"
bool IsWorking(Activity activity);            // kWatch or kCommand

// The value of kActivityAnnotation: "GENERATION ACTIVITY COUNT". Other programs
// preserve the annotation, so the generation shows whose report it is.
std::string ActivityReport(std::int64_t generation, Activity activity,
                           std::uint64_t count);
Activity ActivityOf(const LeaseRecord& record);
// Idle with a COUNT of 0: the holder's application has begun no work.
bool IsUnused(const LeaseRecord& record);

// "pod-a" of the identity "pod-a_UID_RANDOM".
std::string_view PodOf(std::string_view identity);

// The pod that an operator hands the lease to; "" means any other pod. The
// annotation is "GENERATION POD" or "GENERATION". Returns nullopt if it is
// absent, names another generation, or names the current holder.
std::optional<std::string_view> HandedTo(const LeaseRecord& record);

// Whether the record's last Tenure write was by its present holder; only then
// is the generation annotation the holder's own (a foreign elector keeps or
// drops our annotations without raising them).
bool WrittenByHolder(const LeaseRecord& record);

}  // namespace tenure

#endif  // TENURE_AUTHORITY_KERNEL_LEASE_RECORD_H_
