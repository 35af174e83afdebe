#!/usr/bin/env bash
# `make verify`: every test, at full counts, in parts.
#   tools/verify.sh            runs the parts that have no result yet
#   tools/verify.sh PART...    runs these parts, also again; `pods` stands for every pods-NAME
#   tools/verify.sh list       shows the parts and their results
#
# Results, failures included, are kept in the cache for these sources and settings.
set -uo pipefail
cd "$(dirname "$0")/.." || exit
source tools/stages.sh

limit=5400 # it ends a part that hangs; a first run includes its builds
run="${PYTHON:-tools/python} tests/run.py"
names=()
declare -A commands
part() { # NAME COMMAND
  names+=("$1")
  commands[$1]=$2
}
slices() { # NAME COUNT COMMAND: the command ends with a suite, whose tests the parts share
  local number
  for number in $(seq "$2"); do part "$1-$number" "$3@${number}of$2"; done
}

# The counts of the suites that scale. The caller's variables override them.
seeds=${TENURE_SIM_SEEDS:-50000}
soak="env"
for count in TENURE_{SIM_SEEDS=$seeds,GROUP_SEEDS=20000,EXHAUSTIVE_DEPTH=9,MODEL_MORE=1} \
  TENURE_{TRIALS=20,EXEC_TRIALS=200,LOCK_GRANTS=10000,SCHEDULER_TICKS=100} \
  TENURE_{STORES=all,STORE_TRIALS=20}; do
  [[ -v ${count%=*} ]] || soak+=" $count"
done

# Each of these takes as long as all other simulations.
groups_test=GroupSim.EveryGuaranteeHoldsUnderFaults
rollouts_test=RolloutHistories.KeepEveryProperty
part sim "$soak GTEST_FILTER=-$groups_test:$rollouts_test: $run sim"
part group-sim "$soak GTEST_FILTER=$groups_test $run sim"
# It uses one core, and would reach the limit on a slow one.
half=$(((seeds + 1) / 2))
for number in 1 2; do
  share="TENURE_SIM_FIRST=$((${TENURE_SIM_FIRST:-1} + (number - 1) * half)) TENURE_SIM_SEEDS=$half"
  part "rollout-sim-$number" "$soak $share GTEST_FILTER=$rollouts_test $run sim"
done
part exhaustive "$soak $run exhaustive"
part model "$soak $run model"
part unit "$run unit golden canaries checks"
part lint "make --keep-going format-check lint tidy-includes"
slices integration 2 "$soak $run integration"
slices examples 2 "$run examples"
part compat "$run compat"
slices fences 2 "$soak $run fences"
part contract "$run contract"
slices apiserver 4 "$soak $run apiserver"
slices outcomes 2 "$soak $run outcomes"
part charts "$run charts"
part release "make readme"
part arm64 "make release ARCH=arm64"
for version in 1.29 1.30 1.34 1.37; do
  part "kubernetes-$version" "make older-charts KUBERNETES=$version"
  part "pods-$version" "make older-pods KUBERNETES=$version"
done
part kubernetes-api "env TENURE_KUBERNETES=1.37 $run contract apiserver"
# tests/selection.py has the tests of each. The 50 rounds of random faults run in two halves.
pods="$soak make cluster-test TENURE_TRIALS=100 TENURE_ROUNDS=25"
for name in dockerfile billing work outages rollouts journeys workloads postgres mariadb mysql \
  schedules {ticks,runs,shards}-{1,2}; do
  part "pods-$name" "$pods POD_TESTS=cluster:soak-${name%-?}"
done
# Each commit draws other mutants, except for a tag: a release must not depend on its hash.
[ "${GITHUB_REF_TYPE:-}" != tag ] || export SEED=${SEED:-verify}
part mutants "make mutants COUNT=${COUNT:-60} SEED=${SEED:-}"
for name in asan tsan coverage digests fuzz; do part "$name" "make $name"; done

programs=(${TENURE_BINARY:+"$TENURE_BINARY"} ${TENURE_POD_BINARY:+"$TENURE_POD_BINARY"})
# The files as they are now, committed or not, and the settings and programs that change what runs.
fingerprint() {
  local -x GIT_INDEX_FILE=$scratch/index
  { git add --all && git write-tree; } >"$scratch/inputs" || return
  env | grep -E '^(TENURE_\w+|PYTEST_ADDOPTS|GTEST_\w+|KUBEBUILDER_ASSETS|COUNT|SEED)=.' |
    sort >>"$scratch/inputs"
  cat /dev/null "${programs[@]}" >>"$scratch/inputs"
  sha256sum "$scratch/inputs" | cut -c1-12
}

# These also show an edit that has been undone.
write_times() {
  git ls-files -coz --exclude-standard | xargs -0 stat -c '%n %z' "${programs[@]}" 2>&1 | sort
}

if ! sources=$(fingerprint); then
  echo "verify.sh: results are kept by git's hash of the sources; run it in a git clone" >&2
  exit 69
fi
results=${TENURE_CACHE:?start it with make verify}/verify/$sources
logs=$results
mkdir -p "$results"

without_result() {
  local name
  for name in "${names[@]}"; do [ -e "$results/$name.result" ] || echo "$name"; done
}

if [ "$*" = list ]; then
  for name in "${names[@]}"; do
    printf '%-18s' "$name"
    grep -sE '^[0-9]+ passed' "$results/$name.result" | tail -n 1 || echo 'not run'
  done
  exit
fi

chosen=()
[ $# -gt 0 ] || mapfile -t chosen < <(without_result)
for word in "$@"; do
  before=${#chosen[@]}
  for name in "${names[@]}"; do
    [[ $name != "$word" && $name != "$word"-* ]] || chosen+=("$name")
  done
  if [ ${#chosen[@]} -eq "$before" ]; then
    echo "verify.sh: there is no part '$word'; choose among: ${names[*]}" >&2
    exit 64
  fi
done

written=$(write_times)
[ ${#chosen[@]} -eq 0 ] || make verify-tools PARTS="${chosen[*]}" || exit
echo "results and logs: $results" >&2
for name in "${chosen[@]}"; do
  # shellcheck disable=SC2086 # the command's words
  stage "$name" "$limit" ${commands[$name]}
  if [ "$(write_times)" != "$written" ]; then
    rm "$results/$name.result"
    echo "verify.sh: the sources changed during $name, so its result is not kept;" \
      "run it in a clone that you do not edit" >&2
    exit 75
  fi
done
without_result | xargs --no-run-if-empty echo 'parts not run yet:'
report
