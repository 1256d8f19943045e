#!/usr/bin/env bash
# A watch that takes one node's word turns to the next node when that one is down, unless --node
# names it. Its errors suggest only what can work.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/watch.sh"

must apm2 lease issue db/primary --holder a --ttl 1h
assert_agreement
# With a key, the command uses the client port, as it does from another host.
watcher running lease watch db/primary --trust-node --key "$DIR/operator.pem"
expect_changes running held:a

must apm2 dev down n1
must apm2 lease release db/primary --timeout 60s
expect_changes running held:a released:
watcher late lease watch db/primary --trust-node --timeout 30s
expect_changes late free:
for option in --stale --trust-node; do
    [[ $(apm2 ledger tail --lines 1 $option --timeout 30s --json | jq .seq) == 1 ]] ||
        fail "ledger tail $option does not turn to another node"
done
for option in --stale --trust-node; do
    expect_error 69 UNREACHABLE apm2 ledger tail $option --node n1 --timeout 2s
    grep -q 'the node does not answer.*name another node' "$WORK/err" || fail "$(<"$WORK/err")"
done

must apm2 dev down n2 n3
[[ $(apm2 ledger tail --lines 1 --stale --timeout 30s --json | jq .type) == '"Lease'* ]] ||
    fail "--stale does not find the last node"
pass
