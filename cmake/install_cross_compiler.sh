#!/usr/bin/env bash
# Prints a folder with gcc and g++ for arm64, after installing them into $TENURE_CACHE if
# necessary. The compiler is conda-forge's, because Debian's is too old. The C library is Debian's,
# from libc6-dev-arm64-cross, and header-only libraries come from this machine.
set -euo pipefail
compiler=$("$(dirname "$0")/../tools/find_tool.sh" gcc-arm64)
home=${compiler%/bin/*}
if [ ! -x "$home/debian/g++" ]; then
  # A static program crashes if it has a search path for libraries.
  sed -i 's/%{!static:\(-rpath [^}]*\)}/%{!static:%{!static-pie:\1}}/' "$home"/lib/gcc/*/*/specs
  for name in gcc g++; do
    # The system root has no headers or libraries, so conda's own C library is not found.
    install -D /dev/stdin "$home/debian/$name" <<SCRIPT
#!/bin/sh
exec "${compiler%gcc}$name" --sysroot="$home/debian" "\$@" -B/usr/aarch64-linux-gnu/lib \\
  -idirafter /usr/aarch64-linux-gnu/include -idirafter /usr/include
SCRIPT
  done
fi
echo "$home/debian"
