#!/usr/bin/env bash
# `make generate`: rewrites every file that is derived from the sources. Pictures and figures that
# are measured, and the recorded behaviour of the cores, change only through their own commands.
set -euo pipefail
cd "$(dirname "$0")/.."
python=${PYTHON:-tools/python}
program=$PWD/build/dev/sidecar/cli/tenure

"$python" tools/version.py # before the build, because help texts name the version
cp crds/*.yaml charts/tenure/files/
"$python" tools/chart_readme.py
"$python" tools/draw_drill.py

# The program that has the tests of sidecar/config.
unit=commands_test
! grep -qsE '^TENURE_(UNITS|GROUPS):BOOL=OFF' build/dev/CMakeCache.txt || unit=config/config_test
TENURE_TARGET="programs ${unit#*/}" tools/build.sh dev
"$python" tools/chart_data.py "$program"
"$python" tools/cli_reference.py "$program"
TENURE_REWRITE=1 "build/dev/tests/unit/$unit" --gtest_brief=1 --gtest_filter='ConfigurationReference.*'

# Last, because the charts use the files above. Without Helm, pytest says that it skipped them.
for test in integration/test_recorded_output.py \
  charts/test_rendering.py::test_each_set_of_values_renders_as_recorded; do
  TENURE_BINARY=$program TENURE_REWRITE_GOLDEN=1 "$python" -m pytest -q -rs -p no:cacheprovider \
    "tests/$test"
done
