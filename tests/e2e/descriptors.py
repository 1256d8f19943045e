#!/usr/bin/env python3
"""The helpers of test_descriptors.sh.

starve FREE SECONDS PID... -- COMMAND...
    Leaves each process FREE descriptors, connects to all its listeners and runs the command.
    After SECONDS it restores the limits. It fails if a process has ended or spun.
limit FREE PID
    Prints the limit that leaves the process FREE descriptors.
crowd HOST PORT N
    Keeps N silent connections open, and replaces those that are closed, until it is ended.
"""

import contextlib
import itertools
import os
import resource
import select
import socket
import subprocess
import sys
import time
from pathlib import Path

CORE_SHARE_MAX = 0.1


def cpu_seconds(pid):
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def limit_that_leaves(pid, n_free):
    """A negative number gives a limit below most of the descriptors that are open."""
    if n_free < 0:
        return 3
    used = {int(name) for name in os.listdir(f"/proc/{pid}/fd")}
    free = (fd for fd in itertools.count() if fd not in used)
    return next(itertools.islice(free, n_free, None))


def call_listeners(pids):
    rows = subprocess.check_output(["ss", "-Hlnptx"], text=True).splitlines()
    kinds = {"tcp": socket.SOCK_STREAM, "u_str": socket.SOCK_STREAM, "u_seq": socket.SOCK_SEQPACKET}
    for row in rows:
        kind, _, _, _, address, *_ = row.split()
        if kind not in kinds or not any(f"pid={pid}," in row for pid in pids):
            continue
        host, _, port = address.rpartition(":")
        line = socket.socket(socket.AF_INET if kind == "tcp" else socket.AF_UNIX, kinds[kind])
        line.setblocking(False)
        line.connect_ex((host, int(port)) if kind == "tcp" else address)
        yield line


def starve(n_free, seconds, pids, command):
    names = {pid: Path(f"/proc/{pid}/comm").read_text().strip() for pid in pids}
    limits = {pid: resource.prlimit(pid, resource.RLIMIT_NOFILE) for pid in pids}
    try:
        for pid, (_, hard) in limits.items():
            resource.prlimit(pid, resource.RLIMIT_NOFILE, (limit_that_leaves(pid, n_free), hard))
        lines = list(call_listeners(pids))
        assert len(lines) >= len(pids), f"only {len(lines)} listeners"
        began, before = time.monotonic(), {pid: cpu_seconds(pid) for pid in pids}
        subprocess.run(command, check=True)
        time.sleep(seconds)
        for pid, name in names.items():
            assert os.path.exists(f"/proc/{pid}/fd/0"), f"{name} has ended"
            share = (cpu_seconds(pid) - before[pid]) / (time.monotonic() - began)
            assert share < CORE_SHARE_MAX, f"{name} uses {share:.0%} of a core"
    finally:
        for pid, limit in limits.items():
            with contextlib.suppress(ProcessLookupError):
                resource.prlimit(pid, resource.RLIMIT_NOFILE, limit)


def crowd(host, port, n):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    lines, closed = {}, select.poll()
    while True:
        for _ in range(n - len(lines)):
            line = socket.socket()
            line.setblocking(False)
            line.connect_ex((host, port))
            lines[line.fileno()] = line
            closed.register(line, select.POLLRDHUP)
        time.sleep(0.2)
        for fd, _ in closed.poll(0):
            closed.unregister(fd)
            lines.pop(fd).close()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["starve", n_free, seconds, *rest]:
            end = rest.index("--")
            starve(int(n_free), float(seconds), [int(pid) for pid in rest[:end]], rest[end + 1 :])
        case ["limit", n_free, pid]:
            print(limit_that_leaves(int(pid), int(n_free)))
        case ["crowd", host, port, n]:
            crowd(host, int(port), int(n))
        case _:
            sys.exit(__doc__)
