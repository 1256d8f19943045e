"""A released cluster is upgraded under load, moves to rules 3, prunes, and keeps its history."""

import json
import threading

from clusters import RestoredCluster
from harness import TODAY, Workspace, expect, wait_until


class Load:
    """Takes leases without a pause, and remembers those that were acknowledged."""

    def __init__(self, cluster):
        self.cluster = cluster
        self.granted = []
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        batch = 0
        while not self.stopping.wait(0.02):
            batch += 1
            names = [f"load/{batch}/{i}" for i in range(10)]
            events = [
                {"type": "LeaseIssued", "payload": {"resource": n, "holder": "h", "ttl_ms": 10**7}}
                for n in names
            ]
            text = "".join(json.dumps(event) + "\n" for event in events)
            if self.cluster.run("event", "submit", "-", input=text, code=None).returncode == 0:
                self.granted += names

    def await_more(self, n=100):
        goal = len(self.granted) + n
        wait_until(lambda: expect(len(self.granted) >= goal, "the load makes no progress"))

    def stop(self):
        self.stopping.set()
        self.thread.join()


def upgrade(cluster, node):
    archive = cluster.work.dir / f"archive-{node}"
    archive.mkdir()
    cluster.stop(node)
    with open(cluster.config(node), "a") as config:
        config.write(
            "state_interval: 1000\nledger_retention: 1s\nledger_min_age: 1s\n"
            f"ledger_min_blocks: 5\nledger_archive: {archive}\n"
        )
    cluster.start(node, TODAY)
    wait_until(lambda: expect(cluster.status(node).get("active_validators") == 4, f"no {node}"))


def prune_above(cluster, node, height):
    floor = cluster.ask("ledger", "prune", "--node", node)["floor"]
    expect(floor > height, f"{node} has pruned only up to {floor}")


def check_long_life(report, fixture, release, move_to_rules_3):
    name = fixture.name
    with Workspace() as work:
        with report.step(f"{name}: is upgraded node by node under load"):
            work.set_clock(fixture.made_s + 60)
            cluster = RestoredCluster(work, TODAY, fixture)
            for node in cluster.nodes:
                cluster.start(node, release)
            cluster.wait_for_agreement(cluster.nodes)
            load = Load(cluster)
            work.callback(load.stop)
            for node in cluster.nodes:
                load.await_more()
                upgrade(cluster, node)
        with report.step(f"{name}: moves to rules 3 and prunes all blocks of the old rules"):
            move_to_rules_3(cluster)
            moved_at = cluster.status(cluster.nodes[0])["height"]
            for node in cluster.nodes:
                wait_until(lambda n=node: prune_above(cluster, n, moved_at), 180)
            load.stop()
        with report.check(f"{name}: every archive verifies from genesis"):
            cluster.wait_for_agreement(cluster.nodes)
            for node in cluster.nodes:
                archive = work.dir / f"archive-{node}"
                result = cluster.ask("ledger", "verify-chain", "--node", node, "--archive", archive)
                blocks = result["archive"]["blocks"]
                is_whole = blocks == result["archive"]["height"] >= result["floor"] > moved_at
                expect(result["ok"] and is_whole, f"{node}: {result}")
        with report.check(f"{name}: after a restart of all nodes, every granted lease is held"):
            cluster.stop_all()
            for node in cluster.nodes:
                cluster.start(node, TODAY)
            cluster.wait_for_agreement(cluster.nodes)
            held = {row["resource"] for row in cluster.ask("lease", "list")["leases"]}
            expect(held >= {"db/primary", *load.granted}, f"lost: {set(load.granted) - held}")
