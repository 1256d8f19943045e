#!/usr/bin/env python3
"""Writes to a cluster and reads from it in all ways, then checks each answer against the writes.

    read_history.py SECONDS [--trust-node]

Every session begins at the first node, which may lie. One writer makes one change after the other,
so the cluster passes through a known sequence of states. An answer is right if it shows one of the
states that may have been in force between its question and its arrival; a list has to show one and
the same state in all its rows. Prints a summary as JSON.
"""

import asyncio
import bisect
import collections
import json
import logging
import multiprocessing
import os
import random
import subprocess
import sys
import time

import apm2
import watch_history
from apm2._library import library

SECONDS = float(sys.argv[1])
IS_TRUSTING = "--trust-node" in sys.argv
RUN = f"{os.getpid()}"
HOT = [f"{RUN}/hot/{i}" for i in range(8)]
CAPABILITIES = [f"{RUN}-{i}" for i in range(3)]
STILL_BETWEEN = 300  # leases between two hot ones, so that these lie on different pages
STILL = {f"{RUN}/still/{i}" for i in range(STILL_BETWEEN * len(HOT))}
TTL_MS = 3_600_000
BLOCK_TIME_SLACK_MS = 60_000
BEGAN_MS = time.time() * 1000
READS_IN_SESSION = 40  # a new session has not yet learned whom to avoid
COMMAND = [os.environ["APM2_BIN"], "--cluster", os.environ["APM2_CLUSTER"] + "/genesis.json"]
# The last watch needs further changes.
watched = multiprocessing.get_context("fork").Event()


class Wrong(Exception):
    pass


def require(is_true, what):
    if not is_true:
        raise Wrong(str(what)[:300])


# ---- writing ----


def submit(leases, *options):
    """`leases` are (resource, holder, ttl_ms)."""
    lines = [
        json.dumps({"type": "LeaseIssued", "payload": {"resource": r, "holder": h, "ttl_ms": t}})
        for r, h, t in leases
    ]
    subprocess.run(
        [*COMMAND, "event", "submit", "-", *options],
        input="\n".join(lines).encode(),
        stdout=subprocess.DEVNULL,
        check=True,
    )


def prepare():
    leases, still = [], iter(STILL)
    for resource in HOT:
        leases.append((resource, "first", TTL_MS))
        leases += [(next(still), "still", TTL_MS) for _ in range(STILL_BETWEEN)]
    submit(leases, "--bundle", "500")
    return dict.fromkeys(HOT, "first") | dict.fromkeys(CAPABILITIES)


def change_lease(session, state, number):
    resource = random.choice(HOT)
    if state[resource] is None:
        holder = f"holder-{number}"
        session.apply("LeaseIssued", resource=resource, holder=holder, ttl_ms=TTL_MS)
        return {resource: holder}
    lease_id = session.ask("leases", resource=resource)["leases"][0]["id"]
    if random.random() < 0.5:
        session.apply("LeaseRenewed", resource=resource, lease_id=lease_id, ttl_ms=TTL_MS)
        return {}
    session.apply("LeaseReleased", resource=resource, lease_id=lease_id)
    return {resource: None}


def change_capability(session, state, number):
    name = random.choice(CAPABILITIES)
    if state[name] is not None and state[name][0] == "live":
        session.apply("CapabilityRevoked", capability_id=name)
        return {name: ("revoked", state[name][1])}
    subject = f"{number + 1:064x}"
    session.apply("CapabilityGranted", capability_id=name, subject=subject, rights=["lease/issue"])
    return {name: ("live", subject)}


def write(state, end):
    """Returns (began, ended, the state afterwards) for each change."""
    changes = []
    while time.monotonic() < end or not watched.is_set():
        with apm2.connect(confirmed=True) as session:
            for _ in range(READS_IN_SESSION):
                change = change_lease if random.random() < 0.85 else change_capability
                began = time.monotonic()
                state = state | change(session, state, len(changes))
                changes.append((began, time.monotonic(), state))
    return changes


