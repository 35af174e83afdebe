#include "sidecar/exec/steps/schedule_warnings.h"

#include <fcntl.h>
#include <sys/types.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "sidecar/config/exec_settings.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/support/base/text.h"
#include "sidecar/support/cron/warnings.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::steps {
namespace {

constexpr off_t kBytesPerKey = off_t{1} << 30;

// Neither the first nor the last byte of a key's range.
off_t HashedOffset(const std::string& text) {
  return 1 + static_cast<off_t>(std::hash<std::string>{}(text) %
                                std::size_t{kBytesPerKey - 2});
}

// Returns the type of lock that fcntl reports, or F_UNLCK if it fails.
short LockByteRange(int fd, int request, short type, off_t from, off_t to) {
  struct flock range{};
  range.l_type = type;
  range.l_start = from;
  range.l_len = to - from;
  return ::fcntl(fd, request, &range) == 0 ? range.l_type : short{F_UNLCK};
}

// The sidecar never sees commands, but the containers of a pod share the folder
// of its socket. Each key has a range of byte locks on that folder, in which
// each command holds one. Read locks need no writable mount, block nobody, and
// end with their process.
bool HasOtherCommand(int folder, const std::string& key,
                     const std::vector<std::string>& command) {
  const off_t first = HashedOffset(key) * kBytesPerKey;
  const off_t own = first + HashedOffset(Joined(command, "\n"));
  LockByteRange(folder, F_OFD_SETLK, F_RDLCK, own, own + 1);
  const auto held = [folder](off_t from, off_t to) {
    return LockByteRange(folder, F_OFD_GETLK, F_WRLCK, from, to) != F_UNLCK;
  };
  return held(first, own) || held(own + 1, first + kBytesPerKey);
}

}  // namespace

ScheduleWarnings CheckSchedule(const config::ExecSettings& settings,
                               const config::Environment& environment,
                               const std::vector<std::string>& command,
                               const std::string& control_socket) {
  ScheduleWarnings found;
  if (!settings.job) return found;
  const config::ScheduledJob& job = *settings.job;
  const std::string& key =
      std::get<config::Locks>(settings.subject).keys.front();
  const auto warn = [&](const std::string& text) {
    found.lines.push_back("warning: job " + OneLine(key, 80) + ": " + text);
  };
  for (const cron::Warning& one : cron::ExpressionWarnings(job.schedule)) {
    warn(one.Text());
  }
  const bool has_zone = std::ranges::any_of(
      job.parameters, [](const auto& one) { return one.first == "timeZone"; });
  const auto ignored = cron::IgnoredTzWarning(
      job.schedule, config::Variable(environment, "TZ"), "--time-zone=");
  if (ignored && !has_zone) warn(ignored->Text());
  if (control_socket.empty()) return found;
  const std::size_t name = control_socket.rfind('/') + 1;
  const std::string folder = control_socket.substr(0, name) + ".";
  found.registration =
      os::Descriptor(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  if (HasOtherCommand(found.registration.get(),
                      control_socket.substr(name) + "/" + key, command)) {
    warn(
        "this pod schedules a different command on the same key, so each "
        "firing runs only one of them; give each its own key with --lock");
  }
  return found;
}

}  // namespace tenure::steps
