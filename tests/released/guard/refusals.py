"""The texts of a node's refusals, which released clients parse to decide what they do next."""

import json
import re

from harness import PROGRAMS, RELEASED, expect
from programs import compile_c
from scenario_0_2 import PRUNED_NODE


def event(kind, namespace="kernel", **payload):
    return json.dumps({"type": kind, "namespace": namespace, "payload": payload})


def lease(holder, namespace="kernel"):
    return event("LeaseIssued", namespace, resource="refusal", holder=holder, ttl_ms=3_600_000)


def provoke(cluster, fixture):
    """{situation: what the node says}, on a cluster that was restored from the fixture."""
    work, build = cluster.work, cluster.build
    program = compile_c(PROGRAMS / "refusal.c", build.include_dir, build, work.dir / "refusal")

    def send(*words, node="n1", key=cluster.operator):
        return work.run([program, cluster.genesis, node, key, *words]).stdout.rstrip("\n")

    soon = cluster.status("n1")["height"] + 1000
    expect(send(1, soon, lease("first")) == "ordered", "a good bundle is refused")
    cluster.wait_for_agreement(cluster.nodes)
    cluster.run("key", "new", "--output", work.dir / "stranger.pem")
    said = {
        "unknown query": send("no-such-query"),
        "used nonce": send(1, soon, lease("second")),
        "expiry passed": send(2, 1, lease("late")),
        "expiry too far": send(3, 2**40, lease("early")),
        "unknown key": send(4, soon, lease("stranger"), key=work.dir / "stranger.pem"),
        "rotated key": send(5, soon, lease("old"), key=cluster.dir / "job.pem"),
        "unknown namespace": send(6, soon, lease("lost", "nowhere")),
    }
    if fixture.is_of_0_2:
        said["pruned"] = re.sub(r"\d+", "N", send(7, 1, lease("late"), node=PRUNED_NODE))
    else:
        waiter = event("LeaseAwaited", resource="refusal", holder="h", ttl_ms=9000)
        said["second event too new"] = send(8, soon, lease("third"), waiter)
    return said


def check_refusals(cluster, fixture):
    lines = (RELEASED / "refusals.txt").read_text().splitlines()
    released = dict(line.split(" = ", 1) for line in lines if not line.startswith("#"))
    changed = [
        f"{situation} = {text}\n  was: {released.get(situation)}"
        for situation, text in provoke(cluster, fixture).items()
        if text != released.get(situation)
    ]
    expect(not changed, "\n".join(changed))
