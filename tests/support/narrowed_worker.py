"""narrowed_worker.py FOLDER PREFIX: holds a lease in a session while its capability is narrowed.

It makes the file `began` in FOLDER, and waits for the file `amended`. It fails unless it then keeps
its lease for longer than the session's ttl, and gets another one. The release guard also runs
it with the libraries of older versions.
"""

import sys
import time
from pathlib import Path

import apm2

TTL_S = 8

folder, prefix = Path(sys.argv[1]), sys.argv[2]
with apm2.connect(ttl=TTL_S) as session, session.lease(prefix + "first", holder="w") as lease:
    (folder / "began").touch()
    deadline = time.monotonic() + 120
    while not (folder / "amended").exists():
        assert time.monotonic() < deadline, "nothing was amended"
        time.sleep(0.1)
    time.sleep(TTL_S + 1)
    lease.check()
    with session.lease(prefix + "second", holder="w") as second:
        second.check()
