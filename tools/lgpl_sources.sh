#!/usr/bin/env bash
# Writes build/dist/lgpl-sources.tar: Debian's source packages of the LGPL libraries in the
# release's SBOM. They come from this machine's Debian mirror, whose configuration is only read.
set -euo pipefail
cd "$(dirname "$0")/.."
dist=$PWD/build/dist
wanted=$(python3 -c '
import json, sys
parts = json.load(sys.stdin)["packages"]
print(*{"{name}={versionInfo}".format(**one) for one in parts if "LGPL" in one["licenseDeclared"]})
' <"$dist/tenure.spdx.json")
read -ra packages <<<"$wanted"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists/partial,lgpl-sources}
# shellcheck disable=SC2016 # apt's variables
apt-get indextargets --format 'deb-src $(REPO_URI) $(RELEASE) main' 'Origin: Debian' |
  sort -u >"$work/sources.list"
apt_get=(apt-get -q -o Dir::Etc::sourcelist="$work/sources.list" -o Dir::Etc::sourceparts=/dev/null
  -o Dir::State::lists="$work/lists" -o Dir::Cache="$work" -o APT::Sandbox::User="$(id -un)")
cd "$work/lgpl-sources"
if ! { "${apt_get[@]}" update && "${apt_get[@]}" source --only-source --download-only "${packages[@]}"; } >&2; then
  echo "lgpl_sources.sh: cannot download the source of $wanted; run" \
    "apt-get update && apt-get upgrade, and make lgpl-sources again" >&2
  exit 69
fi
tar -cf "$dist/lgpl-sources.tar" -C "$work" lgpl-sources
cd "$dist"
sha256sum lgpl-sources.tar >>SHA256SUMS
