#!/usr/bin/env bash
# Three of four disks are gone for good. T0 recovers the cluster with three signatures, one of them
# made without it: what the survivor had committed is all there, and commits go on. With too few
# signatures nobody follows. Others join again, and everybody can see what happened. The T0 keys of
# genesis were replaced before: they are worth nothing any more. Then one of the lost ones turns up,
# and T0 lets it go on by itself, too: both sides say that there are two clusters.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

outlast_the_test

old_t0=("$DIR"/t0/t0-{1,2,3}.pem)
t0=("$WORK"/t0-{1,2,3}.pem)
lost=(n2 n3 n4)

# ---- before ----

submit before 1000 --bundle 10
assert_agreement
assert_nothing_lost

# ---- other T0 keys: the old ones must agree, and the new ones must be there ----

replace=(apm2 governance replace-t0 --threshold 3)
for key in "${t0[@]}" "$WORK/t0-4.pem"; do
    apm2 key new --output "$key" >/dev/null || fail "no new key"
    replace+=(--t0-key "$key")
done
"${replace[@]}" --approve-with "${old_t0[@]}" >"$WORK/replace" 2>&1 ||
    fail "replace-t0: $(<"$WORK/replace")"
grep -q '3 of 3 T0 keys, and 0 of 3 new ones' "$WORK/replace" || fail "$(<"$WORK/replace")"
"${replace[@]}" --approve-with "${t0[@]}" >"$WORK/replace" 2>&1 ||
    fail "replace-t0: $(<"$WORK/replace")"
wait_until 10 "the T0 keys are replaced on n1" status_has n1 epoch 2

apm2 consensus recover --card "$DIR/n1/keys/n1.card.json" --approve-with "${t0[@]}" --yes \
    >"$WORK/early" 2>&1 && fail "validators that work were thrown out"
grep -q 'a quorum of the validators works' "$WORK/early" || fail "early: $(<"$WORK/early")"

# ---- the disks are lost ----

apm2 dev down "${lost[@]}" >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
rm -rf "${DIR:?}"/n{3,4}
NODES=(n1)
is_alone() {
    status_has n1 active_validators 1
}
wait_until 30 "n1 knows that it is alone" is_alone
height=$(field n1 height)

# ---- nobody can join, and the command says what has to come first ----

apm2 dev add-node >"$WORK/add" || fail "add-node: $(<"$WORK/add")"
join=(apm2 consensus add-validator --id n5 --address "$E2E_NET.5" --key-file
    "$DIR/n5/keys/n5.pem" --wait --approve-with "${t0[@]}")
cd "$WORK" || fail "no directory"
"${join[@]}" >"$WORK/join" 2>&1
[[ $? == 2 && -s recovery.json ]] || fail "add-validator without a quorum: $(<"$WORK/join")"
[[ $(jq ".signatures | any" recovery.json) == false ]] || fail "a recovery was signed unasked"
mv recovery.json prepared.json

apm2 consensus transfer-leadership --timeout 1s >"$WORK/transfer" 2>&1 && fail "leadership moved"
grep -q 'no quorum' "$WORK/transfer" || fail "a transfer names no cause: $(<"$WORK/transfer")"

# ---- too few signatures ----

apm2 consensus recover --output "$WORK/recovery.json" --reason "the data centre burnt down" \
    --approve-with "${t0[@]:0:2}" >"$WORK/recover" 2>&1 || fail "recover: $(<"$WORK/recover")"
apm2 governance submit "$WORK/recovery.json" >"$WORK/few" 2>&1 && fail "two signatures were enough"
grep -q 'too few T0 keys' "$WORK/few" || fail "two signatures: $(<"$WORK/few")"
apm2 consensus recover --approve-with "${old_t0[@]}" --yes >"$WORK/old" 2>&1 &&
    fail "T0 keys that were replaced are good for a recovery"
grep -q 'not a T0 key' "$WORK/old" || fail "old T0 keys: $(<"$WORK/old")"
jq '.t0_threshold = 2' "$WORK/recovery.json" >"$WORK/forged.json"
apm2 governance submit "$WORK/forged.json" >"$WORK/forged" 2>&1 && fail "a forged file was followed"
jq '.recovery.reason = "a\u001b[2Jb" | .signatures = []' "$WORK/recovery.json" >"$WORK/escape.json"
apm2 governance show "$WORK/escape.json" | grep -F 'a?[2Jb' >/dev/null ||
    fail "a reason commands the terminal of who signs"
jq '.recovery.height -= 1' "$WORK/recovery.json" >"$WORK/changed.json"
apm2 governance sign "$WORK/changed.json" --key "${t0[2]}" >"$WORK/changed" 2>&1 &&
    fail "a changed file was signed"
