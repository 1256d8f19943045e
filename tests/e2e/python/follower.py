"""A program that runs through changes of the validators, for followers.sh.

    follower.py ROLE GENESIS

It prints a line for each step that has succeeded. An error that it does not expect ends it.
"""

import itertools
import os
import sys
import time

import apm2


def watch(session):
    """Prints each grant below seen/. It begins anew if a recovery has cut what it has read."""
    while True:
        try:
            for item in session.watch(prefix="seen/"):
                print(item.get("resource") or "listed", flush=True)
        except apm2.Error as error:
            if error.name != "HISTORY_CUT":
                raise


def write(session):
    """Writes an observation twice a second. Only an outage may make a write fail."""
    for n in itertools.count():
        began_in_outage = session.outage is not None
        try:
            session.observations.put("follower", "Progress", n, timeout=20)
            print("written", n, flush=True)
        except apm2.Error as error:
            # An outage can begin and end within one write, which then finds the nodes loading.
            is_restart = "still loading its blocks" in str(error)
            if session.outage is None and not began_in_outage and not is_restart:
                raise
            print(error, file=sys.stderr, flush=True)
        time.sleep(0.5)


def idle(session):
    """Takes leases for each line in the file `wake`, and does nothing in between. The second one
    is taken in a new session with other connections, because its key file has another name."""
    for n in itertools.count():
        session.lease(f"idle/{n}", timeout=15).release()
        with apm2.connect(sys.argv[2], "copy.pem") as later:
            later.lease(f"idle/{n}", timeout=15).release()
        print("taken", n, flush=True)
        while os.path.getsize("wake") <= n:
            time.sleep(0.1)


if __name__ == "__main__":
    with apm2.connect(sys.argv[2]) as connected:
        {"watch": watch, "write": write, "idle": idle}[sys.argv[1]](connected)
