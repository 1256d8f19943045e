#!/usr/bin/env bash
# Daily backups go on after a recovery, and one of the cut history is refused. Pruning does not cost
# the last complete backup, nor unbounded room. A node that is behind exports only with --stale.
# Only their owner can read backups and archives, also those of earlier versions.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"
. "$(dirname "$0")/expect.sh"

outlast_the_test
mkdir "$WORK/backup"
daily=$WORK/backup/ledger.db

doctor_says() { # NODE PATTERN
    apm2 --node "$1" doctor --json | jq -r '.. | objects | select(.subject == "backup").text' \
        >"$WORK/said"
    said "$2"
}

is_current() { # NODE
    [[ $(apm2 --node "$1" ledger export --stale "$daily" --json | jq .is_current) == true ]]
}

are_private() { # FILE...
    [[ $(stat -c %a "$@" | sort -u) == 600 ]]
}

# ---- after a recovery ----

configure n2 "backup=$daily"
must_submit first 3
must apm2 --node n1 ledger export "$WORK/old.db"
must_submit lost 30 --window 1
must apm2 --node n2 ledger export "$daily"
cp "$daily" "$WORK/cut.db"
stop_nodes "${NODES[@]}"
lose_data "${NODES[@]}"
for node in "${NODES[@]}"; do
    cp "$WORK/old.db" "$DIR/$node/data/ledger.db"
    must apm2 --node "$node" consensus pause
done
apm2 dev restart --timeout 2s >/dev/null 2>&1
wait_until 60 "all have the backup" is_agreed
wait_until 60 "all four work" all_healthy
must apm2 --node n1 consensus recover --output "$WORK/recovery.json" --approve-with "${T0[@]}"
must apm2 --node n1 governance submit "$WORK/recovery.json" --timeout 60s
must_submit recovered 1
assert_agreement

doctor_says n2 'a recovery has cut'
wait_until 60 "a current backup" is_current n2
cmp "$daily".cut-* "$WORK/cut.db" || fail "the only copy of the cut blocks is gone"
doctor_says n2 'it is whole'
cp "$WORK/cut.db" "$DIR/n3/data/ledger.db"
wait_until 60 "n3 refuses the cut history" grep -q 'before a recovery' "$DIR/n3/log/migrate.log"
must apm2 --node n3 ledger verify-chain

# ---- pruning ----

save_states_every 100
configure n4 "backup=$daily"
stop_nodes n4
NODES=(n1 n2 n3)
cp "$daily" "$WORK/whole.db"
echo earlier >"$daily.whole"
for day in 1 2 3; do
    grow "day-$day" 40
    keep_little n2 ledger_min_blocks=5
    prune n2
    must apm2 --node n2 ledger export "$daily"
    ((day > 1)) || said 'kept as .*whole.2'
done
cmp "$daily.whole.2" "$WORK/whole.db" || fail "the complete backup is gone"
[[ $(<"$daily.whole") == earlier ]] || fail "a kept file was replaced"
[[ $(find "$WORK/backup" -type f | wc -l) == 4 ]] || fail "files: $(ls "$WORK/backup")"

# ---- modes ----

are_private "$daily" "$daily.whole.2" || fail "others can read a backup: $(ls -l "$WORK/backup")"
mkdir "$WORK/archive"
old=("$daily"* "$WORK/archive/blocks-1-2.apm2")
touch "${old[-1]}" "$WORK/backup/other"
chmod 644 "${old[@]}" "$WORK/backup/other"
echo "ledger_archive: $WORK/archive" >>"$DIR/n4/apm2.yaml"

# ---- a node that is behind ----

expect 3 apm2 --node n4 ledger export "$WORK/stale.db" --json
[[ ! -e $WORK/stale.db ]] || fail "a refused export has left a file"
expect 0 apm2 --node n4 ledger export --stale "$WORK/stale.db" --json
shows '.is_current == false'
for node in n1 n3; do
    keep_little $node
    prune $node
done
must apm2 service start consensus --node n4
wait_until 60 "a start closes the old files" are_private "${old[@]}"
! are_private "$WORK/backup/other" || fail "a start has changed a file that is no backup"
rm "$daily" "${old[-1]}"
wait_until 90 "n4 asks for its operator" status_has n4 state_fetch.step consent
# The peers' refusals can arrive before their heartbeats, which alone tell their heights.
wait_until 30 "n4 knows its peers' heights" status_has n4 'peers | all(.height > 0)' true
expect 3 apm2 --node n4 ledger export "$daily"
said 'behind the cluster'
! is_current n4 || fail "the backup of a node that is behind is current"
must apm2 --node n4 ledger verify-chain "$daily" --json
[[ $(jq .time_ms "$WORK/said") == "$(field n4 last_committed_ms)" ]] || fail "$(<"$WORK/said")"
doctor_says n4 'was behind'
pass
