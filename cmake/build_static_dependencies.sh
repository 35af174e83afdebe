#!/usr/bin/env bash
# Builds the static libraries Debian does not ship (cpprestsdk, and the core of
# prometheus-cpp) from Debian's own source packages, for `make release`. It also builds
# libpq and MariaDB Connector/C: Debian's archives of them need Kerberos and plugins.
#
# Sources come through apt from wherever this machine's apt is configured to
# look, under an apt configuration of our own: the machine's is only read. The
# result goes to ${TENURE_CACHE:-${XDG_CACHE_HOME:-~/.cache}/tenure}/deps-<key>,
# where the key covers this script, the patches, the compiler and the versions of
# these libraries that are installed here; a finished prefix is used again. The last
# line printed is the prefix; all else goes to stderr. Needs: apt-get, dpkg-dev,
# patch, bison, flex, cmake, ninja, g++, Boost and OpenSSL.
#
# TENURE_DEPS_SANITIZE=thread: a second set, built with ThreadSanitizer, which
# sees nothing of what is handed over inside a library that was not.
#
# TENURE_ARCH=arm64 on another machine: for that architecture, with a cross
# compiler. Debian's own libraries for it are then unpacked into <prefix>/debian:
# installed, they could push out those of this machine.
set -euo pipefail

here="$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)"
machine="$(dpkg --print-architecture)"
arch="${TENURE_ARCH:-$machine}"
cross=()
libraries=(libcpprest-dev prometheus-cpp-dev libpq-dev libmariadb-dev)
if [[ "$arch" != "$machine" ]]; then
  [[ "$arch" == arm64 ]] || {
    echo "make deps: expected ARCH=$machine or ARCH=arm64, found '$arch'" >&2
    exit 64
  }
  compilers=$("$here/install_cross_compiler.sh")
  export CC=$compilers/gcc CXX=$compilers/g++
  cross=(-DCMAKE_TOOLCHAIN_FILE="$here/arm64.cmake")
  libraries+=(libssl-dev libyaml-cpp-dev libsqlite3-dev libabsl-dev libc6-dev)
fi
cache="${TENURE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/tenure}"
key="$({ cat "$here/build_static_dependencies.sh" "$here"/patches/*.patch
         "${CXX:-g++}" -dumpfullversion -dumpmachine
         dpkg-query -W "${libraries[@]}" 2>/dev/null || true; } | sha256sum)"
sanitize="${TENURE_DEPS_SANITIZE:-}"
prefix="$cache/deps-${key:0:12}${cross:+-$arch}${sanitize:+-$sanitize}"

if [[ "${1:-}" == --print-prefix ]]; then
  echo "$prefix"
  exit 0
fi

mkdir -p "$cache"
exec 9>"$cache/deps.lock"
flock 9  # two checkouts share the cache

if [[ -f "$prefix/complete" ]]; then
  echo "$prefix"
  exit 0
fi
for tool in apt-get dpkg-source patch cmake ninja "${CXX:-g++}"; do
  command -v "$tool" >/dev/null || {
    echo "make deps: expected $tool on the PATH, found none;" \
         "see CONTRIBUTING.md" >&2
    exit 1
  }
done

work="$(mktemp -d "$cache/deps-build.XXXXXX")"
trap 'rm -rf "$work"' EXIT