[[ $(field n1 epoch) == 2 ]] || fail "n1 followed a forged recovery"

# ---- the third one, where there is no cluster ----

env -i "$APM2_BIN" governance sign "$WORK/recovery.json" --key "${t0[2]}" >"$WORK/sign" 2>&1 ||
    fail "sign: $(<"$WORK/sign")"
began_ms=$(now_ms)
apm2 governance submit "$WORK/recovery.json" >"$WORK/submit" 2>&1 ||
    fail "submit: $(<"$WORK/submit")"
grep -q "^recovered by T0 at height $height\$" "$WORK/submit" || fail "submit: $(<"$WORK/submit")"
submit after 200 --bundle 10
note "recovered_ms=$(($(now_ms) - began_ms))"
height_is_above "$height" || fail "nothing is committed after the recovery"
assert_nothing_lost

# ---- a restart, and others join ----

kill_service n1 consensus >/dev/null || fail "n1 does not run"
wait_until 30 "n1 works again" all_healthy
submit restarted 200
"${join[@]}" >"$WORK/join" 2>&1 || fail "add-validator: $(<"$WORK/join")"
NODES=(n1 n5)
submit joined 200
assert_agreement
assert_nothing_lost
assert_no_double_signature
for node in "${NODES[@]}"; do
    apm2 --node "$node" ledger verify-chain >"$WORK/verify.$node" 2>&1 ||
        fail "$node: verify-chain: $(head -n 1 "$WORK/verify.$node")"
    grep -q "^recovered by T0 at height $height" "$WORK/verify.$node" ||
        fail "$node: verify-chain does not say that T0 recovered the cluster"
    status_has "$node" recovered_height "$height" || fail "$node: status does not say so"
    [[ $(jq .recovered_height "$DIR/$node/run/validators.json") == "$height" ]] ||
        fail "$node: libapm2 is not told that T0 recovered the cluster"
done

# ---- a recovery that was signed, and is not needed any more ----

apm2 dev down n5 >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
wait_until 30 "n1 knows that it is alone" is_alone
apm2 consensus recover --output "$WORK/stale.json" --approve-with "${t0[@]}" >"$WORK/stale" 2>&1 ||
    fail "recover: $(<"$WORK/stale")"
apm2 dev restart n5 >"$WORK/restart" 2>&1 || fail "n5 does not come back: $(<"$WORK/restart")"
apm2 governance submit "$WORK/stale.json" >"$WORK/stale" 2>&1 && fail "n5 was thrown out"
grep -q 'a quorum of the validators works' "$WORK/stale" || fail "stale: $(<"$WORK/stale")"

# ---- n2 was not lost after all, and T0 recovers it, too ----

apm2 dev down n1 n5 >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
# They would wait for a healthy node, and there will be none.
APM2_LIMIT_S=10 apm2 dev restart n2 >"$WORK/restart" 2>&1 &
knows_that_it_is_alone() { # while it loads its blocks, it does not know the newest T0 keys yet
    status_has "$1" epoch 2 && status_has "$1" active_validators 0
}
wait_until 30 "n2 knows that it is alone" knows_that_it_is_alone n2
apm2 --node n2 consensus recover --output "$WORK/other.json" --approve-with "${t0[@]:0:3}" \
    >"$WORK/other" 2>&1 || fail "recover: $(<"$WORK/other")"
apm2 --node n2 governance submit "$WORK/other.json" >"$WORK/other" 2>&1 ||
    fail "submit: $(<"$WORK/other")"
APM2_LIMIT_S=10 apm2 dev restart n1 >"$WORK/restart" 2>&1 &
says_two() {
    apm2 --node "$1" consensus status >"$WORK/status.$1" 2>&1
    [[ $? == 2 ]] && grep -q 'T0 signed two recoveries' "$WORK/status.$1"
}
for node in n1 n2; do
    wait_until 30 "$node says that there are two clusters" says_two "$node"
done
apm2 --node n1 governance submit "$WORK/other.json" >"$WORK/other" 2>&1 &&
    fail "n1 took a second recovery"
grep -q 'a second one would split the cluster' "$WORK/other" || fail "submit: $(<"$WORK/other")"

# n1 remembers it, although nobody is there to tell it again.
apm2 dev down n2 >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
kill_service n1 consensus >/dev/null || fail "n1 does not run"
wait_until 30 "n1 says so after a restart" says_two n1

wait # for the restarts above
apm2 dev down >"$WORK/down" 2>&1 || fail "dev down: $(<"$WORK/down")"
pass
