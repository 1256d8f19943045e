#!/usr/bin/env bash
# A signer of another make serves a validator, as one for a hardware module would: the cluster
# decides only with its votes, it leads, it never signs twice, and the built-in signer goes on from
# its record.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"

program=$(realpath "$E2E_HERE/../support/second_signer.py")
settings=$DIR/n4/conf.d/signer.yaml

# signs_with WHAT: the child of n4's consensus, by its command line.
signs_with() {
    pgrep -P "$(service_pid n4 consensus)" -f "$1" >/dev/null
}
restart_n4() {
    apm2 --node n4 service restart consensus >"$WORK/restart" 2>&1 || fail "$(<"$WORK/restart")"
}
decide() {
    submit "$1" 20 --node n4
    [[ $(jq -r .applied "$WORK/acks/$1.json") -gt 0 ]] || fail "$1: nothing was decided"
}

mkdir -p "${settings%/*}"
echo "signer: $program" >"$settings"
restart_n4
wait_until 20 "all work, n4 with the second signer" all_healthy
signs_with "$program" || fail "n4 does not run $program"

apm2 --node n3 service stop consensus >"$WORK/stop" 2>&1 || fail "$(<"$WORK/stop")"
decide with_its_votes
apm2 consensus transfer-leadership --to n4 >"$WORK/transfer" 2>&1 || fail "$(<"$WORK/transfer")"
wait_until 30 "n4 leads" status_has n4 leader_id n4
decide with_its_proposals
apm2 --node n3 service start consensus >"$WORK/start" 2>&1 || fail "$(<"$WORK/start")"

rm "$settings"
restart_n4
wait_until 20 "all work, n4 with its own signer again" all_healthy
! signs_with "$program" || fail "n4 still runs $program"
decide afterwards
assert_agreement
assert_no_double_signature
# Its lines have no time.
grep -q '^level=debug event=signed kind=proposal' "$DIR/n4/log/consensus.log" ||
    fail "the second signer signed no proposal"
pass
