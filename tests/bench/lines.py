"""scripts/bench --lines: validators behind narrow lines. It runs inside tests/e2e/wan.

    lines.py CLUSTER NET PHASE [SECONDS]

blocks_R   n4 lacks SECONDS of its line of R Mbit/s, and comes back
state_R    n5 joins behind such a line, by a state of that size
refill_R   n4 has pruned that much, and is told to keep all blocks again
repair_R   n4 repairs that much of its ledger, which it fetches once to check and once to store
trickle    as blocks_20, but the line of one peer has 500 kbit/s
leases     all lines have 5 Mbit/s, n4 catches up, and 1 MiB is written three times, 20 s apart
leader     the leader's line has 500 kbit/s, and the load needs four times that
demand     the bytes that validators send and receive for the writes of one client

In the last three, the nodes are 50 ms apart. Exits 1 if a call fails or a lease is lost.
"""

import json
import os
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import Any

import apm2

CLUSTER, NET, PHASE = Path(sys.argv[1]), sys.argv[2], sys.argv[3]
SECONDS = int(sys.argv[4]) if len(sys.argv) > 4 else 60
SIZES = (1_200_000, 300_000, 2_000, 700_000, 40_000, 100)
MIB = 1 << 20
KEEP_LITTLE = {"ledger_retention": "1ms", "ledger_min_age": "0s", "ledger_min_blocks": 0}


