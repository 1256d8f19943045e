#!/usr/bin/env bash
# A node gets its pruned blocks back from its peers, across a change of keys, although one peer lies
# and the node is killed before and after a commit. One block is larger than a message.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/joining.sh"

start_with_tricks
old=$(key_of n2)
must apm2 consensus keygen --output "$WORK/new.pem"
must apm2 consensus rotate-key --id n2 --key-file "$WORK/new.pem" "${t0[@]}"
wait_until 30 "the new key of n2 is in force" key_is_new n2 "$old"
wait_until 30 "all work with it" all_healthy
height=$(field n1 height)
fill
must apm2 key new --output "$WORK/team.pem"
must apm2 namespace create team --grantee "$WORK/team.pem" --wait "${t0[@]}"
issue 9000
assert_agreement
note "largest_block=$(query n1 'SELECT max(n_bytes) FROM block')"

# refill_with TRICK_OF_N2 TRICK_OF_N4: after a start, n4 asks n2, n3 and n1 in turn.
refill_with() {
    prune_above "$height" n4
    restart_from_base n4
    trick n2 "$1"
    trick n4 "$2"
    configure n4 ledger_retention=30d ledger_refill=true
    wait_until 120 "n4 has all blocks" status_has n4 history.floor 0
    status_has n4 history.missing null || fail "n4 still misses blocks"
    must apm2 --node n4 ledger verify-chain
    must apm2 --node n4 event get --seq 3
}

refill_with false_blocks die_writing
[[ ! -e $STATE_TRICKS/n4 ]] || fail "n4 has not died"
logs n4 'event=history_refused source=n2 ' || fail "n4 does not name the liar"
refill_with false_anchor none
logs n4 'event=history_refused source=n2 .*state root or time' || fail "n4 believes a false time"
refill_with none die_written
! logs n4 'event=history_refused source=n[13] .*block' || fail "n4 accuses an honest peer"

# Without a base or a file, a start executes all of these blocks again.
must query n4 'DELETE FROM state_base'
restart_from_base n4
assert_whole n4
assert_accused_only ""
pass
