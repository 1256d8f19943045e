#!/usr/bin/env bash
# If too few validators can confirm a read, it is one node's word and says so. --confirmed fails
# instead, and so does a read on which nodes disagree.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/false_reads.sh"

# python_reads LIST_OR_ALL: by default these reads fall back, and with confirmed=True they fail.
python_reads() {
    expect 0 python3 - "$1" <<'PYTHON'
import sys

import apm2

questions = [{}] if sys.argv[1] == "list" else [{}, {"resource": "db/primary"}]
with apm2.connect() as session, apm2.connect(confirmed=True) as strict:
    for args in questions:
        answer = session.ask("leases", timeout=30, **args)
        assert answer["confirmed"] is False and answer["leases"][0]["holder"] == "alice", answer
        for asker, more in (session, {"confirmed": True}), (strict, {}):
            try:
                sys.exit(f"not confirmed: {asker.ask('leases', timeout=1, **args, **more)}")
            except apm2.Error:
                pass
PYTHON
    says 'not confirmed'
}

start_with_false_reads
must apm2 lease issue db/primary --holder alice --ttl 1h

# Validators of version 0.1 confirm a read by name, but no list.
lie old n1 n2 n3 n4
expect 0 away lease get db/primary --json
shows .confirmed
expect 0 away lease list --json
shows '.confirmed == false and .leases[0].holder == "alice"'
says 'not confirmed.*version'
expect 78 away lease list --confirmed
expect 0 apm2 namespace list --json
shows '.confirmed == false'
python_reads list
lie none n3 n4
expect 0 away lease list --json
shows .confirmed

# A node on this host answers without a key.
"$APM2_BIN" key new --output "$WORK/stranger.pem" >/dev/null
expect 0 apm2 lease get db/primary --json --key "$WORK/stranger.pem"
shows '.confirmed == false'
says 'not confirmed.*--key'
expect 77 apm2 lease get db/primary --confirmed --key "$WORK/stranger.pem"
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
expect 0 away lease get db/primary --json --timeout 30s
shows '.confirmed == false and .leases[0].holder == "alice"'
says 'not confirmed.*reached'
expect 4 away lease get db/primary --confirmed --timeout 1s
python_reads all

# Without a quorum the exit codes are those of one node's read.
lie none n2 n3
must apm2 dev down n3
expect 69 apm2 lease get db/primary
says 'no quorum'
expect 3 apm2 lease get db/primary --confirmed
expect 0 apm2 namespace list --json
shows '.confirmed == false'
pass
