#!/usr/bin/env python3
"""A job under `lease hold` in the history test: lease_job.py NAME

It ignores SIGTERM and leaves the wrapper's session. It notes each moment at which it runs as one
at which it holds the lease, in the file `history`, as lease_client.py does.
"""

import json
import os
import random
import signal
import sys
import time

facts = {
    "client": sys.argv[1],
    "resource": os.environ["APM2_LEASE_RESOURCE"],
    "token": int(os.environ["APM2_LEASE_TOKEN"]),
}
signal.signal(signal.SIGTERM, signal.SIG_IGN)
os.setsid()
with open("history", "a", buffering=1) as history:
    began = time.monotonic()
    end = began + random.uniform(0.1, 4)
    print(json.dumps({"kind": "granted", "asked": 0, "at": began, **facts}), file=history)
    while (now := time.monotonic()) < end:
        print(json.dumps({"kind": "held", "at": now, **facts}), file=history)
        time.sleep(0.02)
