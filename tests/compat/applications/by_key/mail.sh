#!/bin/sh
# Start it in three pods: each key runs the same id once.
# shellcheck source=clients/shell/tenure.sh
. ./tenure.sh

send() {
  tenure_generation || return
  echo "sent $1, generation $tenure_generation"
}

for key in mail:anna mail:bert; do
  tenure_once -k "$key" welcome send "$key" || exit
  if "$tenure_ran"; then echo ran; else echo skipped; fi
done
