#!/usr/bin/env bash
# The stages of `make verify`. Most tests wait for timers, so three lanes run at once.
# With four, two cores are too few for the tests that hold a thousand locks.
# All stages run, also after a failure. Each writes build/verify/STAGE.log.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source tools/stages.sh

logs=build/verify
rm -rf "$logs"
mkdir -p "$logs"

# targets STAGE...: a stage is a Make target, followed by its settings.
targets() {
  local words
  for words in "$@"; do
    # shellcheck disable=SC2086 # the target and its settings are separate words
    stage "${words%% *}" 0 make $words
  done
}

# Lanes share the packages, the development build and the release, so those come first.
# So does the other architecture's release, whose build would starve the timed suites.
stage packages 0 tools/install_packages.sh build test lint browser stores clients release \
  arm64 cluster clang
stage builds 0 make build test-tools release image

# The lanes take about equally long. Only one runs real pods or builds a release. The draw
# of mutants is fixed, so that the result is repeatable; `make soak` draws others.
pods() {
  targets readme cluster-test older-pods fuzz-smoke 'mutants COUNT=10 SEED=ci' digests coverage tsan
}
suites() { targets format-check left-out test more-tests outcomes lint; }
# The sanitizers load both cores, so they wait until the suites with short timers have run.
instrumented() { targets older-charts asan; }
lanes pods suites instrumented
report
