#include "sidecar/kubernetes/access/credential_text.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <iterator>
#include <system_error>

#include "sidecar/support/base/text.h"
#include "sidecar/support/os/descriptor.h"
#include "sidecar/support/os/whole_file.h"

namespace tenure::access {
namespace {

constexpr std::size_t kMaxTokenBytes = 64 * 1024;

std::unexpected<Error> FileError(const std::string& path, int error) {
  return Fail(error == ENOENT ? ErrorCode::kNotFound : ErrorCode::kUnavailable,
              path + ": expected a readable file, found: " +
                  std::system_category().message(error));
}

}  // namespace

Result<std::string> ReadCredentialFile(const std::string& path) {
  // Not blocking, because a FIFO without a writer would hang the open.
  const os::Descriptor file(
      ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
  if (file.get() < 0) return FileError(path, errno);
  struct stat status = {};
  if (::fstat(file.get(), &status) != 0 || !S_ISREG(status.st_mode)) {
    return Fail(ErrorCode::kUnavailable,
                path + ": expected a regular file, found something else");
  }
  std::optional<std::string> text = os::ReadAll(file.get());
  if (!text) return FileError(path, errno);
  if (text->size() <= os::kMaxFileBytes) return *std::move(text);
  return Fail(
      ErrorCode::kUnavailable,
      path + ": expected at most 1 MiB, found more; is it the right file?");
}

Result<std::string> ReadFileOrPipe(const std::string& path,
                                   std::size_t mebibytes) {
  const os::Descriptor file(
      ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (file.get() < 0) return FileError(path, errno);
  std::string text;
  while (true) {
    const std::optional<std::string> part = os::ReadAll(file.get());
    if (!part) return FileError(path, errno);
    text += *part;
    if (text.size() > mebibytes << 20U) {
      return Fail(ErrorCode::kUnavailable,
                  path + ": expected at most " + std::to_string(mebibytes) +
                      " MiB, found more; is it the right file?");
    }
    if (part->size() <= os::kMaxFileBytes) return text;
  }
}

Result<std::string> DataOrFile(const std::string& where, const char* field,
                               const std::string& data, const std::string& file,
                               std::vector<std::string>* files) {
  if (!data.empty()) return DecodeBase64(data, where + "." + field + "-data");
  if (file.empty()) return "";
  files->push_back(file);
  auto text = ReadCredentialFile(file);
  if (text.has_value()) return text;
  return Fail(text.error().code, where + "." + field + ": " +
                                     text.error().message +
                                     "; correct the path or the file");
}

Result<std::string> CleanToken(std::string_view text,
                               const std::string& where) {
  text = Trimmed(text);
  const auto printable = [](char c) { return c > ' ' && c <= '~'; };
  if (!text.empty() && text.size() <= kMaxTokenBytes &&
      std::all_of(text.begin(), text.end(), printable)) {
    return std::string(text);
  }
  std::string found = "nothing";
  if (text.size() > kMaxTokenBytes) {
    found = std::to_string(text.size()) + " bytes";
  } else if (!text.empty()) {
    found = "spaces, control or non-ASCII bytes in it";
  }
  return Fail(ErrorCode::kInvalidArgument,
              where +
                  ": expected a bearer token of at most 64 KiB printable "
                  "ASCII, found " +
                  found + "; put a valid token there");
}

Result<std::string> DecodeBase64(std::string_view text,
                                 const std::string& where) {
  const auto refused = [&] {
    return Fail(ErrorCode::kInvalidArgument,
                where + ": expected base64, found " +
                    std::to_string(text.size()) +
                    " characters that are not; encode it with base64 -w0");
  };
  std::string bare;
  std::copy_if(text.begin(), text.end(), std::back_inserter(bare),
               [](char c) { return !IsSpace(c); });
  if (bare.size() % 4 != 0) return refused();
  // EVP_DecodeBlock counts padding as bytes and takes '=' anywhere.
  const std::size_t data = std::min(bare.find('='), bare.size());
  const std::size_t padding = bare.size() - data;
  if (padding > 2 || bare.find_first_not_of('=', data) != std::string::npos) {
    return refused();
  }
  std::string bytes(bare.size() / 4 * 3, '\0');
  const int size =
      EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                      reinterpret_cast<const unsigned char*>(bare.data()),
                      static_cast<int>(bare.size()));
  if (size < 0) return refused();
  bytes.resize(static_cast<std::size_t>(size) - padding);
  return bytes;
}

}  // namespace tenure::access
