#!/usr/bin/env bash
# A validator whose state differs is named on every node, and a restart mends it. Another
# state_interval is named too. After a change of the validators, their states are certified again.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/states.sh"

outlast_the_test
# A leader's restart would add blocks.
[[ $(leader) != n4 ]] || must apm2 consensus transfer-leadership --to n1
set_interval "$POINT_INTERVAL"
pass_point first
pass_point second
pass_point third
assert_agreement
read -r older newest <<<"$(certified_heights n4)"

# ---- n4 has a wrong byte that the state root does not cover ----

differs_from() { # NODE NAMES
    [[ $(saved "$1" 'differing | join(" ")') == "$2" ]]
}

stop_consensus n4
must query n4 "DELETE FROM state WHERE height = $newest"
must python3 "$E2E_HERE/state_file.py" replace "$(state_file n4 "$newest")" \
    "$(query n4 "SELECT encode(state_root, 'hex') FROM committed WHERE height = 1")"
start_consensus n4
assert_start n4 "$newest"
wait_until 20 "n4 sees the difference" differs_from n4 "n1 n2 n3"
wait_until 20 "n1 sees the difference" differs_from n1 n4
[[ $(field n4 health) == critical && $(field n1 health) == degraded ]] ||
    fail "n4 is $(field n4 health) and n1 is $(field n1 health)"
reasons n1 | grep -q "at height $newest the state of n1 differs from that of n4" ||
    fail "n1 says: $(reasons n1)"
apm2 --node n1 doctor | grep -q 'differs from that of n4' || fail "doctor does not name n4"
apm2 --node n4 ledger states | grep -qE "^$newest .* n1, n2, n3 *$" ||
    fail "the list does not show it"
wait_until 10 "the metric shows it" metric_is n4 apm2_state_differing_validators 3

stop_consensus n4
start_consensus n4
assert_start n4 "$older"
wait_until 20 "n1 agrees with n4 again" differs_from n1 ''
wait_until 20 "n4 has the certified state" all_certified_above "$older"

# ---- another interval ----

doctor_names_interval() {
    apm2 --node n1 doctor | grep -q 'state_interval is another on n3'
}
set_interval 1001 n3
wait_until 20 "doctor names n3's interval" doctor_names_interval
set_interval "$POINT_INTERVAL" n3

# ---- a new key ----

is_certified_in() { # EPOCH
    local node
    for node in "${NODES[@]}"; do
        [[ $(apm2 --node "$node" ledger states --json 2>/dev/null |
            jq -c '[.states[].certified_epoch] | unique') == "[$1]" ]] || return 1
    done
}

# No further point, so that it is the old states that are signed again.
set_interval 1000000
epoch=$(field n1 epoch)
must apm2 consensus keygen --output "$WORK/new.pem"
must apm2 consensus rotate-key --id n2 --key-file "$WORK/new.pem" \
    --approve-with "$DIR"/t0/t0-{1,2,3}.pem
wait_until 60 "all states are certified in the new epoch" is_certified_in $((epoch + 1))
[[ $(saved n2 certified_height) == "$newest" ]] || fail "n2 has another state"
stop_consensus n1
start_consensus n1
assert_start n1 "$newest"
must_submit after 20
assert_agreement
assert_accused_only ""
pass
