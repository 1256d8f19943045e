"""scripts/bench --neighbours: a quiet tenant beside each of the costliest loads of a greedy one.

    neighbours.py APM2 CLUSTER SECONDS LOAD...

The quiet tenant holds a lease with a ttl of 10 s, and in turn puts, gets and lists. A third tenant,
in its own namespace, writes values of 100 KB and 1 MiB. The greedy one keeps bundles of the highest
legal cost under way, with the capabilities of tests/support/crowded_key.h and full shares. In the
load "queue" it has an ordinary key and thousands of small bundles, each priced like a whole block.

Exits 1 if a lease is lost, a call of the other tenants fails, or a validator restarts.
"""

import json
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import apm2

APM2, CLUSTER, SECONDS = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
WORK = CLUSTER.parent
PREFIX = "p" * 240
RIGHTS = ["capability/*", "lease/*", "object/*", "schema/*"]
RIGHTS += [f"zzzzzzzzzz/a{i:02}" for i in range(28)]
N_QUIET_OBJECTS = 2400
LARGE_SIZES = (100_000, 1 << 20)
LARGE_TIMEOUT_S = 10  # shorter than a load, so that a write which starves fails


class Load(NamedTuple):
    title: str
    signer: str
    events: list[str]
    bundle: int  # events
    window: int = 8  # bundles under way, in each of two processes


def command(*words, stdin="", check=True):
    argv = [APM2, "--cluster", CLUSTER, "--json", *map(str, words)]
    done = subprocess.run(argv, input=stdin, capture_output=True, text=True, timeout=300)
    if not done.stdout or (check and done.returncode != 0):
        sys.exit(f"apm2 {words[:2]}: exit {done.returncode}: {done.stderr}{done.stdout[:600]}")
    return json.loads(done.stdout)


def event(kind, **payload):
    return json.dumps({"type": kind, "payload": payload}, separators=(",", ":"))


def submit(signer, events, *options, check=True):
    key = WORK / f"{signer}.pem" if signer else CLUSTER / "operator.pem"
    words = ["event", "submit", "-", "--key", key, "--timeout=120s", *(options or ["--bundle=100"])]
    return command(*words, stdin="\n".join(events), check=check)


def new_key(name):
    command("key", "new", "--output", WORK / f"{name}.pem")
    return command("key", "public", WORK / f"{name}.pem")["public_key"]


def grant(name, subject, rights=("*/*",), source=None, **more):
    more |= {"from": source} if source else {}
    kind = "CapabilityDelegated" if source else "CapabilityGranted"
    return event(kind, capability_id=name, subject=subject, rights=rights, **more)


def puts(names, value="00"):
    return event("ObjectsChanged", changes=[{"name": name, "value": value} for name in names])


def crowd_the_key(greedy):
    links = {depth: new_key(f"link{depth}") for depth in range(2, 16)}
    for d in range(8):
        submit(None, [grant(f"d{d}", new_key(f"d{d}"), leases_max=1, actors_max=480)])
        fillers = [puts([f"d{d}"], "00" * 3900)]
        fillers += [event("LeaseIssued", resource=f"d{d}", holder="h", ttl_ms=86_400_000)]
        submit(f"d{d}", fillers + [grant(f"d{d}.{c}.2", links[2]) for c in range(32)])
    chains = [f"d{d}.{c}" for d in range(8) for c in range(32)]
    leaf = {"subject": greedy, "rights": RIGHTS, "resource_prefix": PREFIX}
    for depth in range(3, 17):
        to = {"subject": links[depth]} if depth < 16 else leaf
        grants = [grant(f"{c}.{depth}", source=f"{c}.{depth - 1}", **to) for c in chains]
        submit(f"link{depth - 1}", grants)
    others = [grant(f"direct{i}", greedy, RIGHTS, resource_prefix=PREFIX + "-") for i in range(63)]
    submit(None, [*others, grant("usable", **leaf)])


def set_up():
    """Returns the loads by their names."""
    greedy = new_key("greedy")
    crowd_the_key(greedy)
    for name in ("quiet", "plain"):
        submit(None, [grant(name, new_key(name), resource_prefix=f"{name}/")])
    approvers = [CLUSTER / f"t0/t0-{i}.pem" for i in (1, 2, 3)]
    command("namespace", "create", "large", "--wait", "--approve-with", *approvers)
    grantee = ["--grantee", new_key("large"), "--namespace=large"]
    command("capability", "grant", "large", "--right=object/*", *grantee)
    rows = range(0, N_QUIET_OBJECTS, 16)
    submit("quiet", [puts(f"quiet/{row + i}" for i in range(16)) for row in rows])
    payload = {"type": "object", "additionalProperties": {"items": {"enum": list(range(2000))}}}
    put = {"from": ["none", "s"], "to": "s", "store": True, "right": RIGHTS[-1], "payload": payload}
    definition = {"type": "t.t", "states": {"s": {}}, "steps": {"t.Put": put}}
    command("schema", "register", "-", "--prefix", PREFIX + "t", stdin=json.dumps(definition))

    def leases(prefix, n):
        return [event("LeaseIssued", resource=f"{prefix}{i}", holder="h", ttl_ms=1) for i in n]

    dense = event("t.Put", resource=PREFIX + "t", data={"a": [i * 7 % 2000 for i in range(4090)]})
    regrant = grant("g", greedy, RIGHTS, resource_prefix=PREFIX)
    sixteen = puts(f"{PREFIX}o{i}" for i in range(16))
    value = puts([PREFIX + "v"], "00" * 32768)
    empty_range = {"name": "plain/none/", "to": "plain/none0", "delete": 1, "count": 11_950}
    sweep = event("ObjectsTransacted", changes=[empty_range])
    return {
        "plain": Load("plain leases", "plain", leases("plain/", range(100_000)), 1000),
        "grants": Load("grants", "greedy", [regrant] * 20_000, 1000),
        "leases": Load("leases", "greedy", leases(PREFIX, range(50_000)), 1000),
        "puts": Load("16 puts an event", "greedy", [sixteen] * 3000, 200),
        "steps": Load("steps of 4,096 values", "greedy", [dense] * 1000, 80),
        "values": Load("values of 32 KiB", "greedy", [value] * 900, 30),
        "queue": Load("4,000 queued bundles", "plain", [sweep] * 6000, 2, window=2000),
    }