# The machine's sources; each entry stands for packages and their sources.
copy_sources() {
  local etc="$work/apt/sources.list.d" sources=() lists=()
  local types="deb-src${cross:+ deb}" type
  mkdir -p "$etc" "$work/apt/lists/partial" "$work/apt/cache/archives/partial"
  shopt -s nullglob
  sources=(/etc/apt/sources.list.d/*.sources)
  lists=(/etc/apt/sources.list.d/*.list)
  [[ -s /etc/apt/sources.list ]] && lists+=(/etc/apt/sources.list)
  shopt -u nullglob
  local file
  for file in "${sources[@]}"; do
    sed -E -e "s/^[Tt]ypes:.*/Types: $types/" -e '/^[Aa]rchitectures:/d' \
      "$file" >"$etc/$(basename "$file")"
  done
  for file in "${lists[@]}"; do
    for type in $types; do
      sed -nE "s/^[[:space:]]*deb(-src)?([[:space:]].*)/$type\2/p" "$file"
    done | sort -u >"$etc/$(basename "$file" .list).list"
  done
}

apt_options=(-q -o Dir::Etc::sourcelist=/dev/null
  -o Dir::Etc::sourceparts="$work/apt/sources.list.d"
  -o Dir::State::lists="$work/apt/lists"
  -o Dir::Cache="$work/apt/cache"
  -o APT::Architectures::="$machine" -o APT::Architectures::="$arch"
  -o APT::Sandbox::User="$(id -un)")
apt_get() { apt-get "${apt_options[@]}" "$@"; }
apt_cache() { apt-cache "${apt_options[@]}" "$@"; }

# dependency PACKAGE PATTERN: finds a package name that contains a version number.
dependency() {
  dpkg-query -W -f='${Depends}' "$1" | grep -oE -m 1 "$2"
}

# What the release links of Debian's, for the other architecture, and the parts of
# Boost that CMake looks for. The C library, too: the one that comes with the cross
# compiler lacks the security updates. Header-only libraries come from this machine.
unpack_foreign_packages() {
  local packages=(libssl-dev zlib1g-dev libzstd-dev libyaml-cpp-dev libsqlite3-dev
    libabsl-dev libc6-dev "$(dependency libyaml-cpp-dev 'libyaml-cpp[0-9.]+')")
  local part package boost
  boost=$(dependency libboost-dev 'libboost[0-9.]+')
  packages+=("$boost-dev")
  for part in atomic chrono date-time filesystem random regex system thread; do
    packages+=("libboost-$part${boost#libboost}-dev")
  done
  mkdir -p "$work/debs" "$work/prefix/debian"
  (cd "$work/debs" && apt_get download "${packages[@]/%/:$arch}" >&2)
  for package in "$work"/debs/*.deb; do
    case $package in
      # Its headers are the cross compiler's own.
      */libc6-dev_*)
        dpkg-deb --fsys-tarfile "$package" |
          tar -x -C "$work/prefix/debian" ./usr/lib ;;
      *) dpkg-deb -x "$package" "$work/prefix/debian" ;;
    esac
  done
  # From Debian 13 on, libm.a is a linker script that names installed files.
  local libm="$work/prefix/debian/usr/lib/aarch64-linux-gnu/libm.a"
  ! grep -qI '^GROUP' "$libm" || sed -i 's|/usr/lib/aarch64-linux-gnu/||g' "$libm"
  local include="$work/prefix/debian/usr/include"
  cp -r "$include/aarch64-linux-gnu/." "$include"
  (cd "$work/debs" && for package in *.deb; do
    dpkg-deb -W --showformat='${Package} ${source:Version}\n' "$package"
  done) >"$work/prefix/debian/packages"
}

# Prints the newest version of a source package that the mirror serves.
served_version() {
  local version
  for version in $(apt_cache madison "$1" | awk '$NF == "Sources" {print $3}' | sort -Vru); do
    (cd "$work" && apt_get source --only-source --download-only "$1=$version" >&2) &&
      echo "$version" && return
    echo "make deps: warning: $1 $version could not be downloaded" >&2
  done
  return 1
}

fetch() {  # fetch <source package> <version>: unpacked and patched in $work/<package>
  (cd "$work" && apt_get source --only-source "$1=$2" >&2)
  local unpacked=("$work/$1"-*/)
  mv "${unpacked[0]}" "$work/$1"
  # For the list of what is in a release.
  echo "$1 $(dpkg-parsechangelog -l "$work/$1/debian/changelog" -S Version)" \
    >>"$work/prefix/packages"
  local patch
  for patch in "$here/patches/$1"-*.patch; do
    [[ -f "$patch" ]] || continue
    patch -d "$work/$1" -p1 --forward --fuzz=0 <"$patch" >&2
  done
}

