#!/usr/bin/env bash
# A node that was down gets the blocks and the observations that it missed, and its own
# observations reach the others. test_catch_up.sh and test_observe.sh add liars, kills and load.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/observations.sh"

must apm2 --node n1 observe put --kind Note --id early 1
settle
has_value early 1 "${NODES[@]}" || fail "the first observation is not on all nodes"

must apm2 dev down n4
must_submit missed 300 --window 1
must apm2 --node n2 observe put --kind Note --id missed 2
must apm2 dev restart n4
must apm2 --node n4 observe put --kind Note --id late 3
settle
has_value missed 2 "${NODES[@]}" || fail "n4 lacks the observation that it missed"
has_value late 3 "${NODES[@]}" || fail "the observation of n4 is not on all nodes"
expect 0 apm2 --node n4 sync status --json
shows '.records_in > 0 and all(.peers[]; .strikes == 0)'
assert_agreement
assert_nothing_lost
pass
