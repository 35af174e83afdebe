// ProcFolder: /proc as it was when the guard started. A command may mount
// another /proc over it later; that does not matter here.
//
// Thread safety: any thread.
// Invariants: opened once in a process and its forks, never closed.
#ifndef TENURE_OS_PROC_FOLDER_H_
#define TENURE_OS_PROC_FOLDER_H_

#include <dirent.h>

#include <memory>
#include <optional>
#include <string>

namespace tenure::os {

using OpenedFolder = std::unique_ptr<DIR, int (*)(DIR*)>;

// Whether it shows the processes of this PID namespace. In another namespace
// the same numbers mean other processes.
bool ShowsOurNamespace();

// "self/task", or "." for all. Null, and errno, if it cannot be opened.
OpenedFolder OpenProcFolder(const std::string& path);

// The whole text of the file at `path`. Nothing, and errno, if it cannot be
// read, for example because the process is gone.
std::optional<std::string> ReadProcFile(const std::string& path);

}  // namespace tenure::os

#endif  // TENURE_OS_PROC_FOLDER_H_
