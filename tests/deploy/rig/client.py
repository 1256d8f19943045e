"""Holds a lease of 10 s and writes ten times a second, until SIGTERM. Then it prints its findings.

It runs in the image apm2-client, as: client.py GENESIS KEY
"""

import json
import os
import shutil
import signal
import sys
import time

import apm2

signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
os.umask(0o077)
genesis, key = (shutil.copyfile(path, f"/tmp/{os.path.basename(path)}") for path in sys.argv[1:])
prefix = f"load/{time.time_ns()}/"
written: dict[str, str] = {}
errors: list[str] = []
pause = 0.0

with apm2.connect(genesis, key, ttl=10) as session:
    lease = session.lease(prefix + "lease")
    print("holding", flush=True)
    due = last = time.monotonic()
    while not signal.sigtimedwait([signal.SIGTERM], max(0, due - time.monotonic())):
        due = max(due, time.monotonic() - 1) + 0.1
        value = str(len(written) + len(errors))
        try:
            session.objects.put(prefix + value, value)
        except apm2.Error as error:
            errors.append(str(error))
            continue
        written[prefix + value] = value
        now = time.monotonic()
        if now - last > 1:
            print(f"{time.strftime('%T')}: a pause of {now - last:.1f} s", flush=True)
        pause, last = max(pause, now - last), now
    try:
        lease.check()
    except apm2.Error as error:
        errors.insert(0, f"the lease: {error}")
    stored = {found.name: found.text for found in session.objects.list(prefix)}
    lost = len(written.items() - stored.items())
    print(json.dumps({"writes": len(written), "lost": lost, "pause": pause, "errors": errors[:3]}))
