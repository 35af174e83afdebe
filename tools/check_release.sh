#!/usr/bin/env bash
# Is this the binary that the documentation promises: static, hardened, and able to
# run? It has to have its symbols still.
#   tools/check_release.sh build/release/sidecar/cli/tenure
set -euo pipefail
binary=$1
failed=0

# expect WHAT PATTERN TEXT
expect() {
  grep -qE "$2" <<<"$3" && return
  echo "$binary: expected $1, found none" >&2
  failed=1
}

# refuse WHAT PATTERN TEXT
refuse() {
  grep -E "$2" <<<"$3" >&2 || return 0
  echo "$binary: expected no $1, found the above" >&2
  failed=1
}

tools=
run=()
if readelf -h "$binary" | grep -q AArch64 && [ "$(uname -m)" != aarch64 ]; then
  tools=aarch64-linux-gnu-
  run=(qemu-aarch64-static)
fi

dynamic=$(readelf -d "$binary")
segments=$(readelf -lW "$binary")
refuse "shared library" '\(NEEDED\)' "$dynamic"
refuse "loader" ' INTERP ' "$segments"
refuse "search path for libraries" '\((RPATH|RUNPATH)\)' "$dynamic"
expect "a position-independent executable" 'FLAGS_1.*PIE' "$dynamic"
expect "all symbols bound at the start" 'FLAGS_1.*NOW' "$dynamic"
expect "relocations that are read-only afterwards" 'GNU_RELRO' "$segments"
expect "a stack that is not executable" 'GNU_STACK .* RW ' "$segments"

# The C library has its own, so only calls from the product's functions count. With
# -fstack-protector-strong about one function in four has a buffer to protect; 100
# is far below that, and far above what inlined library code would bring.
protected=$("${tools}objdump" -d --no-show-raw-insn "$binary" | awk '
  /^[0-9a-f]+ <.*>:$/ { ours = /<_ZN?K?6tenure/; next }
  ours && /<__stack_chk_fail/ { ours = 0; count++ }
  END { print count + 0 }')
if [ "$protected" -lt 100 ]; then
  echo "$binary: expected stack protectors in the product's functions, found" \
    "$protected; was it built without -fstack-protector-strong?" >&2
  failed=1
fi
# ___dlopen is the C library's. Where the names share an address, plugins are loaded.
places=$(nm "$binary" | awk '$3 == "dlopen" || $3 == "___dlopen" {print $1}' | sort -u)
if [ "$(wc -l <<<"$places")" -ne 2 ]; then
  echo "$binary: expected dlopen of sidecar/support/os/no_plugins.cc, found another" >&2
  failed=1
fi
hello=version
[[ $binary != *-lab ]] || hello=plan
"${run[@]}" "$binary" "$hello" >/dev/null || failed=1
exit $failed