def shell(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{words}: exit {done.returncode}: {done.stderr}{done.stdout[:600]}")
    return done.stdout


def command(*words: object) -> str:
    return shell("apm2", "--cluster", CLUSTER, *words)


def status(node: int) -> dict[str, Any]:
    words = ["apm2", "--cluster", str(CLUSTER), "--node", f"n{node}", "--timeout", "2s"]
    done = subprocess.run([*words, "consensus", "status", "--json"], capture_output=True)
    return dict(json.loads(done.stdout or "{}"))


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    end = time.monotonic() + 5 * SECONDS + 60
    while not holds():
        if time.monotonic() > end:
            sys.exit(f"{PHASE}: it never came that {what}")
        time.sleep(0.5)


def connect(node: int) -> apm2.Session:
    os.environ["APM2_FIRST_NODE"] = f"n{node}"
    return apm2.connect(str(CLUSTER / "genesis.json"), str(CLUSTER / "operator.pem"))


def fill(n_bytes: int, n_names: int) -> None:
    sizes, more = [], cycle(SIZES)
    while n_bytes > 0:
        sizes.append(min(next(more), n_bytes))
        n_bytes -= sizes[-1]
    with connect(1) as session, ThreadPoolExecutor(len(SIZES)) as pool:

        def put(i: int) -> None:
            session.objects.put(f"fill/{i % n_names}", os.urandom(sizes[i]), timeout=60)

        list(pool.map(put, range(len(sizes))))


def start_without_waiting(node: int) -> None:
    words = ["apm2", "--cluster", str(CLUSTER), "--timeout", "1s", "dev", "restart", f"n{node}"]
    subprocess.run(words, capture_output=True)


def sent_to(node: int) -> int:
    return int(shell("sent_to", node))


def is_level(node: int) -> Callable[[], bool]:
    tip = status(1)["height"]
    return lambda: status(node).get("executed_height", 0) >= tip


def report_transfer(
    node: int, mbit: float, n_bytes: int, start: Callable[[], object], is_done: Callable[[], bool]
) -> None:
    shell("set_line", node, f"{mbit}mbit")
    began = time.monotonic()
    start()
    wait_until(f"n{node} has everything", is_done)
    took, line_s, sent = time.monotonic() - began, n_bytes * 8 / mbit / 1e6, sent_to(node)
    print(
        f"{PHASE:<11} {n_bytes / 1e6:6.1f} MB in {took:5.1f} s: {took / line_s:.2f} x the line's "
        f"time, {sent / n_bytes:.2f} x the missing bytes"
    )


def blocks(mbit: float, slow_peer: int | None = None) -> None:
    n_bytes = int(mbit * 125_000 * SECONDS)
    command("dev", "down", "n4")
    fill(n_bytes, n_names=len(SIZES))
    if slow_peer is not None:
        shell("set_line", slow_peer, "500kbit")
    report_transfer(4, mbit, n_bytes, lambda: start_without_waiting(4), is_level(4))


def configure(node: int, **settings: object) -> None:
    folder = CLUSTER / f"n{node}" / "conf.d"
    folder.mkdir(exist_ok=True)
    lines = (f'{name}: "{value}"\n' for name, value in settings.items())
    (folder / "lines.yaml").write_text("".join(lines))
    os.kill(int((folder.parent / "run/apm2-consensus.lock").read_text()), signal.SIGHUP)


def floor_of(node: int) -> int:
    return int(status(node)["history"]["floor"])


def is_pruned_above(node: int, height: int) -> bool:
    with connect(1) as session:
        for _ in range(50):
            session.objects.put("tick", b"")
    command("--node", f"n{node}", "ledger", "prune")
    return floor_of(node) >= height


def state(mbit: float) -> None:
    n_bytes = int(mbit * 125_000 * SECONDS)
    interval = n_bytes // 1000 + 200  # the first state is due just after the last value
    for node in range(1, 5):
        configure(node, state_interval=interval)
    fill(n_bytes, n_names=n_bytes)
    height = status(1)["height"]
    for node in range(1, 5):
        configure(node, state_interval=interval, **KEEP_LITTLE)
    for node in range(1, 5):
        wait_until("the peers have pruned", partial(is_pruned_above, node, height))
        configure(node, ledger_refill="false")
    command("dev", "add-node")
    t0 = sorted((CLUSTER / "t0").glob("t0-[123].pem"))
    add = ["consensus", "add-validator", "--id", "n5", "--address", f"{NET}.5", "--key-file"]
    key = CLUSTER / "n5/keys/n5.pem"
    start = partial(command, *add, key, "--approve-with", *t0)
    report_transfer(5, mbit, n_bytes, start, is_level(5))


def refill(mbit: float) -> None:
    n_bytes = int(mbit * 125_000 * SECONDS)
    fill(n_bytes, n_names=1)
    configure(4, state_interval=200, **KEEP_LITTLE)
    for node in range(1, 4):
        configure(node, state_interval=200)
    wait_until("n4 has pruned", partial(is_pruned_above, 4, status(1)["height"]))
    report_transfer(4, mbit, n_bytes, partial(configure, 4), lambda: floor_of(4) == 0)


def repair(mbit: float) -> None:
    n_bytes = int(mbit * 125_000 * SECONDS)
    fill(n_bytes, n_names=1)
    wait_until("n4 is level", is_level(4))
    damage = "UPDATE committed SET outcomes = 'x' WHERE height = 1"
    shell("psql", "-h", CLUSTER / "n4/pgsock", "-U", "apm2", "-c", damage)
    start = partial(command, "--node", "n4", "ledger", "repair", "--yes")
    report_transfer(4, mbit, n_bytes, start, is_level(4))


def report_leases(load: Callable[[], object]) -> None:
    """Holds a lease through each of three nodes beside the load."""
    with ExitStack() as stack, ThreadPoolExecutor() as pool:
        sessions = [stack.enter_context(connect(node)) for node in (1, 2, 3)]
        held = [session.lease(f"job/{i}") for i, session in enumerate(sessions)]
        loading, least = pool.submit(load), 10.0
        while not loading.done():
            least = min(least, *(lease.seconds_left for lease in held))
            time.sleep(0.05)
        print(f"{PHASE:<11} {loading.result()}; no lease of 10 s had less than {least:.1f} s left")
        for lease in held:
            lease.release()


def timed_put(session: apm2.Session, size: int) -> float:
    began = time.monotonic()
    session.objects.put("load", os.urandom(size), timeout=60)
    return time.monotonic() - began


def leases() -> None:
    command("dev", "down", "n4")
    fill(5 * 125_000 * SECONDS, n_names=len(SIZES))
    for node in range(1, 5):
        shell("set_line", node, "5mbit", os.environ.get("BENCH_QUEUE", "400ms"))

    def load() -> str:
        start_without_waiting(4)
        times = []
        for node in (1, 2, 3):
            time.sleep(5)
            with connect(node) as session:
                times.append(timed_put(session, MIB))
            time.sleep(max(0, 15 - times[-1]))
        return f"writes of 1 MiB took {', '.join(f'{took:.1f}' for took in times)} s"

    report_leases(load)


def leader() -> None:
    command("consensus", "transfer-leadership", "--to", "n3")
    shell("set_line", 3, "500kbit")

    def load() -> str:
        times = []
        with connect(1) as session:
            for _ in range(SECONDS * 5 // 2):
                times.append(timed_put(session, 50_000))
                time.sleep(max(0, 0.2 - times[-1]))
        return (
            f"{status(1)['leader_id']} leads in place of n3; writes took "
            f"{statistics.median(times):.2f} s, at most {max(times):.1f} s"
        )

    report_leases(load)


def traffic() -> list[tuple[int, int]]:
    """Bytes in and out, of n2 and n3, on which no client runs."""
    show = ("ip", "-j", "-s", "link", "show", "eth0")
    counts = [json.loads(shell(f"at_n{node}", *show))[0]["stats64"] for node in (2, 3)]
    return [(count["rx"]["bytes"], count["tx"]["bytes"]) for count in counts]


def demand() -> None:
    if status(1)["leader_id"] != "n2":
        command("consensus", "transfer-leadership", "--to", "n2")
    for size, rate in (0, 0), (100, 1), (100, 10), (100, 100), (100_000, 2):
        with connect(2) as session, ThreadPoolExecutor(64) as pool:
            before, began, puts = traffic(), time.monotonic(), []
            for i in range(10 * rate):
                puts.append(pool.submit(timed_put, session, size))
                time.sleep(max(0, began + (i + 1) / rate - time.monotonic()))
            for put in puts:
                put.result()
            time.sleep(max(0, began + 10 - time.monotonic()))
            kbit = 125 * (time.monotonic() - began)
            n2, n3 = (
                f"{(new[0] - old[0]) / kbit:5.0f} in {(new[1] - old[1]) / kbit:5.0f} out"
                for old, new in zip(before, traffic(), strict=True)
            )
        print(f"{PHASE:<11} {rate:3}/s of {size:6} B, kbit/s: leader {n2}, follower {n3}")


TRANSFERS: dict[str, Callable[[float], None]] = {
    "blocks": blocks,
    "state": state,
    "refill": refill,
    "repair": repair,
}


def main() -> None:
    name, _, mbit = PHASE.partition("_")
    shell("apm2", "dev", "up", "--dir", CLUSTER, "--net", NET, "--parameter", "room=1GiB")
    try:
        if mbit:
            TRANSFERS[name](float(mbit))
        elif name == "trickle":
            blocks(20, slow_peer=2)
        else:
            {"leases": leases, "leader": leader, "demand": demand}[name]()
    finally:
        command("dev", "down")


main()
