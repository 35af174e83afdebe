// Program: what to run, without a shell. Every program that Tenure runs is run
// by this file: as a child, or in place of the calling process.
//
// Thread safety: any thread.
#ifndef TENURE_OS_PROGRAM_H_
#define TENURE_OS_PROGRAM_H_

#include <sys/types.h>
#include <unistd.h>

#include <csignal>
#include <string>
#include <utility>
#include <vector>

#include "sidecar/support/base/error.h"
#include "sidecar/support/os/descriptor.h"

namespace tenure::os {

// The entries "NAME=value" of `inherited`, which ends with a null pointer, less
// those that `given` names; then `given`.
std::vector<std::string> MergedEnvironment(
    const char* const* inherited,
    const std::vector<std::pair<std::string, std::string>>& given);

class Program {
 public:
  // The first word is looked up in our PATH, unless it has a slash.
  explicit Program(
      std::vector<std::string> words,
      std::vector<std::string> environment = MergedEnvironment(environ, {}));
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Runs it in place of this process, or returns errno. Allocates nothing, so
  // it may be called after a fork.
  int Execute() const;
  // The paths that Execute tries, in order.
  const std::vector<std::string>& places() const { return places_; }

 private:
  std::vector<std::string> words_;
  std::vector<std::string> environment_;
  const std::vector<std::string> places_;
  const std::vector<char*> word_pointers_;
  const std::vector<char*> environment_pointers_;
};

// In place of a descriptor of the caller's.
inline constexpr int kNullDevice = -1;
inline constexpr int kNewPipe = -2;

struct ChildOptions {
  int in = kNullDevice;
  int out = kNewPipe;
  int errors = kNewPipe;
  bool own_process_group = true;
  bool dies_with_this_thread = false;
  pid_t join_group = 0;      // an existing process group in place of its own
  bool own_session = false;  // and so an own group, and no terminal to open
  sigset_t ignored_signals{};
};

struct Child {
  pid_t pid = 0;  // the caller reaps it
  // Our ends of its new pipes. They do not block.
  Descriptor in;
  Descriptor out;
  Descriptor errors;
};

// The child inherits no other descriptor (it would keep a socket open past our
// reset), and no blocked or ignored signal but those of `options`.
// Errors: kNotFound, kUnavailable; the message is the system's reason.
Result<Child> StartChild(const Program& program,
                         const ChildOptions& options = {});

// The path of this program; "/proc/self/exe" where its file was replaced since.
std::string OwnProgram();
// The value of an environment variable; "" if it is not set.
std::string Variable(const char* name);

// Looks in `folders`, then in those of `path` ("a:b"); "" if it is in none.
// Unlike a shell, it does not take an empty entry for the working directory.
std::string FindProgram(const std::string& name,
                        std::vector<std::string> folders,
                        const std::string& path);

// Another program of the same release: beside this one, else in PATH; "" if it
// is in neither.
std::string SisterProgram(const std::string& name);

}  // namespace tenure::os

#endif  // TENURE_OS_PROGRAM_H_