def churn(end):
    """About a thousand grants and expiries a second."""
    number = 0
    while time.monotonic() < end:
        began = time.monotonic()
        submit([(f"{RUN}/brief/{number + i}", "brief", 1) for i in range(500)], "--bundle", "20")
        number += 500
        time.sleep(max(0, began + 1 - time.monotonic()))


# ---- ways to ask: each yields a function of (verb, **args) ----


def by_session():
    with apm2.connect(trust_node=IS_TRUSTING) as session:
        library.apm2_session_prefer(session._handle, 0)
        yield session.ask


def by_asyncio():
    loop = asyncio.new_event_loop()
    session = apm2.aio.connect(confirmed=not IS_TRUSTING, trust_node=IS_TRUSTING)
    yield lambda verb, **args: loop.run_until_complete(session.ask(verb, **args))
    loop.run_until_complete(session.close())
    loop.close()


def command_words(verb, args):
    if verb == "leases":
        return ["lease", "get", args["resource"]] if args else ["lease", "list"]
    if verb == "event_get":
        return ["event", "get", "--seq", str(args["seq"])]
    return {
        "capabilities": ["capability", "list"],
        "actors": ["key", "list"],
        "namespaces": ["namespace", "list"],
        "parameters": ["governance", "parameters"],
    }[verb]


def by_command():
    def ask(verb, **args):
        options = ["--json", "--timeout", "30s", *(["--trust-node"] if IS_TRUSTING else [])]
        done = subprocess.run(
            [*COMMAND, *command_words(verb, args), *options], capture_output=True, check=False
        )
        if done.returncode == 0:
            return json.loads(done.stdout)
        if b"is not leased" in done.stderr and b"not confirmed" not in done.stderr:
            return {"leases": [], "confirmed": True}
        is_absent = b'"NOT_FOUND"' in done.stderr
        raise apm2.Error("NOT_FOUND" if is_absent else "FAILED", done.stderr.decode())

    yield ask


# ---- reads: each returns the part of the state that it has seen ----


def check_details(lease):
    earliest, latest = BEGAN_MS - BLOCK_TIME_SLACK_MS, time.time() * 1000 + BLOCK_TIME_SLACK_MS
    require(earliest < lease["expires_ms"] - TTL_MS < latest, lease)
    require(earliest < lease["free_ms"] - TTL_MS < latest, lease)
    require(lease["state"] == "held" and abs(lease["ttl_ms"] - TTL_MS) < BLOCK_TIME_SLACK_MS, lease)


def read_lease(ask):
    resource = random.choice(HOT)
    answer = ask("leases", resource=resource)
    require("next" not in answer, answer)
    for lease in answer["leases"]:
        check_details(lease)
    return {resource: answer["leases"][0]["holder"] if answer["leases"] else None}


def read_leases(ask):
    answer = ask("leases")
    holders = {lease["resource"]: lease["holder"] for lease in answer["leases"]}
    require(len(holders) == len(answer["leases"]), "a lease is listed twice")
    require(all(holders.get(name) == "still" for name in STILL), "a lease is missing or changed")
    for lease in answer["leases"]:
        require(lease["seq"] < answer.get("next_seq", 2**63), lease)
        if lease["resource"] in STILL or lease["resource"] in HOT:
            check_details(lease)
        elif lease["resource"].startswith(RUN):
            require(lease["holder"] == "brief", lease)
    return {resource: holders.get(resource) for resource in HOT}


def read_capability(ask):
    name = random.choice(CAPABILITIES)
    rows = {row["id"]: row for row in ask("capabilities", id=name)["capabilities"]}
    require(all(row["leases"] < 1_000_000 for row in rows.values()), rows)
    return {name: (rows[name]["state"], rows[name]["subject"]) if name in rows else None}


def read_capabilities(ask):
    answer = ask("capabilities")
    rows = {row["id"]: (row["state"], row["subject"]) for row in answer["capabilities"]}
    require("root/kernel" in rows, rows)
    return {name: rows.get(name) for name in CAPABILITIES}


def read_keys(ask):
    rows = ask("actors")["actors"]
    require([row["state"] for row in rows if row["tier"] == "T2"] == ["in use"], rows)
    return {}


