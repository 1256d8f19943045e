"""scripts/bench --neighbours: a quiet tenant beside each of the costliest loads of a greedy one.

    neighbours.py APM2 CLUSTER SECONDS

The quiet tenant holds a lease with a ttl of 10 s, and in turn puts, gets and lists. The greedy one
keeps bundles of the highest legal cost under way. Its key has the capabilities of
tests/support/crowded_key.h, with full shares. Exits 1 if a lease is lost, a call of the quiet
tenant fails, or a validator restarts.
"""

import json
import subprocess
import sys
import threading
import time
from pathlib import Path

import apm2

APM2, CLUSTER, SECONDS = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3])
WORK = CLUSTER.parent
PREFIX = "p" * 240
RIGHTS = ["capability/*", "lease/*", "object/*", "schema/*"]
RIGHTS += [f"zzzzzzzzzz/a{i:02}" for i in range(28)]
N_QUIET_OBJECTS = 2400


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
    """Returns {title: (signer, events, how many make a bundle)}. The first is the plain load."""
    greedy = new_key("greedy")
    crowd_the_key(greedy)
    for name in ("quiet", "plain"):
        submit(None, [grant(name, new_key(name), resource_prefix=f"{name}/")])
    rows = range(0, N_QUIET_OBJECTS, 16)
    submit("quiet", [puts(f"quiet/{row + i}" for i in range(16)) for row in rows])
    payload = {"type": "object", "additionalProperties": {"items": {"enum": list(range(2000))}}}
    put = {"from": ["none", "s"], "to": "s", "store": True, "right": RIGHTS[-1], "payload": payload}
    definition = {"type": "t.t", "states": {"s": {}}, "steps": {"t.Put": put}}
    command("schema", "register", "-", "--prefix", PREFIX + "t", stdin=json.dumps(definition))

    def leases(prefix, n):
        return [event("LeaseIssued", resource=f"{prefix}{i}", holder="h", ttl_ms=1) for i in n]

    dense = event("t.Put", resource=PREFIX + "t", data={"a": [i * 7 % 2000 for i in range(4090)]})
    return {
        "plain leases": ("plain", leases("plain/", range(100_000)), 1000),
        "grants": ("greedy", [grant("g", greedy, RIGHTS, resource_prefix=PREFIX)] * 20_000, 1000),
        "leases": ("greedy", leases(PREFIX, range(50_000)), 1000),
        "16 puts an event": ("greedy", [puts(f"{PREFIX}o{i}" for i in range(16))] * 3000, 200),
        "steps of 4,096 values": ("greedy", [dense] * 1000, 80),
        "values of 32 KiB": ("greedy", [puts([PREFIX + "v"], "00" * 32768)] * 900, 30),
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
            run_threads([threading.Thread(target=repeat, args=job) for job in jobs])
            return sorted(waits), failures, lease.wait_lost(0)


def run_threads(threads):
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def measure(signer, events, n):
    """Returns the greedy tenant's executed events a second, and what be_quiet does."""
    began_s, counts, quiet = time.monotonic(), [], []

    def flood():
        while time.monotonic() < began_s + SECONDS:
            told = submit(signer, events, f"--bundle={n}", "--window=8", check=False)
            counts.append(told["applied"] + told["rejected"])

    jobs = [flood, flood, lambda: quiet.extend(be_quiet(began_s + SECONDS))]
    run_threads([threading.Thread(target=job) for job in jobs])
    return sum(counts) / (time.monotonic() - began_s), *quiet


def main():
    loads, plain_s, is_good = set_up(), None, True
    print("greedy tenant          events/s   quiet p50 ms   p99 ms  p99 / plain  failed  lease")
    for title, load in loads.items():
        pids = consensus_pids()
        per_s, waits, failures, is_lost = measure(*load)
        p50_s, p99_s = waits[len(waits) // 2], waits[len(waits) * 99 // 100]
        plain_s = plain_s or p99_s
        failures += ["a validator has restarted"] * (consensus_pids() != pids)
        failures += ["the load was not executed"] * (per_s == 0)
        row = f"{title:22} {per_s:8.0f} {p50_s * 1e3:14.0f} {p99_s * 1e3:8.0f}"
        row += f" {p99_s / plain_s:12.2f} {len(failures):7}  {'lost' if is_lost else 'kept'}"
        print(row, *set(failures), sep="\n    ", flush=True)
        is_good &= not failures and not is_lost
        time.sleep(2)  # the load's leases expire
    print("elections:", (CLUSTER / "n1/log/consensus.log").read_text().count(" reason=timeout"))
    sys.exit(not is_good)


if __name__ == "__main__":
    main()
