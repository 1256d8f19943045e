#!/usr/bin/env bash
# Watches, tails, proofs and Python's follow() serve the first record above the floor, and refuse
# the one before it as PRUNED. While enough validators have it, they serve that one, too.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/watch.sh"
. "$(dirname "$0")/python.sh"

outlast_the_test
save_states_every 100
must_submit wide 20 --bundle 20 # so that records and blocks have different numbers
old=$(token_of old a)
must apm2 key new --output "$WORK/team.pem"
must apm2 namespace create idle --grantee "$WORK/team.pem" --approve-with "${T0[@]}" --wait
grow history 40
assert_agreement
floor=$(($(highest) - 25))
seq=$(query n4 "SELECT min(first_seq) FROM segment_v1 WHERE height > $floor")

prune_to_floor() { # NODE...
    local node
    for node in "$@"; do
        keep_little "$node" ledger_min_blocks=25
        prune "$node"
        configure "$node" ledger_retention=all
        [[ $(floor_of "$node") == "$floor" ]] || fail "the floor of $node is $(floor_of "$node")"
    done
}

tail_begins_at() { # FROM SEQ
    must apm2 ledger tail --from "$1" --json --confirmed
    [[ $(grep -m 1 '^{' "$WORK/said" | jq .seq) == "$2" ]] ||
        fail "from $1: $(head -n 1 "$WORK/said")"
}

proves() { # OPTION...
    must apm2 proof get "$@" --output "$WORK/proof.json"
    must apm2 proof verify "$WORK/proof.json" --genesis "$DIR/genesis.json"
}

follow() { # SEQ
    timeout 60 python3 -c 'import apm2, sys
with apm2.connect() as session:
    print(next(session.follow(int(sys.argv[1])))["seq"])' "$1"
}

follows() { # SEQ
    must follow "$1"
    said "^$1\$"
}

# ---- two validators have everything ----

prune_to_floor n1 n2
tail_begins_at 0 0
proves --seq $((seq - 1))
follows $((seq - 1))
expect_error 1 PRUNED apm2 --node n1 ledger tail --from $((seq - 1))

# ---- none has ----

prune_to_floor n3 n4
tail_begins_at "$seq" "$seq"
tail_begins_at oldest "$seq"
refused "pruned the records below $seq" apm2 ledger tail --from $((seq - 1))
expect_error 1 PRUNED apm2 lease watch --prefix '' --from $((seq - 1))
proves --seq "$seq" --content
expect_error 1 PRUNED apm2 proof get --seq $((seq - 1))
follows "$seq"
refused "PRUNED: .* below $seq" follow $((seq - 1))

# A lease outlives the record of its grant.
proves --lease old
said "token $old\b"
watcher old lease watch old
expect_changes old held:a
must apm2 lease release old --holder a --now
expect_changes old held:a released:
pass
