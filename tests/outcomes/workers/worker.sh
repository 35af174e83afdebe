#!/bin/sh
# The worker of the shell client; see programs.py.
# shellcheck disable=SC2154 # tenure.sh sets the variables named tenure_*
# shellcheck source=/dev/null
. "$CLIENTS/shell/tenure.sh"

now() { date +%s.%N; }
row() { echo "${2:-$(now)} $call $1" >>"$LEDGER"; }

work() {
  tenure_generation || return
  name="$work $tenure_generation" result=ok step=0 child=''
  trap 'stopping=yes' TERM
  row "start $name"
  case $behaviour in
    fails | broken)
      row "end $name failed"
      return 1
      ;;
    forks)
      sleep 600 &
      child=$!
      ;;
  esac
  while :; do
    moment=$(now)
    if [ -e "$DOWN" ]; then
      [ -z "$child" ] || kill "$child"
      row "end $name failed"
      return 1
    elif [ "$behaviour" = hangs ] && [ "$step" -gt 0 ] && [ -e "$PIN" ]; then
      row "hang $name" "$moment"
    elif [ -z "$stopping" ] && tenure_generation; then
      row "write $name" "$moment"
    elif [ "$behaviour" != finishes ]; then
      result=stopped
      break
    fi
    [ "$step" -lt "$steps" ] || [ -e "$PIN" ] || break
    step=$((step + 1))
    sleep 0.4
  done
  [ -z "$child" ] || kill "$child"
  case $behaviour:$subject in
    finishes:*run)
      tenure_complete
      result=completed
      ;;
  esac
  row "end $name $result"
  # This client knows nothing of the program's own SIGTERM, so only the status can fail the run.
  case $result:$subject in stopped:*run) return 143 ;; esac
}

# Sets $answer, or fails.
make_call() {
  answer=ok
  case $subject in
    run) tenure_once -t "$timeout" "$work" work || return ;;
    keyed_run) tenure_once -k "$key" -t "$timeout" "$work" work || return ;;
    lease)
      tenure_held job "$timeout" || return
      work || { tenure_release; return 1; }
      tenure_release
      ;;
    lock)
      tenure_lock -t "$timeout" -m "$hold" "$key"
      status=$?
      [ "$status" != 1 ] || { answer=busy; return 0; }
      [ "$status" = 0 ] || return "$status"
      work || { tenure_leave; return 1; }
      tenure_leave || return
      ;;
  esac
  case $subject in *run) "$tenure_ran" || answer='done' ;; esac
}

# The client signals a loss with SIGTERM too, so only the end of the input ends this loop.
trap 'stopping=yes' TERM
while stopping='' && read -r call subject work key timeout hold steps behaviour; do
  make_call </dev/null || answer="error $? $tenure_why"
  row "told $answer"
done
