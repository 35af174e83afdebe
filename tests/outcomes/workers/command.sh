#!/usr/bin/env bash
# The work under `tenure exec`; see programs.py.
#   command.sh CALL WORK STEPS BEHAVIOUR
call=$1 work=$2 steps=$3 behaviour=$4

if [[ -v TENURE_SHARD ]]; then
  work=shard-$TENURE_SHARD steps=1000000
  if [[ $TENURE_SHARD != 0 && $behaviour =~ fails|panics|hangs ]]; then behaviour=succeeds; fi
fi

row() { echo "$EPOCHREALTIME $call $1 $work $TENURE_GENERATION $2" >>"$LEDGER"; }

work() {
  local stopping='' step
  trap 'stopping=yes' TERM
  for ((step = 0; ; step++)); do
    if [[ -e $DOWN ]]; then
      row end failed
      exit 1
    elif [[ $behaviour == hangs && $step -gt 0 && -e $PIN ]]; then
      row hang
    elif [[ $stopping && ($behaviour != finishes || -v TENURE_SHARD) ]]; then
      row end stopped
      return
    else
      row write
      ((step < steps)) || [[ -e $PIN ]] || break
    fi
    sleep 0.4
  done
  row end ok
}

row start
case $behaviour in
  fails | broken)
    row end failed
    exit 127 # as from a script that reaches a missing program
    ;;
  panics)
    row end failed
    kill -KILL $$
    ;;
  forks)
    work &
    trap : TERM
    while [[ $(jobs -r) ]]; do wait $!; done
    wait $!
    ;;
  *) work ;;
esac
