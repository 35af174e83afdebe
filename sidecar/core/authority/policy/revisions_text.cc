#include "sidecar/core/authority/policy/revisions_text.h"

#include <algorithm>
#include <cstdint>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::size_t kLongestRevision = 63;
constexpr std::size_t kLongestPodName = 253;

bool IsNameOfAtMost(std::size_t longest, std::string_view text) {
  return !text.empty() && text.size() <= longest &&
         std::ranges::all_of(text, IsNameCharacter);
}

std::optional<StoredRevisions::Leader> ReadLeader(std::string_view generation,
                                                  std::string_view rest) {
  const std::string_view revision = TakeUntil(&rest, " ");
  for (const RevisionState state :
       {RevisionState::kUntried, RevisionState::kTrial, RevisionState::kFailed,
        RevisionState::kProven}) {
    if (rest == RevisionStateName(state) && IsRevision(revision))
      return {{std::string(generation), std::string(revision), state}};
  }
  return std::nullopt;
}

}  // namespace

const char* RevisionStateName(RevisionState state) {
  static constexpr const char* kNames[] = {"untried", "trial", "failed",
                                           "proven"};
  return kNames[static_cast<int>(state)];
}

// A Deployment's pod is NAME-REVISION-RANDOM, the others NAME-SUFFIX.
// Kubernetes cuts a long name before RANDOM, which takes the last dash with it.
std::string_view WorkloadOf(std::string_view pod, std::string_view revision) {
  if (!pod.contains('-')) return "";
  pod = pod.substr(0, pod.rfind('-'));
  if (pod.ends_with("-" + std::string(revision)))
    pod.remove_suffix(revision.size() + 1);
  return pod;
}

std::string StoredRevisions::Owner() const {
  return owner.empty() && leader ? std::string(leader->workload()) : owner;
}

std::string_view StoredRevisions::TriedIn(std::string_view revision) const {
  const auto entry = std::ranges::find(tried, revision, &Tried::revision);
  return entry == tried.end() ? std::string_view() : entry->pod;
}

bool IsRevision(std::string_view text) {
  return IsNameOfAtMost(kLongestRevision, text);
}

std::string RevisionsText(const StoredRevisions& revisions) {
  std::vector<std::string> lines;
  if (const auto& leader = revisions.leader) {
    lines.push_back("leader " + leader->generation + " " + leader->revision +
                    " " + RevisionStateName(leader->state));
  }
  if (!revisions.request.empty())
    lines.push_back("request " + revisions.request);
  for (const std::string& revision : revisions.proven)
    lines.push_back("proven " + revision);
  for (const auto& [revision, pod] : revisions.tried)
    lines.push_back(Joined({"tried", revision, pod}, " "));
  if (const auto& retries = revisions.retries)
    lines.push_back("retries " + retries->revision + " " +
                    std::to_string(retries->used));
  if (!revisions.owner.empty()) lines.push_back("owner " + revisions.owner);
  if (const auto& leader = revisions.leader) {
    // A standby of 0.6.0 requests the lease only if a number follows.
    if (leader->unready)
      lines.push_back("unready " + leader->generation +
                      (leader->timed_out ? " 1" : ""));
    if (leader->healthy)
      lines.push_back("healthy " + leader->generation + " 0");
  }
  return Joined(lines, "\n");
}

StoredRevisions ReadRevisions(const LeaseRecord& record) {
  StoredRevisions read;
  for (std::string_view text = record.revisions; !text.empty();) {
    std::string_view rest = Trimmed(TakeUntil(&text, "\n"));
    const std::string_view fact = TakeUntil(&rest, " ");
    const std::string_view word = TakeUntil(&rest, " ");
    if (!IsRevision(word)) continue;
    if (fact == "leader" && word == record.generation) {
      read.leader = ReadLeader(word, rest);
    } else if (fact == "request") {
      read.request = word;
    } else if (fact == "proven" && read.proven.size() < kMaxRevisions) {
      read.proven.emplace_back(word);
    } else if (fact == "tried" && read.tried.size() < kMaxRevisions &&
               IsNameOfAtMost(kLongestPodName, rest)) {
      read.tried.push_back({std::string(word), std::string(rest)});
    } else if (fact == "retries") {
      if (const auto used = ReadNumber<std::uint8_t>(rest))
        read.retries = {std::string(word), *used};
    } else if (fact == "owner") {
      read.owner = word;
    } else if (read.leader && word == record.generation) {
      read.leader->healthy |= fact == "healthy";
      read.leader->unready |= fact == "unready";
      read.leader->timed_out |= fact == "unready" && !rest.empty();
    }
  }
  if (read.leader) read.leader->pod = PodOf(record.write);
  // Another program's elector does not raise the generation.
  if (!record.holder.empty() && !WrittenByHolder(record)) read.leader.reset();
  if (!read.leader) read.request.clear();
  return read;
}

bool HolderIsUnready(const LeaseRecord& record) {
  const StoredRevisions read = ReadRevisions(record);
  return !record.holder.empty() && read.leader && read.leader->unready;
}

std::string FailedPod(const LeaseRecord& record, std::string_view revision) {
  const StoredRevisions read = ReadRevisions(record);
  const bool on_trial =
      !record.holder.empty() && read.Leads(revision, RevisionState::kTrial);
  return std::string(on_trial ? "" : read.TriedIn(revision));
}

}  // namespace tenure
