#!/usr/bin/env bash
# A stream begins at the first record that f + 1 validators still have, and one record earlier it
# fails with PRUNED.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/watch.sh"

first_of() { apm2 "$@" --json | jq -s '.[0].seq'; }

outlast_the_test
must apm2 lease issue db/primary --holder a --ttl 1h
cursor=$(apm2 ledger tail --json | jq -r .cursor)
save_states_every 100
grow more 40

# Two validators are enough.
for node in n1 n2; do
    keep_little "$node" ledger_min_blocks=20
    prune "$node"
done
[[ $(first_of ledger tail --from 0) == 0 ]] || fail "n3 and n4 do not serve record 0"
expect_error 1 PRUNED apm2 ledger tail --from 0 --node n1

keep_little n3 ledger_min_blocks=20
prune n3
first=$(query n4 "SELECT min(first_seq) FROM segment_v1 WHERE height > $(floor_of n3)")
[[ $(first_of ledger tail --from "$first") == "$first" ]] || fail "record $first is not served"
expect_error 1 PRUNED apm2 ledger tail --from $((first - 1))
grep -q "below $first;" "$WORK/err" || fail "the floor is not named: $(<"$WORK/err")"
expect_error 1 PRUNED apm2 lease watch db/primary --from "$cursor"
[[ $(first_of ledger tail --from oldest) == "$first" ]] || fail "oldest is not record $first"
[[ $(first_of ledger tail --lines 1000) == "$first" ]] || fail "--lines does not stop at the floor"
must apm2 lease history db/primary
said "records below $first are pruned"
said "no record is about this resource among those that are left"

watcher present lease watch db/primary
expect_changes present held:a
pass
