"""Reports across versions: old and new nodes anchor the same bytes, and a cluster that version
0.3.0 has left stalled by removals serves again after the upgrade."""

import sys

from clusters import DevCluster
from harness import TODAY, Workspace, expect, wait_until
from interface import python_environment

CONNECT = "import sys, apm2; seen = apm2.connect(*sys.argv[1:]).observations\n"
MIXTURE = """
import random
draw = random.Random(1)
for n in range(12):
    items = []
    for _ in range(300):
        kind = draw.choice(["State", "set:s", "counter:c"])
        item = {"id": f"mixture/{draw.randrange(40)}", "kind": kind}
        if draw.random() < 0.1:
            items.append(item | {"op": "remove"})
        elif kind == "counter:c" and draw.random() < 0.5:
            items.append(item | {"op": "add"})
        else:
            items.append(item | {"value": draw.randrange(20)})
    seen.report(items, timeout=60)
"""
STALL = """
for first in range(0, 10000, 1000):
    seen.report([{"id": "seen", "kind": "set:ids", "value": first + i} for i in range(1000)])
seen.put("bystander", "State", 1, copies=4)
for _ in range(8):
    try:
        seen.report([{"op": "remove", "id": "seen"}] * 1000, timeout=3)
    except apm2.Error:
        break
"""
READ = """
assert seen.get("bystander", "State", copies=4, timeout=3).value == 1
assert seen.get("seen", "set:ids", copies=4, timeout=3) is None
"""


def run_client(cluster, build, program, **more):
    argv = [sys.executable, "-B", "-c", CONNECT + program, cluster.genesis, cluster.operator]
    return cluster.work.run(argv, cluster.env | python_environment(build), **more)


def check_stalled(report, name, release):
    with Workspace() as work:
        with report.step(f"{name}: removals stall its observations"):
            cluster = DevCluster(work, release)
            del cluster.env["APM2_PASSPHRASE_FILE"]
            cluster.run("dev", "up", "--dir", cluster.dir, "--net", cluster.net)
            run_client(cluster, release, STALL)
            expect(run_client(cluster, release, READ, code=None).returncode != 0, "it still serves")
        with report.check(f"{name}: the stalled nodes serve and anchor after the upgrade"):
            cluster.run("dev", "down", "--dir", cluster.dir)
            cluster.build = TODAY
            cluster.run("dev", "up", "--dir", cluster.dir)
            wait_until(lambda: run_client(cluster, release, READ))
            wait_until(lambda: cluster.run("observe", "anchor", "--timeout", "25s"))
            wait_until(lambda: run_client(cluster, release, READ))
