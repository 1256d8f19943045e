"""A release's data moves to the newest rules, is pruned, and keeps its leases and its history."""

import json

from clusters import RestoredCluster
from harness import Workspace, expect, wait_until
from interface import newest_rules
from scenario_0_2 import PRUNED_NODE
from stored import JOURNAL_LEASE


def move_to_rules(cluster, rules):
    def in_force(node):
        return cluster.status(node)["rules_version"] >= rules

    if in_force(cluster.nodes[0]):
        return
    proposal = cluster.ask("governance", "set-parameter", f"rules_version={rules}")["id"]
    for node in cluster.nodes[:3]:
        approve = ["governance", "approve", proposal, "--yes", "--node", node]
        wait_until(lambda approve=approve: cluster.run(*approve))
    for node in cluster.nodes:
        wait_until(lambda n=node: expect(in_force(n), f"rules of {n}"))


def start_pruning(cluster, node):
    archive = cluster.work.dir / f"archive-{node}"
    archive.mkdir()
    with open(cluster.config(node), "a") as config:
        config.write(
            "ledger_retention: 1s\nledger_min_age: 1s\n"
            f"ledger_min_blocks: 5\nledger_archive: {archive}\n"
        )
    return archive


def grant_leases(cluster, granted):
    """Takes ten more leases, and adds them to `granted`."""
    names = [f"load/{len(granted) + i}" for i in range(10)]
    payloads = [{"resource": name, "holder": "h", "ttl_ms": 86_400_000} for name in names]
    events = [{"type": "LeaseIssued", "payload": payload} for payload in payloads]
    cluster.run("event", "submit", "-", input=json.dumps(events))
    granted += names


def prune_above(cluster, node, height, granted):
    grant_leases(cluster, granted)
    floor = cluster.ask("ledger", "prune", "--node", node)["floor"]
    expect(floor > height, f"{node} has pruned only up to {floor}")


def check_long_life(report, build, fixture):
    name, rules, granted = fixture.name, newest_rules(build), []
    with Workspace() as work:
        with report.step(f"{name}: moves to rules {rules}, one version at a time"):
            work.set_clock(fixture.made_s + 60)
            cluster = RestoredCluster(work, build, fixture)
            cluster.env_of_today = {"APM2_STATE_INTERVAL": "200"}
            node = next(node for node in cluster.nodes if node != PRUNED_NODE)
            archive = start_pruning(cluster, node)
            cluster.start_all(build)
            for version in range(3, rules + 1):
                move_to_rules(cluster, version)
                grant_leases(cluster, granted)
            moved_at = cluster.wait_for_agreement(cluster.nodes)
        with report.step(f"{name}: {node} prunes all blocks of the release"):
            wait_until(lambda: prune_above(cluster, node, moved_at, granted))
        with report.check(f"{name}: its archive verifies from genesis"):
            result = cluster.ask("ledger", "verify-chain", "--node", node, "--archive", archive)
            blocks = result["archive"]["blocks"]
            is_whole = blocks == result["archive"]["height"] >= result["floor"] > moved_at
            expect(result["ok"] and is_whole, f"{node}: {result}")
        with report.check(f"{name}: after a restart, every lease is held and the ledgers verify"):
            cluster.stop_all()
            height = cluster.start_all(build)
            held = {row["resource"] for row in cluster.ask("lease", "list")["leases"]}
            lost = {"db/primary", JOURNAL_LEASE, *granted} - held
            expect(not lost, f"lost: {lost}")
            for each in cluster.nodes:
                cluster.verify_chain(each, height)
