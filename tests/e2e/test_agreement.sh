#!/usr/bin/env bash
# After 10,000 events all four nodes hold one last_committed_hash and one state_root.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

outlast_the_test

events=10000
submit single $((events / 2)) --node n2
submit bundled $((events / 2)) --bundle 50 --node n3
[[ ! -s $WORK/submit-errors ]] || fail "$(head -n 1 "$WORK/submit-errors")"

read -r applied rejected refused expired undecided < <(submitted_totals)
((applied + rejected == events)) ||
    fail "of $events: $applied applied, $rejected rejected, $refused refused, $expired expired," \
        "$undecided undecided"
((applied > events / 2 && rejected > 0)) ||
    fail "the mix is not realistic: $applied applied, $rejected rejected"

settle
assert_agreement
wait_until 30 "n1 calls the cluster healthy" has_no_complaint n1
assert_nothing_lost

# The newest block's way: each node has executed it, and voted after the proposal if at all.
traced=$(apm2 consensus trace --json | jq 'length as $n | map(.stages_us |
    select(.committed <= .executed and (.voted == null or .proposed <= .voted))) |
    "\(length) of \($n)"')
[[ $traced == '"4 of 4"' ]] || fail "consensus trace: $traced: $(apm2 consensus trace)"

# More leases than one answer holds: the list is fetched page by page, and whole.
for ((i = 0; i < 2500; i++)); do
    printf '{"type":"LeaseIssued","payload":{"resource":"page/%d",%s}}\n' "$i" \
        '"holder":"pager","ttl_ms":600000'
done >"$WORK/pages"
apm2 event submit "$WORK/pages" --bundle 500 >"$WORK/pages.out" || fail "$(cat "$WORK/pages.out")"
n_listed=$(apm2 lease list --json |
    jq '[.leases[].resource | select(startswith("page/"))] | unique | length')
((n_listed == 2500)) || fail "lease list shows $n_listed of 2500 leases"

note "events=$events applied=$applied rejected=$rejected height=$(highest)"
pass
