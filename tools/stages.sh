# shellcheck shell=bash
# Sourced by .ci/run and verify.sh: runs stages that may fail, then reports them all.
# A stage appends its failures and its count to the file $TENURE_TALLY, as tests/run.py does.

scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

# The caller may change these.
results=$scratch # the folder for each finished stage's count and time
logs=            # a folder for each stage's output, instead of the terminal
show_logs=       # if set, a stage's log is printed when the stage ends

# Lanes and stages with a limit have process groups of their own, which Ctrl-C does not reach.
groups=()
end_groups() {
  [ ${#groups[@]} -eq 0 ] || kill -- "${groups[@]}" 2>/dev/null
  wait
  exit 130
}
trap end_groups HUP INT TERM

within() { # LIMIT_SECONDS COMMAND...
  if [ "$1" -eq 0 ]; then
    "${@:2}"
    return
  fi
  timeout --kill-after=20 "$@" &
  local groups=("-$!")
  wait "$!"
}

one_failure() { printf 'FAILED: %s\n0 passed, 1 failed, 0 skipped\n' "$1"; }

unrecorded() { # NAME
  echo "FAILED: cannot write the result of $1; is the disk full?" >&2
  rm -f "$results/$1.result"
  exit 74
}

# The CPU seconds of all descendants that this shell has waited for. Other lanes do not count.
cpu_seconds() { # PID
  awk -v ticks="$(getconf CLK_TCK)" '{printf "%d", ($16 + $17) / ticks}' "/proc/$1/stat"
}

# stage NAME LIMIT_SECONDS COMMAND...: counts what the command tallied, or one for its
# exit code. A limit of 0 is none. An interrupted stage leaves no result.
stage() {
  local name=$1 limit=$2 began=$SECONDS shell=$BASHPID code cpu
  cpu=$(cpu_seconds "$shell")
  local -x TENURE_TALLY=$scratch/$name.tally
  shift 2
  : >"$TENURE_TALLY"
  echo "==== $name" >&2
  if [ -n "$logs" ]; then
    within "$limit" "$@" </dev/null >>"$logs/$name.log" 2>&1
  else
    within "$limit" "$@" </dev/null
  fi
  code=$?
  if [ "$code" -eq 124 ]; then
    one_failure "stage $name did not end within $limit s" >>"$TENURE_TALLY"
  elif [ "$code" -ne 0 ] && ! grep -qE '^[0-9]+ passed, [1-9][0-9]* failed' "$TENURE_TALLY"; then
    one_failure "stage $name exited with $code" >>"$TENURE_TALLY"
  elif [ ! -s "$TENURE_TALLY" ]; then
    echo '1 passed, 0 failed, 0 skipped' >>"$TENURE_TALLY"
  fi || unrecorded "$name"
  [ -z "$show_logs" ] || flock "$logs" tail --verbose -n +1 "$logs/$name.log" >&2
  cpu=$(($(cpu_seconds "$shell") - cpu))
  printf 'stage %-18s %5d s  %5d CPU-s  exit %d\n' "$name" $((SECONDS - began)) "$cpu" "$code" |
    tee -a "$TENURE_TALLY" >&2
  mv "$TENURE_TALLY" "$results/$name.result" || unrecorded "$name"
}

run_lane() {
  groups=()
  trap end_groups TERM
  "$1"
  rm "$results/lane-$1.result"
}

# lanes FUNCTION...: runs the functions at the same time. Each calls `stage`.
lanes() {
  local lane groups=()
  # Job control gives each lane a process group, and leaves it the default SIGINT, which
  # tests send to their programs.
  set -m
  for lane in "$@"; do
    one_failure "lane $lane did not finish" >"$results/lane-$lane.result" || unrecorded "lane-$lane"
  done
  for lane in "$@"; do
    run_lane "$lane" &
    groups+=("-$!")
  done
  set +m
  wait
}

# Prints the times, every failure and one total. Succeeds if a test ran and none failed.
report() {
  echo >&2
  awk -v seconds="$SECONDS" '
    /^stage / {print; next}
    /^FAILED: / {failures = failures $0 "\n"; next}
    {passed += $1; failed += $3; skipped += $5; known += $7}
    END {printf "this call took %d min %d s\n%s", seconds / 60, seconds % 60, failures
         printf "%d passed, %d failed, %d skipped", passed, failed, skipped
         print known ? ", " known " known failures" : ""
         exit failed > 0 || passed + known == 0}' "$results"/*.result
}
