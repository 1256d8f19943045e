"""scripts/bench --observations: what removals cost, and what one tenant's load does to another.

    observations.py APM2 CLUSTER PID removal N...          CPU of writing and removing N values
    observations.py APM2 CLUSTER PID bulk N                prints the CPU of a value in microseconds
    observations.py APM2 CLUSTER PID joint RUNS            CPU in a joint and an ordinary namespace
    observations.py APM2 CLUSTER PID beside SECONDS LOAD...

PID is the process from which all servers descend. Exits 1 if a call of the quiet tenant fails, or
if none of a load's calls succeeds.
"""

import collections
import itertools
import multiprocessing
import os
import subprocess
import sys
import time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from pathlib import Path

import apm2

APM2, CLUSTER, ROOT_PID = sys.argv[1], Path(sys.argv[2]), sys.argv[3]
BATCH = 1000
LARGE = 30_000  # members of a set, additions to a counter, or values of a list
PROVEN = 5000  # members
WRITERS = 2  # threads of the greedy tenant
PATIENCE_S = 120


def command(*words):
    argv = [APM2, "--cluster", CLUSTER, "--timeout=2m", *words]
    return subprocess.run(argv, check=True, stdout=subprocess.PIPE)


def connect(tenant):
    """Each tenant has its own key, and a capability for the ids below its name."""
    key = CLUSTER.parent / f"{tenant}.pem"
    if not key.exists():
        command("key", "new", "--output", key)
        rights = "--right=observe/*", f"--prefix={tenant}/"
        command("capability", "grant", tenant, "--grantee", key, *rights)
    return apm2.connect(CLUSTER / "genesis.json", key)


def cpu_s():
    children, ticks = collections.defaultdict(list), {}
    for path in Path("/proc").glob("[0-9]*/stat"):
        try:
            fields = path.read_text().rpartition(")")[2].split()
        except OSError:
            continue
        children[fields[1]].append(path.parent.name)
        ticks[path.parent.name] = sum(map(int, fields[11:15]))

    def below(pid):
        return ticks[pid] + sum(map(below, children[pid]))

    return below(ROOT_PID) / os.sysconf("SC_CLK_TCK")


def send(seen, items, size=BATCH, **options):
    """Returns the number of items."""
    items, n = iter(items), 0
    while batch := list(itertools.islice(items, size)):
        seen.report(batch, timeout=PATIENCE_S, **options)
        n += len(batch)
    return n


def await_all_nodes(seen, tenant, anchored, copies=0):
    """A last value follows the tenant's reports in its feeds. All nodes have to show it."""
    name, mark, end_s = f"{tenant}/mark", time.time_ns(), time.monotonic() + PATIENCE_S
    seen.put(name, "Mark", mark, timeout=PATIENCE_S, copies=copies)
    anchor_due_s = 0
    while time.monotonic() < end_s:
        shown = seen.get(name, "Mark", copies=4, timeout=PATIENCE_S)
        if shown and shown.value == mark:
            if not anchored:
                return
            if shown.anchor > 0:
                await_rest()
                return
            if time.monotonic() > anchor_due_s:
                argv = [APM2, "--cluster", CLUSTER, "--timeout=300s", "observe", "anchor"]
                subprocess.run(argv, stdout=subprocess.DEVNULL, check=False)
                anchor_due_s = time.monotonic() + 5
        time.sleep(0.05)
    sys.exit(f"the nodes have not caught up with {tenant} in {PATIENCE_S} s")


def await_rest():
    """A node shows an anchor's values while it still moves their rows."""
    last_s = 0
    while (now_s := cpu_s()) > last_s + 0.1:
        last_s = now_s
        time.sleep(0.5)


def cost(seen, tenant, items, **options):
    """The servers' CPU seconds until all nodes have merged the items, and have anchored them."""
    before_s = cpu_s()
    send(seen, items, **options)
    await_all_nodes(seen, tenant, anchored=False, copies=options.get("copies", 0))
    merged_s = cpu_s() - before_s
    await_all_nodes(seen, tenant, anchored=True)
    return merged_s, cpu_s() - before_s


def puts(prefix, n, value=1):
    return ({"id": f"{prefix}{i}", "kind": "Progress", "value": value} for i in range(n))


def removals(prefix, n):
    return ({"op": "remove", "id": f"{prefix}{i}"} for i in range(n))


def members(name, n):
    return ({"id": name, "kind": "set:ids", "value": i} for i in range(n))


