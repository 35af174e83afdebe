#!/usr/bin/env bash
# Builds the static programs for one architecture, and checks them:
#   tools/build_release.sh [amd64|arm64]
# The results are build/release/tenure and tenure-lab. For an architecture that is not
# this machine's they are in build/release-<architecture>. The same programs with their
# symbols, for a debugger, are in its folder sidecar/cli. third-party-licences.txt goes
# with the programs.
set -euo pipefail
cd "$(dirname "$0")/.."
machine=$(dpkg --print-architecture)
export TENURE_ARCH=${1:-$machine}
preset=release
tools=
if [ "$TENURE_ARCH" != "$machine" ]; then
  preset=release-$TENURE_ARCH
  tools=aarch64-linux-gnu-
fi
prefix=$(cmake/build_static_dependencies.sh)
tools/build.sh "$preset" -DTENURE_DEPS_PREFIX="$prefix"
for program in tenure tenure-lab; do
  binary=build/$preset/sidecar/cli/$program
  if [ "$binary" -nt "build/$preset/$program" ]; then
    tools/check_release.sh "$binary"
    "${tools}strip" -o "build/$preset/$program" "$binary"
  fi
  size=$(stat -c %s "build/$preset/$program")
  echo "build/$preset/$program: static, for $TENURE_ARCH, $((size / 1000000)) MB" >&2
done
# A failure must not leave an empty file for the image.
notices=build/$preset/third-party-licences.txt
tools/notices.py "build/$preset" >"$notices.$$"
mv "$notices.$$" "$notices"
