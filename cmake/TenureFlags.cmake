# One interface target carries every compiler flag: link it, set nothing else.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none, and ccache cannot cache the scan
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_POSITION_INDEPENDENT_CODE ON)

# conda-forge's newest cross compiler for arm64 is GCC 15.
if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND
   NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "expected GCC 16 or later, found ${CMAKE_CXX_COMPILER_VERSION}. "
    "Install it as CONTRIBUTING.md says, and run `make clean`.")
endif()

set(TENURE_WERROR OFF CACHE STRING "Warnings are errors: ON, OFF or AUTO")
# AUTO: only with the compiler of CI. A newer one's warnings must not stop a user.
if(TENURE_WERROR STREQUAL "AUTO" AND NOT
   "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^GNU 16\\.")
  set(TENURE_WERROR OFF)
endif()
set(TENURE_SANITIZE "" CACHE STRING "address;undefined or thread")
option(TENURE_FUZZ "Build the fuzz targets, with clang, and no other test" OFF)
option(TENURE_COVERAGE "Count what is reached, with clang" OFF)

add_library(tenure_flags INTERFACE)
add_library(tenure::flags ALIAS tenure_flags)
target_include_directories(tenure_flags INTERFACE "${PROJECT_SOURCE_DIR}")
target_compile_options(tenure_flags INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wswitch-enum
  -Wnon-virtual-dtor -Wold-style-cast -Wundef
  # Not in what sets this property: it is run by the hour, and never shipped.
  "$<$<NOT:$<BOOL:$<TARGET_PROPERTY:TENURE_BARE>>>:-fstack-protector-strong>"
  -fno-omit-frame-pointer
  # CHECK prints a path in the tree, not the builder's.
  "-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=")
# There char is unsigned, and a test for less than 0 would never hold.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm)")
  target_compile_options(tenure_flags INTERFACE -fsigned-char)
endif()
if(TENURE_WERROR)
  target_compile_options(tenure_flags INTERFACE -Werror)
endif()
if(TENURE_SANITIZE)
  list(JOIN TENURE_SANITIZE "," _sanitize)
  target_compile_options(tenure_flags INTERFACE
    "-fsanitize=${_sanitize}" -fno-sanitize-recover=all)
  target_link_options(tenure_flags INTERFACE "-fsanitize=${_sanitize}")
  if("thread" IN_LIST TENURE_SANITIZE)
    # Asio's fences are beside its mutexes; TSan sees those. With this instrumentation,
    # GCC 16 wrongly finds an overrun in cpprestsdk's containerstream.h.
    target_compile_options(tenure_flags INTERFACE
      -Wno-tsan -Wno-array-bounds -Wno-stringop-overflow)
  endif()
elseif(CMAKE_BUILD_TYPE STREQUAL "Release" OR
       CMAKE_BUILD_TYPE STREQUAL "MinSizeRel" OR
       CMAKE_BUILD_TYPE STREQUAL "RelWithDebInfo")
  target_compile_options(tenure_flags INTERFACE
    -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3 -ffunction-sections -fdata-sections)
  target_link_options(tenure_flags INTERFACE
    -Wl,--gc-sections -Wl,-z,relro -Wl,-z,now -Wl,-z,noexecstack)
endif()
if(TENURE_COVERAGE)
  target_compile_options(tenure_flags INTERFACE
    -fprofile-instr-generate -fcoverage-mapping
    -fprofile-update=atomic)  # the exhaustive ring has threads
  target_link_options(tenure_flags INTERFACE -fprofile-instr-generate)
endif()

include(CheckPIESupported)
check_pie_supported()

if(CMAKE_BUILD_TYPE STREQUAL "Debug" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND
   NOT TENURE_STATIC)
  # gold links these large programs in less than half the time.
  include(CheckLinkerFlag)
  check_linker_flag(CXX -fuse-ld=gold TENURE_HAS_GOLD)
  if(TENURE_HAS_GOLD)
    target_link_options(tenure_flags INTERFACE -fuse-ld=gold)
  endif()
  # Relocating the sanitizers' tables would be two thirds of the time of each start.
  if(TENURE_SANITIZE)
    set(CMAKE_CXX_LINK_OPTIONS_PIE -no-pie)
  endif()
endif()

find_program(TENURE_CCACHE ccache)
if(TENURE_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER "${TENURE_CCACHE}")
endif()
