"""worker.py PREFIX: does what worker.c does, and writes and reads an object in each turn.

APM2_CLUSTER and APM2_KEY name the cluster and the key.
"""

import itertools
import select
import sys

import apm2

prefix = sys.argv[1]
with apm2.connect(ttl=30) as session, session.lease(f"{prefix}/held", wait=0) as held:
    for turn in itertools.count():
        with session.lease(f"{prefix}/turn", wait=0):
            revision = session.objects.put(f"{prefix}/count", str(turn))
        assert session.objects.get(f"{prefix}/count").revision == revision
        held.check()
        print("turn", flush=True)
        if select.select([sys.stdin], [], [], 0.5)[0]:
            break
