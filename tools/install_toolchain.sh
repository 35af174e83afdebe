#!/usr/bin/env bash
# Installs the compilers that Debian has only in older versions. It needs micromamba.
#   tools/install_toolchain.sh PREFIX [java]
# PREFIX/bin gets GCC 16, CMake 4.4 and Python 3.15, and with `java` also Java 25 and Maven 3.10.
# The Dockerfile and the workflows use /usr/local.
set -euo pipefail
if [[ $# -lt 1 || $# -gt 2 || ${2:-java} != java ]]; then
  echo "usage: tools/install_toolchain.sh PREFIX [java]" >&2
  exit 64
fi
command -v micromamba >/dev/null || {
  echo "install_toolchain.sh: expected micromamba on PATH, found none" >&2
  exit 69
}
bin=$(realpath -m "$1/bin")
home=$(realpath -m "$1/lib/tenure-toolchain")
machine=$(uname -m)
platform=linux-${machine/x86_64/64}
mkdir -p "$bin"

create() { micromamba create -q -y -p "$home/$1" --override-channels -c conda-forge "${@:2}"; }

# Without conda's own C library: the programs link Debian's, which has the security updates.
create gcc --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform"=16 \
  {libgcc,libstdcxx,libsanitizer}=16 {binutils,ld}_impl_"$platform" zstd
# A static program crashes if it has a search path for libraries.
sed -i 's/%{!static:\(-rpath [^}]*\)}/%{!static:%{!static-pie:\1}}/' "$home"/gcc/lib/gcc/*/*/specs
for name in cc gcc c++ g++; do
  install /dev/stdin "$bin/$name" <<SCRIPT
#!/bin/sh
exec "$home/gcc/bin/$machine-conda-linux-gnu-$name" --sysroot=/ "\$@"
SCRIPT
done

create cmake cmake=4.4
create python python=3.15
ln -sf -t "$bin" "$home"/cmake/bin/{cmake,ctest} "$home"/python/bin/python3{,.15}

[ $# -eq 2 ] || exit 0
# conda-forge's Maven only downloads the current one.
maven=3.10.3
create java openjdk=25 maven
micromamba run -p "$home/java" mvn -q -B --strict-checksums dependency:copy \
  -Dartifact="org.apache.maven:apache-maven:$maven:tar.gz:bin" -DoutputDirectory="$home"
tar -xf "$home/apache-maven-$maven-bin.tar.gz" -C "$home"
ln -sf -t "$bin" "$home"/java/lib/jvm/bin/{java,javac,jar} "$home/apache-maven-$maven/bin/mvn"
