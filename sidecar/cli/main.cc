#include <malloc.h>
#include <nss.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/cli/verbs.h"
#include "sidecar/config/load_settings.h"
#include "sidecar/config/standard_output.h"

namespace {

// /etc/nsswitch.conf of the image may name plugins for looking up hosts, users
// and groups. They were built for that image's C library, and loading one into
// this static program can crash it. So: files and DNS, whatever the image says.
void LookUpNamesWithoutPlugins() {
  __nss_configure_lookup("hosts", "files dns");
  __nss_configure_lookup("group", "files");
  __nss_configure_lookup("passwd", "files");
  __nss_configure_lookup("services", "files");
}

// Returns the arguments, and erases those after the subcommand from the process
// list. They name the user's command, probe and lease, so `pgrep -f worker` in
// a probe or `pkill -f worker` in a hook would find Tenure's own processes.
std::vector<std::string> TakeArguments(int argc, char** argv) {
  std::vector<std::string> arguments(argv + (argc > 0 ? 1 : 0), argv + argc);
  for (int i = 2; i < argc; ++i) std::memset(argv[i], 0, std::strlen(argv[i]));
  return arguments;
}

}  // namespace

int main(int argc, char** argv) {
  std::vector<std::string> arguments = TakeArguments(argc, argv);
  // A heap for each thread would cost memory, and no thread here allocates
  // much.
  mallopt(M_ARENA_MAX, 1);  // NOLINT(concurrency-mt-unsafe): no threads yet
  tenure::config::ReserveStandardStreams();
  LookUpNamesWithoutPlugins();
  const tenure::config::Environment environment =
      tenure::config::ReadEnvironment();
  const int code = tenure::config::ExitCodeOfOutput(
      tenure::cli::RunCommandLine(std::move(arguments), environment));
  std::fflush(stderr);
  // Without static destruction: cpprestsdk's can hang on its own threads.
  _exit(code);
}
