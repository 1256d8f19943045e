#!/usr/bin/env bash
# A ledger is exported while events are committed. A cut or changed copy is refused and changes
# nothing. A node with a damaged ledger takes in the copy that another node wrote, at once or at its
# next start, gets the rest from the others, and votes again.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/observations.sh"

outlast_the_test

node=n2
backup=$WORK/backup/ledger.db
mkdir -p "${backup%/*}"
data=$DIR/$node/data

submit singles 300
submit bundles 600 --bundle 10
load_start meanwhile 50
apm2 --node n1 ledger export "$backup" --json >"$WORK/export" 2>&1 ||
    fail "ledger export: exit $?: $(<"$WORK/export")"
load_stop meanwhile
height=$(jq .height "$WORK/export")
note "export: $(<"$WORK/export")"
apm2 --node n1 ledger export /dev/full/ledger.db >"$WORK/none" 2>&1 && fail "a backup to nowhere"

# It has what was acknowledged just before.
submit last 20 --window 1 --node n1
must apm2 --node n1 ledger export "$backup" --json
(($(jq .height "$WORK/said") >= $(jq '[.bundles[].height] | max' "$WORK/acks/last.json"))) ||
    fail "the backup lacks the last acknowledged block: $(<"$WORK/said")"

# A link is followed, and what is no file stays what it is.
ln -s "$backup" "$WORK/link.db"
mkfifo "$WORK/pipe"
apm2 --node n1 ledger export "$WORK/link.db" --json >"$WORK/export" 2>&1 ||
    fail "ledger export: $(<"$WORK/export")"
height=$(jq .height "$WORK/export")
apm2 --node n1 ledger export "$WORK/pipe" >"$WORK/none" 2>&1 && fail "a backup to a pipe"
[[ -L $WORK/link.db && -p $WORK/pipe ]] || fail "a link or a pipe was replaced"
apm2 --node n2 ledger verify-chain "$backup" >"$WORK/check" 2>&1 || fail "$(<"$WORK/check")"
grep -q "a backup of n1, blocks 1 to .*, made at 2" "$WORK/check" || fail "$(<"$WORK/check")"
(cd "$WORK" && apm2 --node n1 ledger export - >none 2>&1) && fail "a backup to a file named -"
apm2 ledger verify-chain --namespace nope >"$WORK/none" 2>&1 && fail "an unknown namespace is good"

# Another file stays, too. A backup that is cut short and damaged at its beginning does not.
echo "a key" >"$WORK/other"
apm2 --node n1 ledger export "$WORK/other" >"$WORK/none" 2>&1 && fail "another file was replaced"
[[ $(<"$WORK/other") == "a key" && $(<"$WORK/none") == *--yes* ]] || fail "$(<"$WORK/none")"
head -c 100 "$backup" | sed '1s/^a/b/' >"$WORK/other"
must apm2 --node n1 ledger export "$WORK/other"

# The age of a backup is watched.
printf 'backup: %s\n' "$backup" >>"$DIR/n1/apm2.yaml"
kill -HUP "$(service_pid n1 metrics-exporter)"
is_watched() {
    curl -s "http://$E2E_NET.1:9470/metrics" |
        grep -qE '^apm2_backup_time_seconds\{.*\} 1[0-9.e+]+$'
}
wait_until 30 "the time of the backup is told" is_watched

# ---- of no use ----

log=$DIR/$node/log/migrate.log

has_said() {
    tail -n 3 "$log" | grep -qE "$1"
}

# arrived WHAT SUFFIX PATTERN: the node, which runs, has put away what lies there, and says why.
arrived() {
    wait_until 60 "$1 is put away" test -e "$data/ledger.db.$2"
    [[ ! -e $data/ledger.db ]] || fail "$1: it is still there"
    wait_until 30 "$1: $log says '$3'" has_said "$3"
    rm -f "$data/ledger.db.$2"
}

consensus=$(service_pid $node consensus)
head -c $(($(stat -c %s "$backup") / 2)) "$backup" >"$data/ledger.db"
arrived "a file cut short" refused "cut short: it ends after block [0-9]+ of $height"
cp "$backup" "$data/next"
middle=$(($(stat -c %s "$backup") / 2))
printf 'x' | dd of="$data/next" bs=1 seek="$middle" conv=notrunc status=none
if cmp -s "$backup" "$data/next"; then # that byte was an x already
    printf 'y' | dd of="$data/next" bs=1 seek="$middle" conv=notrunc status=none
