#!/bin/sh
# Start it in three pods: each key runs the same id once.
for key in mail:anna mail:bert; do
  tenure exec --lock "$key" --once --run-id welcome -- \
    sh -c "echo sent $key, generation \$TENURE_GENERATION" || exit
done
