# clang with the standard library of g++. By itself it finds Debian's, which is too old.
set(CMAKE_CXX_COMPILER clang++-22)
execute_process(COMMAND g++ -print-libgcc-file-name
  OUTPUT_VARIABLE _libgcc OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
cmake_path(GET _libgcc PARENT_PATH _gcc)
set(CMAKE_CXX_FLAGS_INIT "--gcc-install-dir=${_gcc}")
set(CMAKE_EXE_LINKER_FLAGS_INIT "-Wl,-rpath,${_gcc}")
