#!/usr/bin/env bash
# Builds an earlier release from the git history into the cache, and prints its tree:
#   tests/compat/build_earlier_release.sh COMMIT [program|image|source]
#
#   program  TREE/build/dev/sidecar/cli/tenure (the default)
#   image    TREE/build/image/tenure.oci.tar, for this machine's architecture
#   source   the tree alone
#
# Exits with 69 if this checkout does not have the commit.
set -euo pipefail
cd "$(dirname "$0")/../.."
commit=${1:?usage: build_earlier_release.sh COMMIT [program|image|source]}
export TENURE_CACHE=${TENURE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/tenure}
tree=$TENURE_CACHE/releases/$commit

# The tree appears in one step, so there is no need to wait for a build in it.
if [ "${2:-}" = source ] && [ -d "$tree" ]; then
  echo "$tree"
  exit
fi

mkdir -p "$TENURE_CACHE/releases"
exec 9>"$tree.lock"
flock 9

if [ ! -d "$tree" ]; then
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "commit $commit is not in this checkout: use a clone with the full history" >&2
    exit 69
  fi
  mkdir -p "$tree.partial"
  git archive "$commit" | tar -x -C "$tree.partial"
  mv "$tree.partial" "$tree"
fi

cd "$tree"
export CCACHE_DIR=${CCACHE_DIR:-$TENURE_CACHE/ccache} CCACHE_BASEDIR=$tree CCACHE_NOHASHDIR=1
case ${2:-program} in
  program)
    if [ ! -e build/dev/build.ninja ]; then
      cmake --preset dev -DTENURE_BUILD_TESTS=OFF -DTENURE_REVISION="$commit"
    fi
    cmake --build build/dev --target tenure --parallel "$(nproc)"
    ;;
  image)
    # The steps of `make image`, with the sources of each folder compiled as one.
    prefix=$(cmake/build_static_dependencies.sh)
    TENURE_TARGET=tenure tools/build.sh release -DTENURE_DEPS_PREFIX="$prefix" \
      -DTENURE_GROUPS=ON -DTENURE_REVISION="$commit"
    strip -o build/release/tenure build/release/sidecar/cli/tenure
    tools/notices.py build/release >build/release/third-party-licences.txt
    python3 tools/oci_image.py build/image/tenure.oci.tar --revision "$commit" \
      "$(dpkg --print-architecture)=build/release/tenure"
    ;;
  source) ;;
  *)
    echo "expected program, image or source, found $2"
    exit 64
    ;;
esac >&2
echo "$tree"
