# shellcheck shell=bash
# For tests in which the program `hostile` breaks the rules with the key of n4, which is down.

hostile=${E2E_HOSTILE:-$(dirname "$APM2_BIN")/../../tests/e2e/hostile}
[[ -x $hostile ]] || fail "$hostile is not built"
liar=n4
HONEST=(n1 n2 n3)

evidence() {
    apm2 --node "$1" consensus byzantine-evidence list --fault-type "$2" | jq -c "$3"
}

# The ids of one fault on a node, and whom it names.
ids() {
    evidence "$1" "$2" '[.evidence[].id] | sort'
}

named() {
    apm2 --node "$1" consensus byzantine-evidence list --json |
        jq -r '.evidence[].validator_id' | sort -u
}

# A row a minute: what goes on into the next one has two.
has_some() {
    (($(evidence "$1" "$2" '.evidence | length') >= 1))
}

has_n() {
    [[ $(evidence "$1" "$2" '.evidence | length') == "$3" ]]
}

tell_lies() {
    "$hostile" "$DIR/genesis.json" "$DIR/$liar/keys/$liar.pem" "$@" >"$WORK/hostile-$1" 2>&1 ||
        fail "hostile $1: $(<"$WORK/hostile-$1")"
}

# Every honest node has N of them within 10 s of the offence, under the same ids, with the
# same bytes.
assert_everywhere() {
    local fault=$1 n=$2 node since
    since=$(now_ms)
    for node in "${HONEST[@]}"; do
        wait_until 10 "$n of $fault on $node" has_n "$node" "$fault" "$n"
        ids "$node" "$fault"
    done | sort -u >"$WORK/$fault.ids"
    [[ $(wc -l <"$WORK/$fault.ids") == 1 ]] || fail "$fault: nodes list different ids"
    note "${fault}_everywhere_ms=$(($(now_ms) - since))"
    for node in "${HONEST[@]}"; do
        for id in $(evidence "$node" "$fault" '.evidence[].id' | tr -d '"'); do
            apm2 --node "$node" consensus byzantine-evidence show "$id" --json |
                jq -r '"\(.id) \(.record)"'
        done | sort >"$WORK/$fault.$node"
        cmp -s "$WORK/$fault.$node" "$WORK/$fault.n1" ||
            fail "$fault: n1 and $node hold different records"
    done
}

verify() {
    apm2 consensus byzantine-evidence verify "$@"
}

# Exported anywhere, verified with genesis alone; no changed byte passes. (All bytes of the
# record itself: tests/unit/common/pure/evidence/test_evidence_record.c.)
assert_verifies() {
    local fault=$1 id file=$WORK/$1.json size i
    id=$(jq -r '.[0]' "$WORK/$fault.ids")
    rm -f "$file"
    apm2 --node n2 consensus byzantine-evidence export "$id" --output "$file" ||
        fail "$fault: export"
    (cd / && "$APM2_BIN" consensus byzantine-evidence verify "$file" \
        --genesis "$DIR/genesis.json" >"$WORK/verify.$fault") || fail "$fault: verify says no"
    grep -q "valid: $fault by $liar" "$WORK/verify.$fault" ||
        fail "$fault: verify says $(<"$WORK/verify.$fault")"
    size=$(stat -c %s "$file")
    for ((i = 0; i < size; i += size / 25)); do
        cp "$file" "$file.bad"
        flip "$file.bad" "$i"
        ! verify "$file.bad" --genesis "$DIR/genesis.json" >"$WORK/flipped" ||
            fail "$fault: byte $i changed, and it still verifies"
    done
}

# The runbook's first step: what `list` saved is proof as well, until somebody changes it.
assert_list_verifies() {
    local file=$WORK/list.json
    apm2 --node n2 consensus byzantine-evidence list >"$file" || fail "list: exit $?"
    verify "$file" --genesis "$DIR/genesis.json" >"$WORK/verify.list" ||
        fail "the saved list: $(<"$WORK/verify.list")"
    sed "s/\"$liar\"/\"n1\"/" "$file" >"$file.bad"
    ! verify "$file.bad" --genesis "$DIR/genesis.json" >"$WORK/flipped" ||
        fail "a list that accuses another one verifies"
}

# flip FILE OFFSET: changes the lowest bit of one byte.
flip() {
    local byte
    byte=$(od -An -tu1 -j "$2" -N 1 "$1")
    printf '%b' "\\x$(printf '%x' $((byte ^ 1)))" |
        dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

unacknowledged() {
    curl -s "http://$E2E_NET.${1#n}:9474/metrics" |
        awk '/^apm2_byzantine_evidence_unacknowledged/ { n += $2 } END { print n + 0 }'
}

counted() {
    curl -s "http://$E2E_NET.${1#n}:9474/metrics" |
        awk -v fault="fault_type=\"$2\"" \
            '/^apm2_byzantine_evidence_total/ && index($0, fault) { print $2 }'
}
