#include "sidecar/core/authority/run_id.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "sidecar/support/base/text.h"

namespace tenure {
namespace {

constexpr std::string_view kEarlier = "earlier ";
// An id's hash: 2 characters for its kind (see RunHash), 8 for the whole id.
constexpr std::size_t kKindSize = 2;
constexpr std::size_t kHashSize = 10;
constexpr std::size_t kMaxHashesRead = 2 * kMaxRunsRemembered;

// FNV-1a, six bits in each character.
std::string Hash(std::string_view id, std::size_t size) {
  static constexpr std::string_view kDigits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::uint64_t hash = 14'695'981'039'346'656'037U;
  for (const char c : id) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 1'099'511'628'211U;
  }
  hash ^= hash >> 48U;
  std::string text;
  for (std::size_t i = 0; i < size; ++i, hash >>= 6U) {
    text += kDigits[hash & 63U];
  }
  return text;
}

bool IsHashLine(std::string_view line) {
  return line.starts_with(kEarlier) && line.size() > kEarlier.size() &&
         (line.size() - kEarlier.size()) % kHashSize == 0;
}

// Returns nullopt for the line of hashes, a bare id or a malformed line.
std::optional<FinishedRun> ReadRun(const std::string& line) {
  const std::vector<std::string> words = Split(line, ' ');
  if (words.size() != 4 || !CheckRunId(words[0])) return std::nullopt;
  FinishedRun run{words[0], words[1], words[2], 0};
  const std::string_view code = words[3];
  const auto [at, error] =
      std::from_chars(code.data(), code.data() + code.size(), run.code);
  if (error != std::errc{} || at != code.data() + code.size()) {
    return std::nullopt;
  }
  return run;
}

// A parsed RunLog.
class Runs {
 public:
  explicit Runs(const RunLog& log) {
    for (const std::string& line : log) {
      if (auto run = ReadRun(line)) {
        listed_.push_back(*std::move(run));
      } else if (IsMarkLine(line)) {
        marks_.push_back(line);
      } else {
        hashes_ +=
            IsHashLine(line) ? line.substr(kEarlier.size()) : RunHash(line);
      }
    }
    // A line of any length may have been written by hand.
    hashes_.resize(std::min(hashes_.size(), kHashSize * kMaxHashesRead));
  }

  bool WasDone(std::string_view id) const {
    const auto run = std::ranges::find(listed_, id, &FinishedRun::id);
    if (run != listed_.end()) return run->code == 0;
    return FindHash(id) != std::string::npos;
  }

  // Returns whether `id` was recorded.
  bool Erase(std::string_view id) {
    const std::size_t lines = std::erase_if(
        listed_, [id](const FinishedRun& run) { return run.id == id; });
    const std::size_t at = FindHash(id);
    if (at == std::string::npos) return lines > 0;
    hashes_.erase(at, kHashSize);
    return true;
  }

  void Add(const FinishedRun& run) {
    Erase(run.id);
    listed_.insert(listed_.begin(), run);
    if (listed_.size() <= kMaxRunsKept) return;
    // The newest success stays, so that its time outlasts many failures.
    auto oldest = listed_.end() - 1;
    if (std::ranges::find(listed_, 0, &FinishedRun::code) == oldest) --oldest;
    if (oldest->code == 0) hashes_.insert(0, RunHash(oldest->id));
    listed_.erase(oldest);
  }

  // Evicts the runs that do not fit.
  RunLog Log() {
    while (hashes_.size() > kHashSize * kMaxRunsRemembered) MakeRoom();
    RunLog log;
    for (const FinishedRun& run : listed_) {
      log.push_back(run.id + " " + run.ended + " " + run.pod + " " +
                    std::to_string(run.code));
    }
    if (!hashes_.empty()) log.push_back(std::string(kEarlier) + hashes_);
    log.insert(log.end(), marks_.begin(), marks_.end());
    return log;
  }

  const std::vector<FinishedRun>& listed() const { return listed_; }

 private:
  // Forgets the oldest run of the kind that has the most, so that an hourly job
  // does not push out a monthly one. The newest runs are exempt, or kinds that
  // are no longer used would push out the active one.
  void MakeRoom() {
    std::map<std::string, int> counts;
    std::pair<int, std::size_t> most{0,
                                     0};  // a count, and where it was reached
    for (std::size_t at = 0; at != hashes_.size(); at += kHashSize) {
      const int count = ++counts[hashes_.substr(at, kKindSize)];
      if (listed_.size() + at / kHashSize < kProtectedRuns) continue;
      most = std::max(most, {count, at});
    }
    hashes_.erase(most.second, kHashSize);
  }

  std::size_t FindHash(std::string_view id) const {
    const std::string hash = RunHash(id);
    std::size_t at = 0;
    while (at < hashes_.size() && hashes_.compare(at, kHashSize, hash) != 0) {
      at += kHashSize;
    }
    return at < hashes_.size() ? at : std::string::npos;
  }

  std::vector<FinishedRun> listed_;  // the newest first
  // Hashes of successful runs that are no longer listed, newest first.
  std::string hashes_;
  RunLog marks_;
};

}  // namespace

// The kind of an id is what stands before its first colon or digit.
std::string RunHash(std::string_view id) {
  return Hash(id.substr(0, id.find_first_of(":0123456789")), kKindSize) +
         Hash(id, kHashSize - kKindSize);
}

WorkRun NewWorkRun(const std::string& id, const Entropy& entropy) {
  return WorkRun{id,
                 std::to_string(entropy[0]) + "-" + std::to_string(entropy[1])};
}

Result<void> CheckRunId(std::string_view id) {
  const bool plain =
      std::ranges::all_of(id, [](char c) { return c > ' ' && c <= '~'; });
  if (!id.empty() && id.size() <= kMaxRunId && plain) return {};
  return Fail(ErrorCode::kInvalidArgument,
              "expected a run id of 1 to 253 printable characters without "
              "spaces, found " +
                  (id.empty() ? std::string("none")
                   : plain    ? std::to_string(id.size()) + " characters"
                              : std::string("another character")));
}

bool WasDone(std::string_view id, const RunLog& log) {
  return Runs(log).WasDone(id);
}

std::vector<FinishedRun> KnownRuns(const RunLog& log) {
  return Runs(log).listed();
}

RunLog WithoutRun(std::string_view id, const RunLog& log) {
  Runs runs(log);
  if (!runs.Erase(id)) return log;
  return runs.Log();
}

RunLog WithRuns(const std::vector<FinishedRun>& added, const RunLog& log) {
  Runs runs(log);
  for (const FinishedRun& run : added) runs.Add(run);
  return runs.Log();
}

bool IsRunLine(const std::string& line) {
  return ReadRun(line) || CheckRunId(line) || IsHashLine(line) ||
         IsMarkLine(line);
}

bool IsMarkLine(std::string_view line) {
  return line.starts_with(kMarkPrefix) &&
         CheckRunId(line.substr(kMarkPrefix.size()));
}

std::string ShortHash(std::string_view text) { return Hash(text, kHashSize); }

}  // namespace tenure
