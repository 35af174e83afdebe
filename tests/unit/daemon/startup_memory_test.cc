#include "sidecar/daemon/startup_memory.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cstddef>

namespace tenure::daemon {
namespace {

// Fills whole pages of a read-only segment, whatever the page size.
constexpr std::size_t kLargestPage = 64 * 1024;
constexpr char kReadOnly[2 * kLargestPage] = {1};

// A debugger sets a breakpoint by changing a private copy of such a page.
TEST(StartupMemory, KeepsChangesToTheProgramsReadOnlyPages) {
  const auto size = static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
  char* page = const_cast<char*>(kReadOnly) + size -
               reinterpret_cast<std::size_t>(kReadOnly) % size;
  ASSERT_EQ(mprotect(page, size, PROT_READ | PROT_WRITE), 0);
  volatile char* breakpoint = page;
  *breakpoint = 'b';
  ReleaseStartupMemory();
  EXPECT_EQ(char{*breakpoint}, 'b');
}

}  // namespace
}  // namespace tenure::daemon
