#!/usr/bin/env python3
"""One client of the history test: takes leases, and writes while it believes that it holds them.

    lease_client.py NAME NODE      in a directory of its own, until the file `../done` is there

It writes each row into two tables, one behind the fence and one without, and notes in the file
`history` what it saw. If the file `late` is there, it stops itself between the look at its lease
and the next write, until it is continued: what no lock service can prevent.
"""
import json
import os
import random
import signal
import subprocess
import sys
import time

import apm2

RESOURCES = ["history/a", "history/b", "history/c"]
TTL_S = 2
END = "-- answered"

name, node = sys.argv[1], int(sys.argv[2])
history = open("history", "a", buffering=1)


def note(kind, **facts):
    # One clock for all clients of this host, which nobody moves.
    history.write(json.dumps({"kind": kind, "client": name, **facts}) + "\n")


class Database:
    def __init__(self):
        self.psql = subprocess.Popen(
            ["psql", "-XqAt", os.environ["HISTORY_DB"]],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )

    def run(self, sql):
        self.psql.stdin.write(f"{sql}\n\\echo {END}\n")
        self.psql.stdin.flush()
        lines = list(iter(lambda: self.psql.stdout.readline().strip() or END, END))
        return "\n".join(lines)

    def write(self, resource, token):
        row = f"VALUES ('{resource}', {token}, '{name}')"
        self.run(f"INSERT INTO open_rows (resource, token, client) {row};")
        return self.run(
            f"BEGIN; SELECT apm2_fence.enter('{resource}', {token});"
            f"SET LOCAL apm2.token = {token};"
            f"INSERT INTO fenced_{resource[-1]} (resource, token, client) {row}; COMMIT;"
        )


def look(session):
    """What a read that is called current says about some resource."""
    resource = random.choice(RESOURCES)
    asked = time.monotonic()
    leases = session.ask("leases", resource=resource, timeout=5)["leases"]
    token = leases[0]["token"] if leases else None
    note("read", resource=resource, token=token, asked=asked, answered=time.monotonic())


def work(session, database):
    resource = random.choice(RESOURCES)
    asked = time.monotonic()
    lease = session.lease(resource, holder=name, wait=random.choice([0, 3, 30, 30]))
    facts = {"resource": resource, "token": lease.token}
    note("granted", asked=asked, at=time.monotonic(), **facts)
    end = time.monotonic() + random.uniform(0.1, 2 * TTL_S)
    while time.monotonic() < end:
        at = time.monotonic()
        if lease.seconds_left <= 0:
            note("lost", at=at, **facts)
            break
        note("held", at=at, **facts)
        if random.random() < 0.2:
            look(session)
        if os.path.exists("late"):
            with open("stopped", "w") as file:
                file.write(f"{resource} {lease.token}")
            os.remove("late")
            os.kill(os.getpid(), signal.SIGSTOP)
        refusal = database.write(resource, lease.token)
        if refusal:
            note("refused", why=refusal, **facts)
            break
        time.sleep(0.02)
    if random.random() < 0.1:
        os._exit(0)  # a crash: the lease ends by itself
    lease.release()


def main():
    database = Database()
    with apm2.connect(ttl=TTL_S) as session:
        apm2._library.library.apm2_session_prefer(session._handle, node)
        while not os.path.exists("../done"):
            try:
                look(session)
                work(session, database)
            except apm2.Error as error:
                note("error", name=error.name, text=str(error))


main()
