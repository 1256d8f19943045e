#!/usr/bin/env bash
# All nodes start with clocks that are an hour ahead, and later a year. Once the clocks are back,
# the validators rewind block time, and leases end again, none of them early (CLOCK 6). The cluster
# follows rules 2 at first, so it has to change them while block time is a year ahead.
#
# CLOCK_TTL_S=120 makes the leases of the future last for two minutes.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/clocks.sh"
. "$(dirname "$0")/validators.sh"

ttl_s=${CLOCK_TTL_S:-10}
t0=("$DIR"/t0/t0-{1,2,3}.pem)

install -m 755 "${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/libtrouble.so" "$E2E_DIR"
head -c 4096 /dev/zero >"$E2E_DIR/trouble"
must env TROUBLE="$E2E_DIR/trouble" \
    LD_PRELOAD="$E2E_DIR/libtrouble.so" "$APM2_BIN" dev up --dir "$DIR" --net "$E2E_NET" \
    --parameter rules_version=2

# approve FILE: the proposal that it names, by three validators.
approve() {
    local id node
    id=$(proposal_in "$1")
    [[ -n $id ]] || fail "no proposal: $(<"$1")"
    for node in n1 n2 n3; do
        wait_until 30 "$node knows the proposal" knows_proposal "$node" "$id"
        must apm2 --node "$node" governance approve "$id"
    done
}

is_back() {
    (($(block_lead_s) <= 5))
}

gauge_is_above() { # METRIC SECONDS
    curl -s "http://$E2E_NET.1:9471/metrics" |
        awk -v name="$1" -v least="$2" 'index($1, name) == 1 && $2 > least { found = 1 }
                                        END { exit !found }'
}

# ---- a year ahead under rules 2, and all nodes restart after the clocks are back ----

set_clocks "$YEAR_MS"
restart_all
must apm2 key new --output "$WORK/guest.pem"
must apm2 capability grant guest --grantee "$WORK/guest.pem" --right lease/issue --ttl 1h
set_clocks 0
restart_all
since_ms=$(now_ms)
must apm2 lease issue year --holder a --ttl "${ttl_s}s"
wait_until 20 "the status names the way back" says n1 'governance rewind-time'
grep -q 'block time is 365 days ahead' "$WORK/status" || fail "status: $(<"$WORK/status")"
wait_until 10 "the gauge shows it" gauge_is_above apm2_block_time_ahead_seconds 31000000
apm2 --node n1 doctor >"$WORK/doctor" 2>&1
grep -q 'rewind-time' "$WORK/doctor" || fail "doctor: $(<"$WORK/doctor")"

# T0 can decide, also with keys that are offline.
apm2 namespace create later >"$WORK/create" 2>&1
id=$(sed -n 's/.*governance show \([0-9a-f]*\).*/\1/p' "$WORK/create" | head -n 1)
must apm2 governance show "$id" --output "$WORK/later.json"
apm2 governance sign "$WORK/later.json" --key "${t0[0]}" </dev/null >"$WORK/sign" 2>&1 &&
    fail "an approval for a year was signed without a question"
grep -q '365 days ahead' "$WORK/sign" || fail "sign: $(<"$WORK/sign")"
for key in "${t0[@]}"; do
    must apm2 governance sign "$WORK/later.json" --key "$key" --yes
done
must apm2 governance submit "$WORK/later.json"
must apm2 namespace create never

apm2 governance rewind-time >"$WORK/rewind" 2>&1 && fail "rules 2 know no rewind"
grep -q 'set-parameter rules_version=7' "$WORK/rewind" || fail "rules 2: $(<"$WORK/rewind")"
apm2 governance set-parameter rules_version=6 >"$WORK/rules" 2>&1
approve "$WORK/rules"
wait_until 20 "rules 6 are in force" status_has n1 rules_version 6

must apm2 governance rewind-time --dry-run --json
[[ $(jq -c '[.capabilities[].id, (.proposals | length)]' "$WORK/said") == '["guest",1]' ]] ||
    fail "the plan: $(<"$WORK/said")"
APM2_LIMIT_S=$((ttl_s + 240)) apm2 lease hold year --wait -- true >"$WORK/waiter" 2>&1 &
waiter=$!
APM2_LIMIT_S=$((ttl_s + 300)) apm2 lease hold steady --ttl 20s -- sh -c "touch '$WORK/held'
    until [ -e '$WORK/done' ] || [ -e '$WORK/stop' ]; do sleep 0.2; done" >"$WORK/holder" 2>&1 &
holder=$!
wait_until 30 "the holder works" test -e "$WORK/held"
apm2 governance rewind-time >"$WORK/rewind" 2>&1
for text in 'goes back by 365 days' 'kernel  *guest' 'create namespace never'; do
    grep -q "$text" "$WORK/rewind" || fail "rewind-time does not say '$text': $(<"$WORK/rewind")"
done
approve "$WORK/rewind"
wait_until 20 "block time is back" is_back
back_ms=$(now_ms)
wait "$waiter" || fail "the waiter: $(<"$WORK/waiter")"
(($(now_ms) - since_ms >= ttl_s * 1000)) || fail "the lease has ended early"
note "year: the waiter got the lease $((($(now_ms) - back_ms) / 1000)) s after the rewind"
touch "$WORK/done"
wait "$holder" || fail "a holder has lost its lease: $(<"$WORK/holder")"

# ---- an hour ahead, and the nodes still distrust the step back ----

set_clocks "$HOUR_MS"
restart_all
since_ms=$(now_ms)
must apm2 lease issue hour --holder a --ttl "$((ttl_s + 20))s"
(($(block_lead_s) > 3500)) || fail "block time has not followed the clocks"
set_clocks 0
for node in "${NODES[@]}"; do # each has to have measured its peers' corrected clocks
    wait_until 20 "the status names the way back again" says "$node" 'block time is 60 min ahead'
done
must apm2 governance rewind-time --approve-with "${t0[@]}"
wait_until 20 "block time is back again" is_back
take_over hour "$since_ms" $(((ttl_s + 20) * 1000)) $((ttl_s + 110))
wait_until 30 "nobody speaks of clocks" is_calm
must apm2 governance rewind-time
grep -q 'nothing to propose' "$WORK/said" || fail "a second rewind: $(<"$WORK/said")"

# ---- the ledger replays and verifies ----

restart_all
must apm2 lease issue last --holder a --ttl 1h
assert_true_time "after a restart"
assert_agreement
must apm2 ledger verify-chain
assert_accused_only ""
pass
