// Part of the static release only. OpenSSL and SQLite load plugins where a
// configuration file or a statement asks for one. A plugin needs the C library
// of the image that the program was copied into, and two C libraries in one
// process can crash it. So loading fails here, and both report that as for a
// missing file.
#include <dlfcn.h>

extern "C" void* dlopen(const char* /*file*/, int /*mode*/) noexcept {
  return nullptr;
}
