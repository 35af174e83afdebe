#!/bin/sh
# Uses the client as applications do: scenarios.py lists the commands. `term` has only `call`,
# and `lock` only `lock`. A run also obeys `hang`: it ignores SIGTERM, and fails at the next line.
TENURE_SOCKET=$1
# shellcheck source=clients/shell/tenure.sh
. "$(dirname "$0")/../../../clients/shell/tenure.sh"

work() {
  tenure_generation || return
  echo "began $tenure_held_lease $tenure_generation"
  while read -r command && [ "$command" = check ]; do
    tenure_generation || return
    echo held
  done
  case $command in
    fail) return 3 ;;
    wait) while :; do sleep 0.1; done ;;
  esac
}

call() {
  if tenure_generation; then
    echo "$1 $tenure_generation"
  else
    echo "$1 not held: $tenure_why"
  fi
}

obey_once() {
  tenure_generation || return
  echo "running $id $tenure_generation"
  read -r command
  case $command in
    fail) return 3 ;;
    hang) trap '' TERM && echo hung && read -r _ && return 3 ;;
    wait)
      trap 'exit 0' TERM
      while :; do sleep 0.1; done
      ;;
  esac
}

outlast() {
  trap '[ "$1" != complete ] || tenure_complete; exit 0' TERM
  tenure_generation || return
  echo "running $id $tenure_generation"
  while :; do sleep 0.1; done
}

stoppable() {
  trap : TERM
  { { read -r _ <&3 && kill $$; } & } 3<&0
  run '' outlast "$1"
}

once() { tenure_once -s "$control" ${key:+-k "$key"} -l "$lease" "$@"; }

# run SECONDS FUNCTION [ARGUMENT]
run() {
  once -t "$1" "$id" "$2" "${3:-}"
  case $?:$tenure_ran in
    0:true) echo "ran $id" ;;
    0:false) echo "skipped $id" ;;
    3:*) echo 'failed: broken' ;;
    7[59]:* | 143:*) echo "not held: $tenure_why" ;;
    *) echo "error: $tenure_why" ;;
  esac
}

count_once() { tenure_generation && echo worked && sleep 0.02; }

race() {
  said=$(for _ in $(seq "$1"); do
    { once "$id" count_once && echo "$tenure_ran" || echo ", $tenure_why"; } &
  done)
  count() { echo "$said" | grep -c "^$1"; }
  error=$(echo "$said" | grep -m1 '^,')
  echo "$(count worked) worked, $(count true) ran, $(count false) skipped$error"
}

hold() {
  tenure_lock -s "$control" -t "${2#forever}" -m "$3" "$1"
  case $? in
    0) tenure_generation && echo "locked $tenure_key $tenure_generation $tenure_holder" ;;
    1) echo "busy: $tenure_held_by" ;;
    2) echo "not held: $tenure_why" ;;
    *) echo "error: $tenure_why" ;;
  esac
}

if [ "$2" = lock ]; then
  control=$1
  trap 'echo ended; interrupted=1' TERM
  echo ready
  while interrupted='' command=''; read -r command name seconds least || [ -n "$interrupted" ]; do
    case $command in
      lock) hold "$name" "$seconds" "$least" ;;
      call) call "$name" ;;
      leave) tenure_leave && echo left || echo "not held: $tenure_why" ;;
    esac
  done
elif [ "$2" = block ] || [ "$2" = release ]; then
  [ "$2" = release ] && leave=tenure_release || leave=tenure_leave
  trap 'echo ended; interrupted=1' TERM
  tenure_held '' && tenure_generation || exit
  echo "began $tenure_held_lease $tenure_generation"
  while interrupted='' command=''; read -r command name || [ -n "$interrupted" ]; do
    case $command in
      call) call "$name" ;;
      leave) "$leave" && echo left ;;
    esac
  done
elif [ "$2" = once ]; then
  control=$1 key='' lease=''
  echo ready
  while read -r command id value; do
    case $command:$id in
      run:*) run "$value" obey_once ;;
      race:*) race "$value" ;;
      stoppable:*) stoppable "$value" ;;
      set:key) key=$value ;;
      set:lease) lease=$value ;;
    esac
  done
elif [ "$2" = term ]; then
  trap : TERM
  tenure_held '' || exit
  echo "began $tenure_held_lease"
  while read -r _ name; do call "$name"; done
else
  trap 'echo stopped; exit' TERM
  tenure_each_term '' work
  case $? in
    3) echo 'failed: broken' ;;
    *) echo "failed: $tenure_why" ;;
  esac
fi