def consensus_pids():
    return [path.read_text() for path in sorted(CLUSTER.glob("n?/run/apm2-consensus.lock"))]


def be_quiet(end_s):
    """Returns its sorted latencies in seconds, its failures, and whether it lost the lease."""
    waits, failures = [], []
    with apm2.connect(CLUSTER / "genesis.json", WORK / "quiet.pem", ttl=10) as session:

        def repeat(call, seconds, pause_s):
            while (began_s := time.monotonic()) < end_s:
                try:
                    if not call():
                        failures.append("a wrong answer")
                except apm2.Error as error:
                    failures.append(str(error))
                seconds.append(time.monotonic() - began_s)
                time.sleep(pause_s)

        objects = session.objects
        jobs = [(lambda: len(objects.list("quiet/")) == N_QUIET_OBJECTS, [], 0.5)]
        jobs += [(lambda: objects.put("quiet/0", "v"), waits, 0.02)] * 2
        jobs += [(lambda: objects.get("quiet/0"), waits, 0.02)] * 2
        with session.lease("quiet/lease") as lease:
            together(*[(repeat, *job) for job in jobs])
            return sorted(waits), failures, lease.wait_lost(0)


def write_large(end_s):
    """Returns the longest wait in seconds for each of LARGE_SIZES, and the failures."""
    longest_s, failures = dict.fromkeys(LARGE_SIZES, 0), []
    with apm2.connect(CLUSTER / "genesis.json", WORK / "large.pem", namespace="large") as session:
        while time.monotonic() < end_s:
            for size in LARGE_SIZES:
                time.sleep(1)
                value, began_s = os.urandom(size), time.monotonic()
                try:
                    session.objects.put("value", value, timeout=LARGE_TIMEOUT_S)
                except apm2.Error as error:
                    failures.append(f"a put of {size} bytes: {error}")
                longest_s[size] = max(longest_s[size], time.monotonic() - began_s)
    return longest_s.values(), failures


def flood(load, end_s):
    """Returns the number of executed events."""
    options = f"--bundle={load.bundle}", f"--window={load.window}", "--expiry=9000"
    n_executed = 0
    while time.monotonic() < end_s:
        told = submit(load.signer, load.events, *options, check=False)
        n_executed += told["applied"] + told["rejected"]
    return n_executed


def together(*jobs):
    """Runs each (function, argument...) in a thread, and returns their results."""
    with ThreadPoolExecutor(len(jobs)) as pool:
        return [future.result() for future in [pool.submit(*job) for job in jobs]]


def main():
    loads, plain_s, is_good = set_up(), None, True
    print(f"{'':34}{'small calls, ms':30}slowest write, ms")
    print("greedy tenant          events/s     p50     p99  p99 / plain   100 KB    1 MiB", end="")
    print("  failed  lease", flush=True)
    for name in sys.argv[4:]:
        load, pids, began_s = loads[name], consensus_pids(), time.monotonic()
        end_s = began_s + SECONDS
        jobs = (be_quiet, end_s), (write_large, end_s), (flood, load, end_s), (flood, load, end_s)
        (waits, failures, is_lost), (longest_s, large_failures), *executed = together(*jobs)
        per_s = sum(executed) / (time.monotonic() - began_s)
        p50_s, p99_s = waits[len(waits) // 2], waits[len(waits) * 99 // 100]
        plain_s = p99_s if name == "plain" else plain_s
        failures += large_failures
        failures += ["a validator has restarted"] * (consensus_pids() != pids)
        failures += ["the load was not executed"] * (per_s == 0)
        row = f"{load.title:22} {per_s:8.0f} {p50_s * 1e3:7.0f} {p99_s * 1e3:7.0f}"
        row += f"{p99_s / plain_s:13.2f}" if plain_s else f"{'-':>13}"
        row += "".join(f"{seconds * 1e3:9.0f}" for seconds in longest_s)
        row += f" {len(failures):7}  {'lost' if is_lost else 'kept'}"
        print(row, *set(failures), sep="\n    ", flush=True)
        is_good &= not failures and not is_lost
        time.sleep(2)  # the load's leases expire
    print("elections:", (CLUSTER / "n1/log/consensus.log").read_text().count(" reason=timeout"))
    sys.exit(not is_good)


if __name__ == "__main__":
    main()
