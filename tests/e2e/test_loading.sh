#!/usr/bin/env bash
# Clients reach a node while it still loads its blocks, as they do after every restart. No read and
# no write ends its process, whether reads are open or need a capability in the namespace. It says
# that it is loading, instead of denying what it has not read yet.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

calls=(
    'lease get held' 'lease get held --stale' 'lease get held --confirmed' 'lease list --stale'
    'lease history held' 'lease issue other --holder h --ttl 1m' 'lease renew held --ttl 1h'
    'object get value --stale' 'object list --stale' 'object put value 2' 'capability list --stale'
    'schema list --confirmed' 'event get --seq 1' 'ledger tail' 'ledger tail --stale'
    'proof get --lease held' 'proof get --object value' 'proof get --seq 1'
)
# Before its first block, n1 would answer these from the state of genesis.
unknown=('lease get held --stale' 'event get --seq 1 --stale' 'namespace list'
    'governance parameters' 'ledger states')

ask_while_loading() {
    local pid call code askers=()
    assert_agreement
    must apm2 service stop consensus --node n1
    tolerant query n1 'BEGIN; LOCK committed, block; SELECT pg_sleep(60)' >/dev/null 2>&1 &
    wait_until 30 "the rows of n1 are held up" are_rows_held n1
    apm2 service start consensus --node n1 --timeout 1s >/dev/null 2>&1
    wait_until 30 "n1 is loading" status_has n1 loading true
    pid=$(service_pid n1 consensus)
    for call in "${calls[@]}"; do
        # shellcheck disable=SC2086 # a command with its arguments
        apm2 --cluster "$DIR/genesis.json" --node n1 --key "$DIR/operator.pem" --timeout 2s $call \
            >/dev/null 2>>"$WORK/said" &
        askers+=($!)
    done
    for call in "${!askers[@]}"; do
        code=0
        wait "${askers[call]}" || code=$?
        ((code != 64)) || fail "${calls[call]} was not understood: $(<"$WORK/said")"
    done
    for call in "${unknown[@]}"; do
        # shellcheck disable=SC2086 # as above
        expect 3 apm2 --node n1 --timeout 2s $call
        says 'still loading'
    done
    [[ $(service_pid n1 consensus) == "$pid" ]] ||
        fail "n1 has ended: $(grep -m 1 panic "$DIR/n1/log/consensus.log")"
    release_rows
    wait_until 60 "all four work" all_healthy
    lacks panic "$DIR/n1/log/consensus.log" || fail "n1 has ended as it finished loading"
}

must apm2 lease issue held --holder h --ttl 1h
must apm2 object put value 1
ask_while_loading
must apm2 governance set-parameter reads_open=0 --approve-with "$DIR"/t0/t0-{1,2,3}.pem --wait
ask_while_loading
pass