def additions(name, n):
    return [{"op": "add", "id": name, "kind": "counter:n"}] * n


# ---- CPU ----


def removal(*sizes):
    def row(title, figures, divisors=(1, 1)):
        cells = (f"{figure / by:10.2f}" for figure, by in zip(figures, divisors, strict=True))
        print(f"{title:40}", *cells, flush=True)

    print(f"{'CPU of all nodes':40} {'merged':>10} {'anchored':>10}")
    with connect("cleaner") as session:
        seen, first = session.observations, None
        await_all_nodes(seen, "cleaner", anchored=True)
        for n in map(int, sizes):
            prefix = f"cleaner/{n}/"
            row(f"writing {n:,} values (s)", written := cost(seen, "cleaner", puts(prefix, n)))
            row("removing them (s)", removed := cost(seen, "cleaner", removals(prefix, n)))
            if left := next(seen.list(prefix, timeout=PATIENCE_S), None):
                sys.exit(f"{left.id} was not removed")
            row("  removing / writing", removed, written)
            if first:
                row(f"  removing {n:,} / removing {int(sizes[0]):,}", removed, first)
            first = first or removed


def bulk(n):
    """Two figures: for n updates of the same 1000 ids, and for a fifth as many new ids."""
    n = int(n)
    with connect("bulk") as session:
        seen = session.observations
        await_all_nodes(seen, "bulk", anchored=True)
        steps = (puts("bulk/job/", BATCH, {"step": step}) for step in range(n // BATCH))
        updates_s = cost(seen, "bulk", itertools.chain.from_iterable(steps))[1]
        new_s = cost(seen, "bulk", puts(f"bulk/{time.time_ns()}/", n // 5))[1]
    print(updates_s / n * 1e6, new_s / (n // 5) * 1e6)


def joint(runs: str) -> None:
    """The same loads take turns in kernel, and in a namespace that T0 has taken over."""
    connect("member").close()
    key = CLUSTER.parent / "member.pem"
    approval = "--wait", "--approve-with", *sorted(CLUSTER.glob("t0/t0-?.pem"))
    command("namespace", "create", "joint", "--grantee", CLUSTER / "operator.pem", *approval)
    command("capability", "grant", "m", "--namespace=joint", "--grantee", key, "--right=observe/*")
    hand_over = "--grantee=t0", "--keep-delegations", "--yes"
    command("namespace", "replace-root", "joint", *hand_over, *approval)
    loads = {
        "updates in reports of 1,000": (list(puts("member/", BATCH)) * 50, {}),
        "the same, given to one node": (list(puts("member/", BATCH)) * 50, {"copies": 1}),
        "single updates": (list(puts("member/", BATCH)), {"size": 1}),
        "single additions": (additions("member/sum", BATCH), {"size": 1}),
    }
    print(f"{'CPU of a value, anchored (us)':40} {'joint':>10} {'ordinary':>10} {'ratio':>10}")
    for title, (items, options) in loads.items():
        us = {"joint": 0.0, "kernel": 0.0}
        for space in list(us) * int(runs):
            with apm2.connect(CLUSTER / "genesis.json", key, namespace=space) as session:
                await_all_nodes(session.observations, "member", anchored=True)
                seconds = cost(session.observations, "member", items, **options)[1]
            us[space] += seconds * 1e6 / len(items) / int(runs)
        ratio = us["joint"] / us["kernel"]
        print(f"{title:40} {us['joint']:10.1f} {us['kernel']:10.1f} {ratio:10.2f}", flush=True)


# ---- loads: each prepares the ids below `own`, and returns its nth call, which counts items ----


def load_plain(seen, own):
    return lambda n: send(seen, puts(f"{own}{n % 30}/", BATCH, n))


def load_removals(seen, own):
    for n in range(LARGE // BATCH):
        send(seen, puts(f"{own}{n}/", BATCH))
    return lambda n: send(seen, removals(f"{own}{n}/", BATCH))


def load_set_removals(seen, own):
    send(seen, members(own, LARGE))
    return lambda n: send(seen, [{"op": "remove", "id": own}] * BATCH)


def early_removals(seen, own, items):
    """Each removal is later than the one before, but earlier than all items, which survive."""
    first_ms = time.time_ns() // 10**6 - 60_000
    send(seen, items)
    return lambda n: send(seen, [{"op": "remove", "id": own}] * BATCH, before_ms=first_ms + n)


def load_early_set(seen, own):
    return early_removals(seen, own, members(own, LARGE))


def load_early_sum(seen, own):
    return early_removals(seen, own, additions(own, LARGE))


def load_additions(seen, own):
    return lambda n: send(seen, additions(own, BATCH), request_id=str(n) if n % 2 else None)


def load_totals(seen, own):
    """Each total is lower than the last, so a removal could uncover any of them."""
    total = {"id": own, "kind": "counter:n"}
    return lambda n: send(seen, (total | {"value": 10**12 - n * BATCH - i} for i in range(BATCH)))


def load_files(seen, own):
    return lambda n: send(seen, [{"id": f"{own}{n % 8}", "kind": "Log", "file": os.urandom(2**20)}])


def load_lists(seen, own):
    """A kind that matches nothing makes long scans for short pages."""
    send(seen, puts(own, LARGE))
    send(seen, members(own, LARGE))
    kinds = None, "Absent"
    return lambda n: 1 + sum(1 for _ in seen.list(own, kind=kinds[n % 2], timeout=PATIENCE_S))


def load_proofs(seen, own):
    send(seen, members(own, PROVEN))
    return lambda n: seen.prove(own, "set:ids", timeout=PATIENCE_S).count('"entry"')


# ---- neighbours ----


def be_quiet(end_s):
    """Returns its sorted latencies and its failures. It has a process of its own, so that the
    greedy tenant's Python code does not delay it."""
    waits, failures = [], []
    with connect("quiet") as session:
        seen = session.observations
        seen.put("quiet/fixed", "State", 1, copies=4)
        calls = [
            lambda: seen.put("quiet/changing", "State", time.time(), timeout=10).nodes >= 2,
            lambda: seen.get("quiet/fixed", "State", timeout=10) is not None,
        ]

        def repeat(call):
            while (began_s := time.monotonic()) < end_s:
                try:
                    if not call():
                        failures.append("too few copies, or a wrong answer")
                except apm2.Error as error:
                    failures.append(str(error))
                waits.append(time.monotonic() - began_s)
                time.sleep(0.02)

        with ThreadPoolExecutor(2 * len(calls)) as pool:
            list(pool.map(repeat, 2 * calls))
    return sorted(waits), failures


def flood(call, end_s):
    """Returns the items a second, and the names of the refusals."""
    numbers, counts, refusals, began_s = itertools.count(), [], set(), time.monotonic()

    def repeat(_):
        while time.monotonic() < end_s:
            try:
                counts.append(call(next(numbers)))
            except apm2.Error as error:
                refusals.add(error.name)

    with ThreadPoolExecutor(WRITERS) as pool:
        list(pool.map(repeat, range(WRITERS)))
    return sum(counts) / (time.monotonic() - began_s), refusals


def beside(seconds, *names):
    plain_s, is_good = None, True
    print(f"{'greedy tenant':26}quiet tenant")
    print("load           items/s    calls  failed  p50 ms  p99 ms  max ms  p99 / plain")
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as other:
        other.submit(be_quiet, 0).result()
        for name in names:
            with connect(name) as session:
                seen = session.observations
                call = globals()[f"load_{name}"](seen, f"{name}/x")
                await_all_nodes(seen, name, anchored=True)
                end_s = time.monotonic() + int(seconds)
                quiet = other.submit(be_quiet, end_s)
                time.sleep(0.3)  # for its connections
                per_s, refusals = flood(call, end_s)
                waits, failures = quiet.result()
                p50_s, p99_s = waits[len(waits) // 2], waits[len(waits) * 99 // 100]
                plain_s = p99_s if name == "plain" else plain_s
                row = f"{name:13} {per_s:8.0f} {len(waits):8} {len(failures):7}"
                row += "".join(f"{wait_s * 1e3:8.0f}" for wait_s in (p50_s, p99_s, waits[-1]))
                row += f"{p99_s / plain_s:13.2f}" if plain_s else f"{'-':>13}"
                notes = [f"the greedy tenant got {refusal}" for refusal in refusals]
                print(row, *set(failures), *notes, sep="\n    ", flush=True)
                is_good &= not failures and per_s > 0
                if name != names[-1] and "QUOTA" not in refusals:
                    await_all_nodes(seen, name, anchored=False)
    sys.exit(not is_good)


if __name__ == "__main__":
    phases = {"removal": removal, "bulk": bulk, "joint": joint, "beside": beside}
    phases[sys.argv[4]](*sys.argv[5:])
