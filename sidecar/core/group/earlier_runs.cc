#include "sidecar/core/group/earlier_runs.h"

#include <algorithm>
#include <chrono>
#include <cstdint>

#include "sidecar/core/authority/run_id.h"
#include "sidecar/support/base/text.h"

namespace tenure::group {
namespace {

constexpr std::string_view kAlphabet =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
constexpr std::int64_t kBase = 64;
constexpr std::int64_t kLastSecond = (std::int64_t{1} << 36U) - 1;

// "export" of "export:123", and nothing of a UUID.
std::string_view PrefixOf(std::string_view text) {
  if (text.find_first_not_of("0123456789abcdefABCDEF-") == std::string::npos &&
      std::ranges::any_of(text, IsDigit)) {
    return {};
  }
  return text.substr(0, text.find_first_of(":0123456789"));
}

std::optional<WallTime> FindStart(std::string_view text,
                                  std::string_view digest, std::size_t size) {
  std::optional<WallTime> newest;
  for (; !text.empty(); text.remove_prefix(kDigestSize)) {
    if (!text.starts_with(digest.substr(0, size))) continue;
    newest = std::max(newest, std::optional(EndOf(text)));
  }
  return newest;
}

}  // namespace

std::string DigestOf(std::string_view key, std::string_view id,
                     WallTime ended) {
  std::string digest;
  const auto add = [&digest](std::string_view text, std::size_t up_to) {
    digest.append(ShortHash(text), 0, up_to - digest.size());
  };
  add(PrefixOf(key), kKeyPrefixSize);
  add(key, kKeySize);
  add(PrefixOf(id), kJobSize);
  add(id, kIdSize);
  // An id has no space. Many keys have the same ids, so the key counts again.
  add(std::string(id) + " " + std::string(key), kRunSize);
  std::int64_t seconds = std::clamp<std::int64_t>(
      std::chrono::floor<std::chrono::seconds>(ended.since_epoch).count(), 0,
      kLastSecond);
  for (; digest.size() < kDigestSize; seconds /= kBase) {
    digest.insert(kRunSize, 1,
                  kAlphabet[static_cast<std::size_t>(seconds % kBase)]);
  }
  return digest;
}

WallTime EndOf(std::string_view digest) {
  std::int64_t seconds = 0;
  for (const char digit : digest.substr(kRunSize, kDigestSize - kRunSize)) {
    seconds =
        seconds * kBase + static_cast<std::int64_t>(kAlphabet.find(digit));
  }
  return {std::chrono::seconds(seconds)};
}

bool AreDigests(std::string_view text) {
  return text.size() % kDigestSize == 0 && !text.contains('.') &&
         std::ranges::all_of(text, IsNameCharacter);
}

std::vector<std::string_view> SplitDigests(std::string_view text) {
  std::vector<std::string_view> digests;
  for (; !text.empty(); text.remove_prefix(kDigestSize)) {
    digests.push_back(text.substr(0, kDigestSize));
  }
  return digests;
}

std::optional<WallTime> FindDigest(std::string_view text, std::string_view key,
                                   std::string_view id) {
  return FindStart(text, DigestOf(key, id, {}), kRunSize);
}

std::optional<WallTime> NewestOfKey(std::string_view text,
                                    std::string_view key) {
  return FindStart(text, DigestOf(key, "", {}), kKeySize);
}

bool HasIdUnderOtherKey(std::string_view text, std::string_view key,
                        std::string_view id) {
  const std::string run = DigestOf(key, id, {}).substr(0, kRunSize);
  const std::string of_id = run.substr(kKeySize, kIdSize - kKeySize);
  return std::ranges::any_of(SplitDigests(text), [&](std::string_view digest) {
    return digest.substr(kKeySize).starts_with(of_id) &&
           !digest.starts_with(run);
  });
}

std::string WithoutDigest(std::string_view text, std::string_view key,
                          std::string_view id) {
  const std::string run = DigestOf(key, id, {}).substr(0, kRunSize);
  std::string rest;
  for (const std::string_view digest : SplitDigests(text)) {
    if (!digest.starts_with(run)) rest += digest;
  }
  return rest;
}

}  // namespace tenure::group
