#!/usr/bin/env bash
# A fifth node with the default retention joins a pruned cluster, across a change of the validators
# that it has never seen. One peer serves false pieces and one serves half. The node names the liar,
# accuses nobody else of lying, and votes.
#
#   JOIN_HONEST=1   all peers are honest: for the time that a join takes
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
prune_above "$height" "${NODES[@]}"

if [[ -z ${JOIN_HONEST-} ]]; then
    trick n1 lie
    trick n2 half
fi
must apm2 dev add-node
prepare n5
began_ms=$(now_ms)
must apm2 --timeout 120s consensus add-validator --id n5 --address "$E2E_NET.5" \
    --key-file "$DIR/n5/keys/n5.pem" --wait "${t0[@]}"
NODES+=(n5)
wait_until 120 "five validators on every node" all_have n1 n2 n3 n4 n5
note "$(grep -m 1 -o 'bytes=.*' <(grep event=state_chosen "$DIR/n5/log/consensus.log"))" \
    "leases=$n_leases approval_to_seat_ms=$(($(now_ms) - began_ms))" \
    "fetch_ms=$(ms_between n5 event=state_chosen event=state_fetched)" \
    "install_ms=$(ms_between n5 event=state_fetched event=state_installed)" \
    "restart_ms=$(ms_between n5 event=state_installed event=loaded)" \
    "chosen_to_joining_ms=$(ms_between n5 event=state_chosen event=joining)"

logs n5 event=state_installed || fail "n5 took no state"
(($(floor_of n5) > 0)) || fail "the ledger of n5 does not begin at a state"
[[ -n ${JOIN_HONEST-} ]] || logs n5 'event=peer_struck peer=n1 reason=bad_piece' ||
    fail "n5 does not name the liar"
! logs n5 'event=peer_struck peer=n[34] ' || fail "n5 accuses an honest peer"
assert_whole n5
assert_no_double_signature
assert_accused_only ""
pass
