#!/usr/bin/env bash
# One validator lies in every read, list and stream, for READ_HISTORY_S seconds, and no answer is
# wrong. The same checker does find wrong answers among those of readers that trust the liar.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"

seconds=${READ_HISTORY_S:-$(small_or_full 15 600)}

start_with_false_reads
lie all n1
expect 0 python3 "$E2E_HERE/read_history.py" "$seconds"
note "$(jq -c 'del(.examples)' "$WORK/out")"
shows '.wrong == 0 and .wrong_watches == 0 and .watches >= 4'
shows '.named == ["n1"]'
shows '.writes > 0 and ([.reads[]] | min) > 0'

expect 0 python3 "$E2E_HERE/read_history.py" 5 --trust-node
note "trusting: $(jq -c '{reads: ([.reads[]] | add), wrong, watches, wrong_watches}' "$WORK/out")"
shows '.wrong > 0 and .wrong_watches > 0'
pass
