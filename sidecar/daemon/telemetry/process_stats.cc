#include "sidecar/daemon/telemetry/process_stats.h"

#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <cstddef>
#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::telemetry {
namespace {

// Numbers of proc(5)'s stat, counted from 1 as the manual does. The first three
// are the process's id, its command and its state.
enum StatField {
  kUtime = 14,
  kStime = 15,
  kThreads = 20,
  kStart = 22,
  kVirtual = 23,
  kResident = 24
};

double BootTime() {
  std::ifstream file("/proc/stat");
  for (std::string word; file >> word;) {
    double seconds = 0;
    if (word == "btime" && file >> seconds) return seconds;
  }
  return 0;
}

}  // namespace

ProcessStats ParseProcessStat(std::string_view stat, double boot_time,
                              double ticks_per_second, double page_bytes) {
  // The command may hold spaces and parentheses; fields go on after its last.
  ProcessStats stats;
  const std::size_t end = stat.rfind(')');
  if (end == std::string_view::npos) return stats;
  std::istringstream rest(std::string(stat.substr(end + 1)));
  std::string state;
  rest >> state;
  std::array<double, kResident + 1> fields{};
  for (std::size_t i = 4; i < fields.size(); ++i) rest >> fields[i];
  stats.cpu_seconds = (fields[kUtime] + fields[kStime]) / ticks_per_second;
  stats.threads = fields[kThreads];
  stats.virtual_bytes = fields[kVirtual];
  stats.resident_bytes = fields[kResident] * page_bytes;
  if (fields[kStart] != 0) {
    stats.start_time_seconds = boot_time + fields[kStart] / ticks_per_second;
  }
  return stats;
}

ProcessStats ReadProcessStats() {
  static const double kBootTime = BootTime();
  ProcessStats stats =
      ParseProcessStat(os::ReadWholeFile("/proc/self/stat").value_or(""),
                       kBootTime, static_cast<double>(sysconf(_SC_CLK_TCK)),
                       static_cast<double>(sysconf(_SC_PAGESIZE)));
  stats.open_fds = os::CountDescriptors();
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    stats.max_fds = static_cast<double>(limit.rlim_cur);
  }
  return stats;
}

}  // namespace tenure::telemetry
