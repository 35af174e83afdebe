#!/usr/bin/env bash
# Publishes build/dist as the GitHub release of a tag:
#   tools/publish.sh vVERSION [REGISTRY/PATH]
# With a registry, the image and the charts are pushed there first.
# It uses the logins of skopeo, Helm and gh.
set -euo pipefail
cd "$(dirname "$0")/.."
tag=${1:-}
registry=${2:-}
version=$(tools/version.py --print)
if [ "$tag" != "v$version" ]; then
  echo "make publish: expected TAG=v$version, the version in CMakeLists.txt, found '$tag'" >&2
  exit 64
fi
if [ ! -e "build/dist/tenure-$version.tgz" ]; then
  echo "make publish: build/dist has no chart of version $version; run" \
    "tools/version.py and make dist" >&2
  exit 66
fi
# make dist only warns when it lacks their tools.
for jar in "tenure-$version.jar" "tenure-shedlock-$version.jar"; do
  if [ ! -s "build/dist/$jar" ]; then
    echo "make publish: build/dist has no $jar; install Java 25 and Maven 3.10," \
      "and run make dist again" >&2
    exit 66
  fi
done

if [ -n "$registry" ]; then
  helm=$(tools/find_tool.sh helm4)
  # The release workflow attests this digest.
  skopeo copy --all --digestfile build/pushed-digest oci-archive:build/dist/tenure.oci.tar \
    "docker://$registry/tenure:$version"
  for chart in build/dist/*.tgz; do
    "$helm" push "$chart" "oci://$registry/charts"
  done
fi
find build/dist -maxdepth 1 -type f -exec gh release create "$tag" --generate-notes {} +
