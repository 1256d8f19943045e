"""A release's own clients at work: its command, C library, Python library and gateway.

Each holds one lease throughout, and takes and releases another one in turns. None repeats a call,
so the first call that fails, or the loss of its lease, fails the check.
"""

import contextlib
import itertools
import subprocess
import sys
import threading
import time

from clusters import stop_processes
from gateway import Gateway, key
from harness import PATIENCE_S, PROGRAMS, Failure, expect, wait_until
from interface import python_environment
from programs import compile_c

TTL_S = 30
PAUSE_S = 1


@contextlib.contextmanager
def worker(client, name, argv, env=None):
    """Yields a function that waits for the program's next line. Closing its input ends it."""
    log = client.work.dir / f"{name}-worker.log"
    with open(log, "w") as errors:
        process = subprocess.Popen(
            [str(word) for word in argv],
            env=client.work.env | client.env | (env or {}),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
        )
    client.work.callback(stop_processes, [process])
    yield lambda: expect(process.stdout.readline(), f"it has ended: {log.read_text()}")
    process.communicate(timeout=PATIENCE_S)
    expect(process.returncode == 0, f"exit {process.returncode}: {log.read_text()}")


@contextlib.contextmanager
def command_client(client):
    hold = "lease", "hold", "command/held", f"--ttl={TTL_S}s", "--", "sh", "-c", "echo; cat"

    def turn():
        client.run("lease", "issue", "command/turn", "--holder=command", "--ttl=1h")
        client.run("lease", "renew", "command/turn", "--ttl=2h")
        client.run("lease", "release", "command/turn")
        client.run("lease", "get", "command/held")
        time.sleep(PAUSE_S)

    with worker(client, "command", [client.build.apm2, *hold]) as await_line:
        await_line()
        yield turn


def c_client(client):
    build = client.build
    program = compile_c(PROGRAMS / "worker.c", build.include_dir, build, client.work.dir / "worker")
    return worker(client, "c", [program, client.genesis, client.operator, "c-worker"])


def python_client(client):
    argv = [sys.executable, PROGRAMS / "worker.py", "python-worker"]
    return worker(client, "python", argv, python_environment(client.build))


@contextlib.contextmanager
def gateway_client(client, address):
    token = client.ask("gateway", "add", "load", "--callers", client.dir / "callers")["token"]
    numbers, ttl = itertools.count(), {"ttl_ms": TTL_S * 1000}
    with Gateway(client, address, token) as gateway:

        def take(resource):
            wish = {"resource": resource, "holder": "gateway"}
            granted = gateway.call("/v1/leases/acquire", wish | ttl)
            return {"resource": resource, "lease_id": granted["lease_id"]}

        def turn():
            gateway.call("/v1/leases/renew", held | ttl)
            gateway.call("/v1/leases/release", take("load/turn"))
            value = key(str(next(numbers)))
            gateway.call("/v3/kv/put", {"key": key("count"), "value": value})
            (found,) = gateway.call("/v3/kv/range", {"key": key("count")})["kvs"]
            expect(found["value"] == value, f"it wrote {value}, and read {found}")
            time.sleep(PAUSE_S)

        held = take("load/held")
        yield turn
        gateway.call("/v1/leases/release", held)


class Load:
    """Runs each client in a thread. A client is a context that yields the function for one turn."""

    def __init__(self, client, gateway_address):
        clients = {
            "the command": command_client(client),
            "C": c_client(client),
            "Python": python_client(client),
            "the gateway": gateway_client(client, gateway_address),
        }
        self.turns = dict.fromkeys(clients, 0)
        self.failures = []
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.work, args=row) for row in clients.items()]
        for thread in self.threads:
            thread.start()

    def work(self, name, client):
        try:
            with client as turn:
                while not self.stopping.is_set():
                    turn()
                    self.turns[name] += 1
        except Exception as error:
            self.failures.append(f"{name}: {error if isinstance(error, Failure) else repr(error)}")

    def await_turns(self):
        """Until each client has begun and finished another turn."""
        goals = {name: n + 2 for name, n in self.turns.items()}

        def have_turned():
            behind = [name for name, goal in goals.items() if self.turns[name] < goal]
            expect(self.failures or not behind, f"no progress of {', '.join(behind)}")

        wait_until(have_turned)
        expect(not self.failures, "\n".join(self.failures))

    def await_ttl(self):
        """The leases outlast this only if the clients go on renewing them."""
        time.sleep(TTL_S + 1)
        self.await_turns()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(PATIENCE_S)

    def finish(self):
        self.stop()
        expect(not any(thread.is_alive() for thread in self.threads), "a client does not end")
        expect(not self.failures, "\n".join(self.failures))
