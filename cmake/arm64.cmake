# For 64-bit ARM, on a machine that is none.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
execute_process(COMMAND "${CMAKE_CURRENT_LIST_DIR}/install_cross_compiler.sh"
  OUTPUT_VARIABLE _compilers OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
set(CMAKE_C_COMPILER "${_compilers}/gcc")
set(CMAKE_CXX_COMPILER "${_compilers}/g++")
# Debian's binutils.
foreach(_tool AR RANLIB STRIP)
  string(TOLOWER ${_tool} _name)
  find_program(CMAKE_${_tool} aarch64-linux-gnu-${_name} REQUIRED)
endforeach()
set(CMAKE_LIBRARY_ARCHITECTURE aarch64-linux-gnu)
