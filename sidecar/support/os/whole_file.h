// Files read whole, and written whole: a reader sees all of one, or what was
// there before.
//
// Thread safety: any thread, for files of different names.
#ifndef TENURE_OS_WHOLE_FILE_H_
#define TENURE_OS_WHOLE_FILE_H_

#include <sys/types.h>

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sidecar/support/base/error.h"

namespace tenure::os {

inline constexpr std::size_t kMaxFileBytes = std::size_t{1} << 20;

// Reads to the end. A result longer than kMaxFileBytes may be cut short. On
// failure it returns nullopt and sets errno.
std::optional<std::string> ReadAll(int file);
std::optional<std::string> ReadWholeFile(const std::string& path);

// False with errno if the file did not take all of it.
bool WriteAll(int file, std::string_view text);

// Replaces a file of that name by what `fill` writes; `fill` fails as WriteAll
// does. Errors: kUnavailable, saying what to do; nothing is left behind then.
Result<void> ReplaceFile(const std::string& path, mode_t mode,
                         const std::function<bool(int file)>& fill);

// Calls ReplaceFile to write `text`, with mode 0666 less the umask.
Result<void> WriteWholeFile(const std::string& path, const std::string& text);

}  // namespace tenure::os

#endif  // TENURE_OS_WHOLE_FILE_H_
