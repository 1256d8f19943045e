#!/usr/bin/env bash
# Archives verify from genesis across changes of the validators, also one that two nodes share. A
# hole, an overlap, a damaged and a foreign file are named. A missing or full archive stops pruning
# and not the node, and status says when no validator has everything.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test
save_states_every 200
keep_little n1 "ledger_archive=$archive"
keep_little n2 "ledger_archive=$archive" ledger_min_blocks=7

# Each waits while the other has the folder.
prune_both() {
    local node
    for node in n1 n2; do
        wait_until 30 "$node prunes" apm2 --node $node ledger prune
    done >/dev/null 2>&1
}

# ---- across two epochs ----

grow before 60
must apm2 key new --output "$WORK/team.pem"
must apm2 namespace create idle --grantee "$WORK/team.pem" --approve-with "${T0[@]}" --wait
must apm2 consensus keygen --id n3 --address "$E2E_NET.3" --output "$WORK/new.pem"
must apm2 consensus rotate-key --id n3 --key-file "$WORK/new.pem" --approve-with "${T0[@]}" --wait
wait_until 60 "all four work" all_healthy
changed=$(highest)
for round in 1 2 3; do
    grow "after-$round" 60
    prune_both
done
(($(floor_of n1) > changed)) || fail "the floor is below the change"
for node in n1 n2; do
    must apm2 --node $node ledger verify-chain --archive "$archive"
    said 'all history holds from genesis'
    assert_swept $node
done
must apm2 --node n1 ledger diff --peer n3 --namespace idle

# ---- what is wrong with it ----

# faulty KIND: of the copy, and nothing else.
faulty() {
    apm2 --node n1 ledger verify-chain --archive "$copy" --json >"$WORK/said" && fail "no $1"
    [[ $(jq -r '[.archive.faults[].kind] | unique | join(" ")' "$WORK/said") == "$1" ]] ||
        fail "not $1: $(<"$WORK/said")"
    rm -r "$copy"
    cp -r "$archive" "$copy"
}
configure n1 ledger_retention=all
configure n2 ledger_retention=all
copy=$WORK/copy
cp -r "$archive" "$copy"
files=("$copy"/blocks-*)
((${#files[@]} >= 3)) || fail "only ${#files[@]} files"

for file in "${files[0]}" "${files[1]}"; do
    rm "$file"
    faulty hole
done
rm "$copy"/blocks-*
faulty hole
printf 'flip' | dd of="${files[1]}" bs=1 seek=2000 conv=notrunc status=none
faulty damaged
truncate -s -10 "${files[1]}"
faulty damaged
cp "${files[0]}" "${files[1]}"
faulty damaged
refused 'a file of an archive' apm2 --node n1 ledger verify-chain "${files[0]}"
refused 'it is no backup' apm2 --node n1 ledger export "${files[0]}"
refused 'cannot be read' apm2 --node n1 ledger verify-chain --archive "$WORK/none"

# n3 divides the same blocks differently.
new_archive "$E2E_DIR/other"
keep_little n3 "ledger_archive=$E2E_DIR/other"
prune n3
cp "$E2E_DIR"/other/blocks-* "$copy"
faulty overlap

# ---- another cluster's ----

other() {
    timeout -k 5 180 "$APM2_BIN" --cluster "$WORK/c" --no-color "$@"
}
# A file with the name of one of ours would replace it, and leave a hole as well.
has_foreign_file() {
    local file
    other lease issue "a/$RANDOM" --holder h --ttl 1s && other --node n1 ledger prune || return 1
    for file in "$E2E_DIR"/foreign/blocks-*.apm2; do
        [[ ! -e $file || -e $copy/${file##*/} ]] || { cp "$file" "$copy" && return; }
    done
    return 1
}
new_archive "$E2E_DIR/foreign"
APM2_STATE_INTERVAL=1 APM2_LEDGER_RETENTION=1ms APM2_LEDGER_MIN_AGE=0s APM2_LEDGER_MIN_BLOCKS=0 \
    APM2_LEDGER_ARCHIVE=$E2E_DIR/foreign \
    must timeout -k 5 180 "$APM2_BIN" dev up --dir "$WORK/c" \
    --net "${E2E_NET%.*}.$((${E2E_NET##*.} + 1))"
wait_until 60 "the other cluster has an archive" has_foreign_file >/dev/null 2>&1
must other dev down
faulty foreign
keep_little n4 "ledger_archive=$E2E_DIR/foreign"
refused 'of another cluster' apm2 --node n4 ledger prune

# ---- a disk that is missing, or full ----

# stops PATTERN: n4 prunes nothing, says so, and works.
stops() {
    refused "$1" apm2 --node n4 ledger prune
    has_notice n4 "pruning has stopped.*$1" || fail "no notice of: $1"
    [[ $(floor_of n4) == 0 ]] || fail "n4 has pruned without an archive"
    must_submit "stopped-$RANDOM" 5 --node n4
    is_healthy n4 || fail "n4 does not work: $(reasons n4)"
}
configure n4 "ledger_archive=$E2E_DIR/small"
stops 'No such file'
apm2 --node n4 doctor | grep -q 'nothing is pruned' || fail "doctor does not miss the archive"
new_archive "$E2E_DIR/small"
if mount -t tmpfs -o size=32k,mode=777 apm2-e2e "$E2E_DIR/small" 2>/dev/null; then
    at_exit umount "$E2E_DIR/small"
    stops 'no space'
    [[ -z $(ls "$E2E_DIR/small") ]] || fail "a part of a file was left"
    must umount "$E2E_DIR/small"
fi
prune n4
lacks_notice n4 'pruning has stopped' || fail "the notice stays"
must apm2 --node n4 ledger verify-chain --archive "$E2E_DIR/small"

# ---- nobody has everything ----

nobody='no validator has the whole ledger'
for node in n1 n2 n3; do
    configure $node ledger_archive=
done
wait_until 30 "only n4 has everything" status_has n1 'history.whole_history_at | join(" ")' n4
lacks_notice n1 "$nobody" || fail "n4's archive does not count"
configure n4 ledger_archive=
wait_until 30 "the warning" has_notice n1 "$nobody"
assert_agreement
assert_accused_only ""
pass