def read_record(ask):
    (lease,) = ask("leases", resource=random.choice(sorted(STILL)))["leases"] or [None]
    require(lease is not None, "a lease is hidden")
    record = ask("event_get", namespace="kernel", seq=lease["seq"])
    require(record["seq"] == lease["seq"] and record["outcome"] == "APPLIED", record)
    require(record["event"]["payload"]["holder"] == "still", record)
    try:
        raise Wrong(ask("event_get", namespace="kernel", seq=10**12))
    except apm2.Error as error:
        if error.name != "NOT_FOUND":
            raise
    return {}


def read_settings(ask):
    rows = ask("namespaces")["namespaces"]
    require([(row["name"], row["clock"]) for row in rows] == [("kernel", "hlc")], rows)
    require(ask("parameters")["parameters"]["rules_version"] == RULES, "other rules")
    return {}


WAYS = [by_session, by_asyncio, by_command]
READS = [read_lease] * 6 + [read_capability, read_capabilities, read_keys, read_record]
READS += [read_leases, read_settings]


def read(way, end):
    """Returns (name, began, ended, what was seen or what is wrong) for each read, and the liars."""
    log, named = [], set()

    def checked(ask):
        def ask_and_check(verb, **args):
            answer = ask(verb, **args)
            require(IS_TRUSTING or answer["confirmed"], f"not confirmed: {answer}")
            named.update(answer.get("contradicted_by", ()))
            return answer

        return ask_and_check

    while time.monotonic() < end:
        for ask in way():
            for kind in random.choices(READS, k=READS_IN_SESSION):
                began = time.monotonic()
                if began > end:
                    break
                try:
                    seen = kind(checked(ask))
                except (Wrong, KeyError, ValueError) as wrong:
                    seen = repr(wrong)
                except apm2.Error as error:
                    if IS_TRUSTING:
                        continue
                    seen = repr(error)
                log.append((kind.__name__, began, time.monotonic(), seen))
                time.sleep(0.005)
    return log, named


# ---- checking ----


def find_wrong(first_state, changes, log):
    states = [first_state] + [state for _, _, state in changes]
    begins = [began for began, _, _ in changes]
    ends = [ended for _, ended, _ in changes]
    for name, began, ended, seen in log:
        possible = states[bisect.bisect(ends, began) : bisect.bisect(begins, ended) + 1]
        if isinstance(seen, str) or not any(seen.items() <= state.items() for state in possible):
            yield f"{name}: {seen}"


def main():
    logging.getLogger("apm2").setLevel(logging.ERROR)
    first_state = prepare()
    end = time.monotonic() + SECONDS
    with multiprocessing.get_context("fork").Pool(len(WAYS) + 3) as pool:
        writing = pool.apply_async(write, (first_state, end))
        churning = pool.apply_async(churn, (end,))
        watching = pool.apply_async(watch_history.watch, (f"{RUN}/hot/", COMMAND, end, IS_TRUSTING))
        results = pool.starmap(read, [(way, end) for way in WAYS], chunksize=1)
        watches = watching.get()
        watched.set()
        changes = writing.get()
        churning.get()
    # While the state changes, a change can explain a false answer, so the liar may not be named.
    results.append(read(by_session, time.monotonic() + 1))
    log = [entry for entries, _ in results for entry in entries]
    wrong = list(find_wrong(first_state, changes, log))
    wrong_watches = list(watch_history.find_wrong(HOT, first_state, changes, watches))
    counts = collections.Counter(name for name, *_ in log)
    summary = {
        "wrong": len(wrong),
        "watches": len(watches),
        "wrong_watches": len(wrong_watches),
        "examples": wrong[:3] + wrong_watches[:3],
        "writes": len(changes),
        "reads": {kind.__name__: counts[kind.__name__] for kind in READS},
        "slowest_s": round(max(ended - began for _, began, ended, _ in log), 2),
        "named": sorted(set().union(*(named for _, named in results))),
    }
    print(json.dumps(summary))


def rules_of_genesis():
    path = os.environ["APM2_CLUSTER"] + "/genesis.json"
    shown = subprocess.check_output([*COMMAND, "consensus", "genesis", "verify", path, "--json"])
    return json.loads(shown)["parameters"]["rules_version"]


RULES = rules_of_genesis()
main()
