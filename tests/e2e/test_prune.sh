#!/usr/bin/env bash
# A node prunes its ledger into an archive, and says why when it cannot. Its readers know the floor
# to the block, a bundle that was applied below it is not called expired, and it starts without the
# pruned blocks.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

resend=${E2E_BUILT:-$(dirname "$APM2_BIN")/../../tests/e2e}/resend
archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test

must_submit first 1 --expiry 10
first=$(jq -r '.bundles[0].bundle' "$WORK/acks/first.json")
first_height=$(jq '.bundles[0].height' "$WORK/acks/first.json")
await_rows "$first_height"
# The database has three bytes of length before a bundle.
query n1 "SELECT encode(bundles, 'base64') FROM block_v1 WHERE height = $first_height" |
    base64 -d | tail -c +4 >"$WORK/bundle"

# ---- each reason for freeing nothing ----

refused 'ledger_retention is all' apm2 --node n1 ledger prune
configure n1 ledger_retention=1ms "ledger_archive=$archive"
prune n1
said 'nothing to prune: the newest 10000 blocks always stay'
apm2 --node n1 consensus status >"$WORK/said"
said '^history  *nothing is pruned yet; retention 1ms'
configure n1 ledger_min_blocks=0
prune n1
said 'nothing to prune: the blocks are too young'
configure n1 ledger_min_age=0s
prune n1
said 'nothing to prune: the node has no certified state yet'

# ---- the edge ----

configure n1 ledger_min_blocks=1000
save_states_every 100
grow more 40
height=$(field n1 height) # it only rises if the leader changes
# The floor cannot pass the certified state. The last one is within ten blocks, but may come late.
wait_until 60 "n1 has a state among its last 20 blocks" is_certified_above n1 $((height - 20))
configure n1 ledger_min_blocks=20
prune n1
floor=$(floor_of n1)
((floor >= height - 20 && floor <= $(field n1 height) - 20)) ||
    fail "the floor is $floor: $(<"$WORK/said")"
assert_swept n1

seq=$(query n2 "SELECT min(first_seq) FROM segment_v1 WHERE height > $floor")
must apm2 --node n1 event get --seq "$seq"
refused "pruned the blocks up to $floor: its first record of kernel is $seq" \
    apm2 --node n1 event get --seq $((seq - 1))
refused PRUNED apm2 --node n1 event get --token $((seq - 1)) --json
refused 'has pruned the earlier ones' apm2 --node n1 event get "$first"
must apm2 event get "$first" # another node has it
"$resend" "$DIR/genesis.json" <"$WORK/bundle" >"$WORK/said"
said '^NOT_CURRENT: PRUNED: '

must apm2 --node n1 ledger verify-chain
said "the blocks up to $floor, which are pruned"
must apm2 --node n1 ledger verify-chain --archive "$archive"
said "blocks 1 to $floor, .* from genesis"
refused 'it is a folder.*--archive' apm2 --node n1 ledger verify-chain "$archive"
must apm2 --node n1 ledger diff --peer n2
must apm2 --node n2 ledger diff --peer n1

# The database and the saved states are measured separately, each at its own interval.
knows_sizes() {
    [[ $(field n2 'disk | all(.database_bytes, .measured_ms, .states_bytes; . > 0)') == true ]]
}
wait_until 60 "n2 knows its sizes, and how fast its database grows" knows_sizes
apm2 --node n2 consensus status >"$WORK/said"
said '^disk  *database .* MiB, states .* KiB, free '

# ---- a node below the peer's floor learns why it cannot compare ----

must apm2 --node n4 service stop consensus
height=$(field n1 height)
must_submit without-n4 40 --window 1 --node n1
wait_until 60 "n1 has a later state" is_certified_above n1 $((height + 10))
prune n1
refused 'nothing can be compared' apm2 --node n4 ledger diff --peer n1
must apm2 --node n4 service start consensus

restart_from_base n1
must_submit after 3
assert_agreement
assert_accused_only ""
pass
