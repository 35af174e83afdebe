// Files and texts that credentials come from, read with limits and checked.
//
// Thread safety: pure functions. They may block on the disk: the refresher
// thread only (S13).
#ifndef TENURE_ACCESS_CREDENTIAL_TEXT_H_
#define TENURE_ACCESS_CREDENTIAL_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "sidecar/support/base/error.h"

namespace tenure::access {

// The whole of a regular file. Errors: kNotFound, kUnavailable; the message
// names the file.
Result<std::string> ReadCredentialFile(const std::string& path);

// The same for any kind of file, up to `mebibytes`. Waits for a pipe's writer.
Result<std::string> ReadFileOrPipe(const std::string& path,
                                   std::size_t mebibytes);

// The decoded `data`, or else the contents of `file`, which is added to
// `files`. Empty if neither is given. `where` and `field` name it in messages.
Result<std::string> DataOrFile(const std::string& where, const char* field,
                               const std::string& data, const std::string& file,
                               std::vector<std::string>* files);

// A bearer token as an HTTP header can carry it: trimmed; not empty, at most
// 64 KiB, printable ASCII without spaces. `where` names its source; the token
// itself is never in a message.
Result<std::string> CleanToken(std::string_view text, const std::string& where);

// Standard base64, line breaks allowed. Errors: kInvalidArgument.
Result<std::string> DecodeBase64(std::string_view text,
                                 const std::string& where);

}  // namespace tenure::access

#endif  // TENURE_ACCESS_CREDENTIAL_TEXT_H_
