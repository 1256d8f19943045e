#!/usr/bin/env bash
# Every record of an archive reads as from a node, and has a proof, across files and epochs and
# without a running node. A hole and a changed file are named.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pruning.sh"

archive=$E2E_DIR/archive
new_archive "$archive"
outlast_the_test
save_states_every 50
keep_little n1 "ledger_archive=$archive"
must_submit wide 6 --bundle 3
bundle=$(jq -r '.bundles[1].bundle' "$WORK/acks/wide.json")
grow before 10
prune n1
must apm2 consensus keygen --id n3 --address "$E2E_NET.3" --output "$WORK/new.pem"
must apm2 consensus rotate-key --id n3 --key-file "$WORK/new.pem" --approve-with "${T0[@]}" --wait
wait_until 60 "all four work" all_healthy
grow after 10
prune n1
last=$(query n2 'SELECT max(first_seq) FROM segment_v1')
grow more 20
prune n1

for ((seq = 0; seq <= last; seq++)); do
    apm2 --node n2 event get --seq $seq --json >"$WORK/$seq.json"
done
apm2 --node n2 event get "$bundle" --json >"$WORK/bundle.json"
stop_nodes "${NODES[@]}"

is_read_and_proved() { # NAME ARGUMENT...
    must client event get --archive "$archive" "${@:2}" --json --confirmed
    [[ $(jq -s 'map(del(.confirmed)) | .[0] == .[1]' "$WORK/said" "$WORK/$1.json") == true ]] ||
        fail "$1: $(<"$WORK/said") instead of $(<"$WORK/$1.json")"
    must client proof get --archive "$archive" "${@:2}" --content --yes --output "$WORK/proof.json"
    must apm2 proof verify "$WORK/proof.json" --genesis "$DIR/genesis.json"
}
for ((seq = 0; seq <= last; seq++)); do
    is_read_and_proved $seq --seq $seq
done
said 'epoch 2'
is_read_and_proved bundle "$bundle"

refused 'no such record: it ends at block' client event get --archive "$archive" --seq 9999
refused 'only records' client proof get --archive "$archive" --lease a
refused 'cannot be read' client event get --archive "$WORK/none" --seq 0
files=("$archive"/blocks-*)
printf 'flip' | dd of="${files[0]}" bs=1 seek=600 conv=notrunc status=none
refused 'it was changed' client event get --archive "$archive" --seq 0
rm "${files[0]}"
refused 'has a hole from block 1' client event get --archive "$archive" --seq 0
is_read_and_proved "$last" --seq "$last"
pass