# For a mirror that has the upstream tarball but not Debian's packaging of it.
fetch_upstream() {
  echo "make deps: warning: building $1 from its upstream tarball, without" \
    "Debian's patches, which could not be downloaded" >&2
  (cd "$work" && apt_get source --only-source --tar-only "$1" >&2)
  local tarball=("$work/$1"_*.orig.tar.*) version
  mkdir "$work/$1"
  tar -xf "${tarball[0]}" -C "$work/$1" --strip-components=1
  version=${tarball[0]##*_}
  echo "$1 ${version%.orig.tar.*}" >>"$work/prefix/packages"
}

# Paths out of the objects: ccache hits in any checkout, and no build folder
# is named in the binary.
flags="-Os -DNDEBUG -ffunction-sections -fdata-sections"
flags+=" -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=3"
[[ -n "$sanitize" ]] && flags="-O1 -g1 -fsanitize=$sanitize -Wno-tsan"
flags+=" -ffile-prefix-map=$work=."
# OpenSSL's configuration is in a header of each architecture.
[[ -n "${cross:-}" ]] && flags+=" -isystem $work/prefix/debian/usr/include"
launcher=$(command -v ccache || true)
export CCACHE_BASEDIR="$work" CCACHE_NOHASHDIR=1

configure() {  # configure <source dir> <name> <cmake options...>
  cmake -S "$1" -B "$work/build-$2" -G Ninja -DCMAKE_BUILD_TYPE=Release \
    -DCMAKE_C_FLAGS_RELEASE="$flags" -DCMAKE_CXX_FLAGS_RELEASE="$flags" \
    -DCMAKE_C_COMPILER_LAUNCHER="$launcher" -DCMAKE_CXX_COMPILER_LAUNCHER="$launcher" \
    -DCMAKE_POSITION_INDEPENDENT_CODE=ON -DBUILD_SHARED_LIBS=OFF \
    -DCMAKE_INSTALL_PREFIX="$work/prefix" -DCMAKE_INSTALL_LIBDIR=lib \
    "${cross[@]}" "${@:3}" >&2
}

# With the arguments of configure. The C++ libraries spend their time on headers, so
# their sources are compiled as one unit.
build() {
  configure "$@" -DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0
  nice ninja -C "$work/build-$2" install >&2
}

# Without its HTTP server. CRLF is a macro in some sources, and a constant in others.
build_cpprest() {
  cat >>"$1/Release/src/CMakeLists.txt" <<'CMAKE'
file(GLOB listener http/listener/*.cpp)
set_source_files_properties(${listener} PROPERTIES HEADER_FILE_ONLY ON)
set_source_files_properties(http/client/http_client_asio.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_target_properties(cpprest PROPERTIES UNITY_BUILD_CODE_AFTER_INCLUDE "#undef CRLF")
CMAKE
  build "$1" cpprest -DCPPREST_EXCLUDE_WEBSOCKETS=ON \
    -DCPPREST_EXCLUDE_COMPRESSION=ON -DCPPREST_EXCLUDE_BROTLI=ON \
    -DBUILD_TESTS=OFF -DBUILD_SAMPLES=OFF -DWERROR=OFF
}

# With OpenSSL, and without Kerberos and LDAP.
build_libpq() {
  local host=() part
  # From Debian 13 on, libcrypto.a needs the compression libraries.
  [[ -z "${cross:-}" ]] || host=(--host=aarch64-linux-gnu LIBS="-lz -lzstd"
    LDFLAGS="-static -L$work/prefix/debian/usr/lib/aarch64-linux-gnu")
  cd "$1"
  # ccache would only slow down its hundreds of tiny programs.
  CCACHE_DISABLE=1 ./configure "${host[@]}" --with-ssl=openssl \
    --without-readline --without-zlib --without-icu \
    --sysconfdir=/etc/postgresql-common CC="$launcher ${CC:-gcc}" CFLAGS="$flags -fPIC" >&2
  unset MAKELEVEL MAKEFLAGS  # of a Makefile that calls this script
  make -C src/backend generated-headers >&2
  for part in "port libpgport_shlib.a" "common libpgcommon_shlib.a" "interfaces/libpq libpq.a"; do
    nice make -j"$(nproc)" -C "src/${part% *}" "${part#* }" >&2
    cp "src/${part/ //}" "$work/prefix/lib"
  done
  cp src/interfaces/libpq/libpq-fe.h src/include/postgres_ext.h "$work/prefix/include"
  # PostgreSQL 18 has no such header.
  [[ ! -e src/include/pg_config_ext.h ]] || cp src/include/pg_config_ext.h "$work/prefix/include"
}

# With MySQL's password methods built in.
build_mariadb_connector() {
  configure "$1" mariadb -DWITH_SSL=OPENSSL -DWITH_EXTERNAL_ZLIB=ON \
    -DWITH_CURL=OFF -DREMOTEIO_PLUGIN_TYPE=OFF -DAUTH_GSSAPI_PLUGIN_TYPE=OFF \
    -DWITH_UNIT_TESTS=OFF -DCMAKE_COMPILE_WARNING_AS_ERROR=OFF \
    -DCLIENT_PLUGIN_CACHING_SHA2_PASSWORD=STATIC -DCLIENT_PLUGIN_SHA256_PASSWORD=STATIC
  nice ninja -C "$work/build-mariadb" mariadbclient >&2
  cp "$work/build-mariadb/libmariadb/libmariadbclient.a" "$work/prefix/lib"
  mkdir "$work/prefix/include/mariadb"
  cp -r "$1"/include/*.h "$1/include/mysql" "$work/build-mariadb/include/mariadb_version.h" \
    "$work/prefix/include/mariadb"
}

mkdir "$work/prefix"
copy_sources
apt_get update >&2
if [[ -n "${cross:-}" ]]; then
  unpack_foreign_packages
  cross+=(-DCMAKE_PREFIX_PATH="$work/prefix/debian/usr")
fi
# Its name has the major version of this Debian release.
postgresql=$(dpkg-query -W -f='${source:Package}' libpq-dev)
for source in cpprest "$postgresql" mariadb; do
  version=$(served_version "$source")
  fetch "$source" "$version"
done
if version=$(served_version prometheus-cpp); then
  fetch prometheus-cpp "$version"
else
  fetch_upstream prometheus-cpp
fi
build_cpprest "$work/cpprest"
build "$work/prometheus-cpp" prometheus-cpp -DENABLE_PULL=OFF \
  -DENABLE_PUSH=OFF -DENABLE_TESTING=OFF -DENABLE_COMPRESSION=OFF \
  -DUSE_THIRDPARTY_LIBRARIES=OFF
(build_libpq "$work/$postgresql")
build_mariadb_connector "$work/mariadb/libmariadb"

rm -rf "$prefix"
mv "$work/prefix" "$prefix"
touch "$prefix/complete"
echo "$prefix"