fi
mv "$data/next" "$data/ledger.db"
arrived "a changed file" refused "it was changed after block [0-9]+ of $height"
echo nothing >"$data/ledger.db"
arrived "another file" refused "not a backup that .apm2 ledger export. wrote"
cp "$backup" "$data/ledger.db"
arrived "one that nobody needs" taken "not needed, the node's own ledger is intact"
[[ $(service_pid $node consensus) == "$consensus" ]] || fail "consensus was stopped for nothing"
cp "$backup" "$data/ledger.db"
apm2 dev restart $node >"$WORK/restart" 2>&1 || fail "dev restart $node: $(<"$WORK/restart")"
arrived "one at a start" taken "not needed, the node's own ledger is intact"

# ---- restored, by a copy that takes its time ----

assert_agreement
damaged=$((height / 2))
query $node "UPDATE block SET bundles = set_byte(bundles, 9, get_byte(bundles, 9) # 1)
    WHERE height = $damaged AND n_bundles > 0 RETURNING 1" | grep -q 1 ||
    query $node "UPDATE committed SET outcomes = outcomes || '\\x00' WHERE height = $damaged"
apm2 --node $node ledger verify-chain >"$WORK/verify" && fail "the damage is not found"
[[ $(leader) != "$node" ]] || apm2 consensus transfer-leadership --to n1 >/dev/null
for part in 0 1 2 3; do
    dd if="$backup" bs=$(($(stat -c %s "$backup") / 4 + 1)) skip=$part count=1 status=none
    sleep 1
done >"$data/ledger.db"
arrived "another node's backup" taken "ledger.db of n1: taken in up to block"

wait_until 30 "$node is healthy" is_healthy $node
status_has $node observing false || fail "$node only observes"
must_submit after 100
assert_agreement
apm2 --node $node ledger verify-chain >"$WORK/verify" || fail "restored: $(<"$WORK/verify")"

# ---- repaired without a backup ----

apm2 --node $node ledger repair >"$WORK/repair" 2>&1 || fail "nothing to repair: $(<"$WORK/repair")"
grep -q "nothing is damaged" "$WORK/repair" || fail "an intact ledger: $(<"$WORK/repair")"
query $node "UPDATE segment SET chain = set_byte(chain, 5, get_byte(chain, 5) # 1)
    WHERE height = (SELECT height FROM segment WHERE height >= $damaged ORDER BY height LIMIT 1)"
apm2 --node $node ledger verify-chain >"$WORK/verify" && fail "the damage is not found"
grep -q "^next: .*ledger repair" "$WORK/verify" || fail "no next command: $(<"$WORK/verify")"
apm2 --node $node ledger repair </dev/null >"$WORK/repair" 2>&1 && fail "it does not ask first"
apm2 --node $node --yes ledger repair >"$WORK/repair" 2>&1 || fail "repair: $(<"$WORK/repair")"
assert_agreement
apm2 --node $node ledger verify-chain >"$WORK/verify" || fail "repaired: $(<"$WORK/verify")"

# ---- the same damage everywhere: nobody removes the last copies ----

query n3 "CREATE TABLE kept AS SELECT * FROM segment WHERE height <= $damaged;
    DELETE FROM segment WHERE height <= $damaged"
cp "$backup" "$WORK/before.db"
apm2 --node n3 --yes ledger export "$backup" >"$WORK/none" 2>&1 && fail "a damaged backup"
cmp "$backup" "$WORK/before.db" || fail "a good backup was replaced by a damaged one"
query n3 "INSERT INTO segment SELECT * FROM kept; DROP TABLE kept"

bad=$(query n1 "SELECT max(height) FROM block_v1 WHERE n_bundles > 0 AND height <= $damaged")
flip="UPDATE block SET bundles = set_byte(bundles, 40, get_byte(bundles, 40) # 1)
    WHERE id = (SELECT block FROM committed WHERE height = $bad)"
for each in "${NODES[@]}"; do
    query "$each" "$flip"
done
before=$(query $node "SELECT count(*) FROM committed")
apm2 --node $node --yes ledger repair >"$WORK/repair" 2>&1 && fail "no node has block $bad"
grep -q "no other node gives block $bad intact" "$WORK/repair" || fail "$(<"$WORK/repair")"
(($(query $node "SELECT count(*) FROM committed") >= before)) || fail "blocks were removed"
for each in "${NODES[@]}"; do
    query "$each" "$flip"
done

# ---- other damage on each node, and all are repaired at once: no block is lost ----

assert_agreement
before=$(query n1 "SELECT max(height) FROM committed")
repairs=()
for i in "${!NODES[@]}"; do
    query "${NODES[i]}" "UPDATE committed SET time_ms = 1 WHERE height = $((damaged + i))"
