#!/usr/bin/env bash
# A signed removal that arrives a moment after another validator froze is refused, and writes go on.
# It takes effect once that validator is back.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

apm2 --node n2 consensus remove-validator --id n4 --yes >"$WORK/proposed" 2>&1
id=$(awk '$1 == "proposal" { print $2 }' "$WORK/proposed")
must apm2 --node n2 governance show "$id" --output "$WORK/removal.json"
must apm2 --node n2 governance withdraw --unlist "$id"
for key in "${T0[@]}"; do
    must apm2 governance sign "$WORK/removal.json" --key "$key"
done
apm2 consensus transfer-leadership --to n3 >/dev/null 2>&1
wait_until 60 "all four work" all_healthy

pid=$(service_pid n1 consensus)
at_exit kill -CONT "$pid"
kill -STOP "$pid"
refused 'validators would work' \
    apm2 --node n3 governance submit "$WORK/removal.json" --yes --timeout 30s
must_submit after 1 --node n3

# On a slow machine the client has also tried n1, which admits that copy when it wakes.
is_removed() {
    apm2 --node n3 governance submit "$WORK/removal.json" --yes >"$WORK/said" 2>&1
    status_has n1 validator_count 3
}
kill -CONT "$pid"
wait_until 120 "three validators" is_removed
must_submit last 1 --node n3
pass
