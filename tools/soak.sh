#!/usr/bin/env bash
# The stages of `make soak`, which sets their counts. All run, also after a failure.
#   tools/soak.sh MUTANTS
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source tools/stages.sh

stage suites 0 "${PYTHON:-/usr/bin/python3}" tests/run.py \
  exhaustive sim model integration fences apiserver outcomes
stage pods 0 make cluster-test TENURE_TRIALS=100
stage mutants 0 make mutants COUNT="$1"
stage fuzz 0 make fuzz
report
