#!/usr/bin/env bash
# Runs one link command of the static release, and fails if the linker warns of
# anything that is not explained here.
#
# A static glibc still loads plugins for some functions, from whatever image the
# program runs in. The linker warns of each such function:
#   getaddrinfo, getgrnam_r,  main() limits them to files and DNS, which are part of
#   getpwuid, getpwuid_r,     the program
#   getservbyname
#   dlopen                    replaced by sidecar/support/os/no_plugins.cc, which loads nothing
#   gethostbyname             in OpenSSL's BIO_gethostbyname, which nothing calls
set -uo pipefail
explained="Using '(getaddrinfo|getgrnam_r|getpwuid(_r)?|getservbyname|dlopen|gethostbyname)' in statically linked"

said=$("$@" 2>&1)
code=$?
if [ "$code" -ne 0 ]; then
  echo "$said" >&2
elif grep 'warning:' <<<"$said" | grep -vqE "$explained"; then
  echo "$said" >&2
  echo "link_static.sh: the linker warns of something new; see what it means for" \
    "a static program, then explain it in cmake/link_static.sh" >&2
  code=1
fi
exit "$code"