done
for each in "${NODES[@]}"; do
    apm2 --node "$each" --yes ledger repair >"$WORK/repair.$each" 2>&1 &
    repairs+=($!)
done
wait "${repairs[@]}"
for each in "${NODES[@]}"; do
    (($(query "$each" "SELECT count(*) FROM committed") >= before)) ||
        fail "$each lacks blocks after its repair: $(<"$WORK/repair.$each")"
    must apm2 --node "$each" --yes ledger repair # if it was refused
done
wait_until 30 "all work after the repairs" all_healthy

# ---- emptied while the node runs: what is left verifies, but consensus knows of more ----

# repair_emptied COMMAND...: which runs a second after the repair has begun.
repair_emptied() {
    assert_agreement
    query $node "TRUNCATE block, committed, segment, bundle_index"
    { sleep 1 && "$@"; } >/dev/null 2>&1 &
    must apm2 --node $node --yes ledger repair
    wait $!
    (($(query $node "SELECT count(*) FROM committed") >= before)) ||
        fail "emptied: $(<"$WORK/said")"
    wait_until 30 "$node is healthy" is_healthy $node
}
repair_emptied true
repair_emptied apm2 --node n1 lease issue above/the/gap --holder h --ttl 1h

# ---- a table is gone, which no migration brings back ----

query $node "ALTER VIEW segment_v1 RENAME TO kept"
apm2 --node $node ledger verify-chain >"$WORK/verify" 2>&1 && fail "nothing is missed"
query $node "ALTER VIEW kept RENAME TO segment_v1"
grep -q "^next: give the node a new database" "$WORK/verify" || fail "$(<"$WORK/verify")"

# ---- damage in the blocks that a start replays: whoever is asked names the way out ----

query $node "$flip"
apm2 dev restart $node >"$WORK/restart" 2>&1 && fail "$node starts on a damaged ledger"
grep -q "^next: .*--node $node ledger repair" "$WORK/restart" || fail "$(<"$WORK/restart")"
doctor_names_repair() {
    apm2 --node $node doctor >"$WORK/doctor" 2>&1 && fail "doctor finds nothing $1"
    grep -q "next: .*ledger repair" "$WORK/doctor" || fail "doctor $1: $(<"$WORK/doctor")"
}
doctor_names_repair "after a crash"
# Each new process answers for a moment before it fails.
grep -q event=started <(timeout 10 tail -n 0 -F "$DIR/$node/log/consensus.log") || true
doctor_names_repair "just after a start"
apm2 --node $node --yes ledger repair >"$WORK/repair" 2>&1 || fail "repair: $(<"$WORK/repair")"
wait_until 60 "$node is healthy" is_healthy $node

# ---- all databases are lost: one backup has everything, its last block included ----

# Fails if a node holds a block that the backup lacks, as after a change of leader. The nodes would
# refuse to go on without that block.
stop_and_back_up() {
    local last each height
    assert_agreement
    last=$(leader) # stops last, so that nobody is left to hand off to
    for each in $(printf '%s\n' "${NODES[@]}" | grep -vx "$last") "$last"; do
        must apm2 --node "$each" service stop consensus
    done
    must apm2 --node n1 ledger export --stale "$backup" --json
    height=$(jq .height "$WORK/said")
    for each in "${NODES[@]}"; do
        (($(query "$each" "SELECT max(height) FROM block") == height)) || return 1
    done
}

must apm2 observe add 5 --id rows --kind counter:rows --copies 4
must apm2 --timeout 60s observe anchor
must apm2 observe add 2 --id rows --kind counter:rows --copies 4
for try in 1 2 3 4; do
    stop_and_back_up && break
    ((try < 4)) || fail "the nodes never stop at the same block"
    must apm2 dev restart
    must_submit "try$try" 1
done
must apm2 --node n1 ledger verify-chain
grep -q "^not checked: whether blocks are missing" "$WORK/said" || fail "stopped: $(<"$WORK/said")"
exchange stop "${NODES[@]}"
for each in "${NODES[@]}"; do
    query "$each" "TRUNCATE block, committed, segment, bundle_index, chain;
        TRUNCATE feed, feed_record, feed_head, feed_state, feed_note;
        UPDATE safety SET counter = 0, instance = '', record = ''"
    cp "$backup" "$DIR/$each/data/ledger.db"
done
apm2 dev restart >"$WORK/restart" 2>&1 || fail "dev restart: $(<"$WORK/restart")"
must_submit again 50
wait_until 60 "the anchored and the later observations" has_value rows 7 "${NODES[@]}"
assert_agreement
assert_nothing_lost
assert_no_double_signature
assert_accused_only ""
pass
