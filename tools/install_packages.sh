#!/usr/bin/env bash
# Installs the Debian packages that are missing:
#   tools/install_packages.sh build [test] [integration] [kubernetes] [model] [browser]
#     [lint] [clang] [release] [arm64] [stores] [more-stores] [cluster] [dockerfile]
#     [publish] [clients] [frameworks]
# It never removes a package: at a conflict it stops.
# A user other than root installs them through sudo.
# With nothing missing it takes a few milliseconds and asks the network nothing.
set -euo pipefail

# GCC, CMake and Python are newer than Debian's: see install_toolchain.sh.
build=(libc6-dev binutils ninja-build ccache make pkg-config ca-certificates curl
  libssl-dev libboost-dev libcpprest-dev libyaml-cpp-dev libspdlog-dev
  nlohmann-json3-dev libcli11-dev prometheus-cpp-dev libgmock-dev
  libsqlite3-dev libpq-dev libmariadb-dev libabsl-dev tzdata)
test=(openssl binutils procps)
# The integration tests beyond those of `make test`.
integration=(etcd-server iproute2 zsh fish)
# A real control plane, its network faults, and the charts' alerts.
kubernetes=(etcd-server etcd-client nftables iptables iproute2 faketime prometheus)
model=(spin)
browser=(chromium)
lint=(clang-format-19 clang-tidy-22 git shellcheck)
publish=(gh skopeo)
clang=(clang-22 libclang-rt-22-dev llvm-22)
release=(dpkg-dev patch help2man zlib1g-dev libzstd-dev bison flex)
# `make release ARCH=arm64` on another machine, and running the result.
arm64=(binutils-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static)
# The protected stores of tests/fences: those of CI, and those of `make verify`.
stores=(postgresql redis-server faketime pgbouncer libpostgresql-jdbc-java
  mariadb-server etcd-server etcd-client)
more_stores=(zookeeper php-cli php-laravel-framework php-mysql php-pgsql)
# The programs in the READMEs of clients/, and the shells that tenure.sh runs in.
clients=(postgresql libpostgresql-jdbc-java libpqxx-dev git esbuild zsh)
command -v busybox >/dev/null || clients+=(busybox-static)
# What the manual's recipes for scheduled jobs run on, in `make verify`.
frameworks=(php-cli php-laravel-framework)

# What a node of tests/cluster is made of, a registry, and what pods there run.
cluster=(containerd runc containernetworking-plugins docker-registry skopeo
  busybox-static debootstrap "${kubernetes[@]}")
dockerfile=(buildah debootstrap)

wanted=()
for group in "$@"; do
  case $group in
    build) wanted+=("${build[@]}") ;;
    browser) wanted+=("${browser[@]}") ;;
    test) wanted+=("${test[@]}") ;;
    lint) wanted+=("${lint[@]}") ;;
    clang) wanted+=("${clang[@]}") ;;
    release) wanted+=("${release[@]}") ;;
    arm64) wanted+=("${arm64[@]}") ;;
    stores) wanted+=("${stores[@]}") ;;
    more-stores) wanted+=("${stores[@]}" "${more_stores[@]}") ;;
    integration) wanted+=("${integration[@]}") ;;
    kubernetes) wanted+=("${kubernetes[@]}") ;;
    model) wanted+=("${model[@]}") ;;
    dockerfile) wanted+=("${dockerfile[@]}") ;;
    cluster) wanted+=("${cluster[@]}") ;;
    clients) wanted+=("${clients[@]}") ;;
    frameworks) wanted+=("${frameworks[@]}") ;;
    publish) wanted+=("${publish[@]}") ;;
    *)
      echo "install_packages.sh: expected build, test, integration, kubernetes, model, browser," \
        "lint, clang, release, arm64, stores, more-stores, cluster, dockerfile, publish," \
        "clients or frameworks, found '$group'" >&2
      exit 64
      ;;
  esac
done

if ! command -v dpkg-query >/dev/null; then
  echo "Not a Debian machine: going on with what is installed. If the build" \
    "misses something, install what Debian calls: ${wanted[*]}" >&2
  exit 0
fi

present=$(dpkg-query -W -f='${Package} ${db:Status-Status}\n' 2>/dev/null |
  awk '$2 == "installed" {print $1}')
missing=()
for package in "${wanted[@]}"; do
  grep -qxF -- "$package" <<<"$present" || missing+=("$package")
done
[ ${#missing[@]} -eq 0 ] && exit 0
# The programs embed tzdata, and a base image comes with an old one.
if [[ " $* " == *" build "* && " ${missing[*]} " != *" tzdata "* ]]; then
  missing+=(tzdata)
fi

as_root=()
if [ "$(id -u)" -ne 0 ]; then
  as_root=(sudo)
fi
echo "installing${as_root:+ through sudo}: ${missing[*]}" >&2
if ! "${as_root[@]}" true; then
  echo "Only root can install these packages, and sudo is missing or refused." \
    "Have root run this once, then repeat your command:" >&2
  echo "  apt-get install --no-install-recommends ${missing[*]}" >&2
  exit 77
fi

apt_get=("${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get)
options=(-y -q --no-install-recommends -o DPkg::Lock::Timeout=300)

# The tests start servers of their own; those that Debian's packages start would
# only sit on the usual ports and surprise. Debian asks this file before it
# starts anything; a machine that has one already knows what it wants.
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ]; then
  trap '"${as_root[@]}" rm -f "$policy"' EXIT
  "${as_root[@]}" tee "$policy" >/dev/null <<<$'#!/bin/sh\nexit 101'
  "${as_root[@]}" chmod 0755 "$policy"
fi

# With -y, apt would settle a conflict by removing the user's software, such as Docker.
install_missing() { "${apt_get[@]}" install --no-remove "${options[@]}" "${missing[@]}" >&2; }

explain_conflict() {
  local removed
  removed=$(apt-get install --simulate "${options[@]}" "${missing[@]}" 2>/dev/null |
    awk '$1 == "Remv" {print $2}' | xargs) || true
  [ -n "$removed" ] || return 0
  echo "Stopped: the missing packages conflict with your software. apt would remove: $removed" >&2
  echo "Nothing was installed or removed. Use a Debian container or virtual machine, or the" \
    "Dockerfile. If you do not need those packages, remove them and repeat your command." >&2
}

# The lists may be absent or old on a bare machine; they are fetched only if the
# first try fails, because that costs half a minute.
if ! install_missing; then
  "${apt_get[@]}" update -q >&2 || true # one broken source must not block the others
  install_missing || {
    code=$?
    explain_conflict
    exit "$code"
  }
fi

# Nor at the next boot.
[ -d /run/systemd/system ] || exit 0
declare -A service=([etcd-server]=etcd [postgresql]=postgresql
  [redis-server]=redis-server [mariadb-server]=mariadb [zookeeper]=zookeeper
  [prometheus]=prometheus [containerd]=containerd [pgbouncer]=pgbouncer
  [docker-registry]=docker-registry)
for package in "${missing[@]}"; do
  [ -z "${service[$package]:-}" ] ||
    "${as_root[@]}" systemctl disable --now "${service[$package]}.service" >&2 || true
done
