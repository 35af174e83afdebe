#include "lab/verbs/version_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <expected>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "sidecar/config/verb_flags.h"
#include "sidecar/support/base/error.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::verbs {
namespace {

// Up to here, a generation rises with each version.
constexpr std::uint64_t kHighestStored = std::uint64_t{1} << 52U;

std::unexpected<Error> Unusable(const std::string& action, int error) {
  return Fail(
      ErrorCode::kUnavailable,
      "cannot " + action + ": " + std::generic_category().message(error));
}

Result<std::uint64_t> ReadStored(const std::string& path) {
  const std::optional<std::string> text = os::ReadWholeFile(path);
  if (!text && errno == ENOENT) return 1;
  if (!text) return Unusable("read " + path, errno);
  const std::uint64_t stored =
      ReadNumber<std::uint64_t>(Trimmed(*text)).value_or(0);
  if (stored > 0 && stored <= kHighestStored) return stored;
  return Fail(ErrorCode::kInvalidArgument,
              path + " is damaged: expected a resource version, found \"" +
                  OneLine(*text, 40) +
                  "\"; write a number above your fences' generations into it, "
                  "or delete it and reset those fences");
}

}  // namespace

Result<VersionFile> VersionFile::Open(const std::string& state_folder) {
  VersionFile file;
  if (!state_folder.empty()) file.folder_ = state_folder + "/tenure";
  if (const Result<void> ok = file.Reserve(0); !ok) {
    if (ok.error().code == ErrorCode::kInvalidArgument) {
      return std::unexpected(ok.error());
    }
    file.Warn(ok.error());
  }
  return file;
}

void VersionFile::Cover(std::uint64_t version) {
  if (version <= covered_) return;
  if (const Result<void> ok = Reserve(version); !ok) Warn(ok.error());
}

Result<void> VersionFile::Reserve(std::uint64_t version) {
  if (folder_.empty()) {
    return Fail(ErrorCode::kUnavailable,
                "there is no folder for the counter; set HOME or "
                "XDG_STATE_HOME");
  }
  std::error_code error;
  std::filesystem::create_directories(folder_, error);
  if (error) return Unusable("make the folder " + folder_, error.value());
  const os::Descriptor folder(
      ::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.get() < 0) return Unusable("open " + folder_, errno);
  // NFS cannot lock a folder. That matters only to servers that run at once.
  ::flock(folder.get(), LOCK_EX);

  const std::string path = folder_ + "/resource-version";
  const Result<std::uint64_t> stored = ReadStored(path);
  if (!stored) return std::unexpected(stored.error());
  if (version == 0) first_ = *stored;
  const std::uint64_t next =
      std::max(*stored, std::max(version, first_) + kBlock);
  Result<void> written = os::ReplaceFile(path, 0644, [&](int file) {
    return os::WriteAll(file, std::to_string(next) + "\n") &&
           ::fsync(file) == 0;
  });
  if (!written) return written;
  ::fsync(folder.get());
  covered_ = next;
  return {};
}

void VersionFile::Warn(const Error& error) {
  if (warned_) return;
  warned_ = true;
  config::PrintProblem("warning: generations will fall at the next start: " +
                       error.message);
}

}  // namespace tenure::verbs
