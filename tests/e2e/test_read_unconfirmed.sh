#!/usr/bin/env bash
# A read that too few validators confirm fails, unless one node's word is asked for by name.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"

# python_reads: these reads fail, except with trust_node=True.
python_reads() {
    expect 0 python3 - <<'PYTHON'
import sys

import apm2

with apm2.connect() as session, apm2.connect(confirmed=True) as strict:
    for args in {}, {"resource": "db/primary"}:
        answer = session.ask("leases", timeout=30, trust_node=True, **args)
        assert answer["confirmed"] is False and answer["leases"][0]["holder"] == "alice", answer
        for asker in session, strict:
            try:
                sys.exit(f"not confirmed: {asker.ask('leases', timeout=1, **args)}")
            except apm2.Error:
                pass
PYTHON
}

start_with_false_reads
must apm2 lease issue db/primary --holder alice --ttl 1h

expect 0 away lease list --json
shows .confirmed

# A key that is named is not replaced by the operator's rights on this host.
"$APM2_BIN" key new --output "$WORK/stranger.pem" >/dev/null
expect 77 apm2 lease get db/primary --key "$WORK/stranger.pem"
expect 77 away lease list --key "$WORK/stranger.pem"

# Two are left for readers, and differ.
must apm2 dev down n4
lie invent n1
lie none n2
lie silent n3
expect 4 away lease get db/primary --timeout 7s
says contradict

# One is left.
lie none n1
lie silent n2
expect 4 away lease get db/primary --json --timeout 30s
prints ''
expect 0 away lease get db/primary --json --node n1
shows '.confirmed == false and .leases[0].holder == "alice"'
python_reads

# Without a quorum the exit codes are those of one node's read.
lie none n2 n3
must apm2 dev down n3
expect 69 apm2 lease get db/primary
says 'no quorum'
expect 3 apm2 lease get db/primary --confirmed
expect 0 apm2 namespace list --json
shows '.confirmed == false'
pass
