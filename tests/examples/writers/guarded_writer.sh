#!/bin/sh
# Writes to a store only while the sidecar says held: guarded_writer.py has the
# commands.
[ -z "$1" ] || TENURE_SOCKET=$1
. "$(dirname "$0")/../../../clients/shell/tenure.sh"
store=$2

describe() {
  if tenure_claimed; then
    echo "held $tenure_generation"
  else
    echo "not held: $tenure_why"
  fi
}

# write VALUE: $held is the function that is asked last, just before the write.
write() {
  $held || {
    echo "not written: $tenure_why"
    return
  }
  status=$(curl -q -s --noproxy '*' --max-time 5 -o /dev/null \
    -w '%{http_code}' -X PUT -H "Tenure-Generation: $tenure_generation" \
    -H "Tenure-Holder: $tenure_holder" -H 'Content-Type: text/plain' \
    --data-binary "$1" "http://$store/value")
  case $? in
    0) ;;
    *) status="curl failed" ;; # it may have been applied
  esac
  case $status in
    200) echo "wrote $tenure_generation" ;;
    409) echo "stale $tenure_generation" ;; # the store knows a higher one
    *) echo "unknown: $status" ;;
  esac
}

held=tenure_claimed trapped=
case ${3:-} in
  watch)
    said=''
    tenure_watch | while read -r _; do
      tenure_ask
      now=$(describe)
      [ "$now" = "$said" ] || echo "$now"
      said=$now
    done
    ;;
  hold)
    held=tenure_generation
    trap 'echo ended; trapped=yes' TERM
    tenure_held '' "$4"
    case $? in
      0) echo began ;;
      64) echo "wrong: $tenure_why" ;;
      *) echo "not held: $tenure_why" ;;
    esac
    ;;
esac
# A trap makes `read` fail, as the end of the input does.
while read -r command value || { [ -n "$trapped" ] && trapped=; }; do
  case $command in
    ask) tenure_ask; describe ;;
    write) write "$value" ;;
  esac
done
