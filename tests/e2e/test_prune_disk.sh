#!/usr/bin/env bash
# Under steady load, pruning by itself keeps a node's tables below 1.5 times its retention, and a
# retention in time keeps what is younger. A node that prunes late gets the room back.
#
#   PRUNE_MIB=N    the retention (default 4)
#   PRUNE_TURNS=N  how often the window turns over (default 3)
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

retention=$((${PRUNE_MIB:-4} << 20))

table_bytes() {
    query "$1" "SELECT sum(pg_total_relation_size(name::regclass))
        FROM unnest('{block,committed,segment,bundle_index,ledger_anchor}'::text[]) AS name"
}

save_states_every $((retention / 4096))
keep_little n1 "ledger_retention=${retention}B"
keep_little n2 ledger_retention=5s
largest=0 round=0
while (($(table_bytes n4) < ${PRUNE_TURNS:-3} * retention)); do
    round=$((round + 1))
    EVENTS_TTL_MS=2000 must_submit "round-$round" 4000 --bundle $((round % 2 == 0 ? 5 : 50))
    bytes=$(table_bytes n1)
    ((bytes <= largest)) || largest=$bytes
    young=$(query n2 "SELECT time_ms > 1000 * extract(epoch FROM clock_timestamp()) - 5000
        FROM committed WHERE height = (SELECT height FROM floor_v1)")
    [[ $young != t ]] || fail "n2 has pruned a block that is younger than its retention"
done
note "retention=$retention largest=$largest unpruned=$(table_bytes n4) rounds=$round"
((largest <= retention * 3 / 2)) || fail "n1's tables grew to $largest bytes"
((largest >= retention * 3 / 4)) || fail "n1's tables only took $largest bytes"
(($(floor_of n2) > 0)) || fail "n2 has pruned nothing"

keep_little n4 "ledger_retention=${retention}B"
prune n4
said 'within its ledger_retention'
note "compacted=$(table_bytes n4)"
(($(table_bytes n4) <= retention * 5 / 4)) || fail "n4's tables still take $(table_bytes n4) bytes"
for node in n1 n2 n4; do
    must apm2 --node $node ledger verify-chain
done
assert_agreement
pass
