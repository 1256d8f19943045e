"""Runs the last release beside today's build. Its cluster is upgraded node by node while its own
clients work, and its programs also use a cluster that today's build has founded.

The release is built from the git history into build/released/. RELEASED_BUILDS names a checkout
that is built already, as in RELEASED_BUILDS=0.5.0=/path.
"""

import argparse
import json
import os
import shutil
import subprocess
from pathlib import Path

import open_consortium
from amended import work_through_amendments
from clusters import Cluster, DevCluster, RestoredCluster, psql
from fixtures import releases
from harness import ROOT, TODAY, Build, Report, Workspace, execute, expect, wait_until
from interface import newest_rules
from load import Load
from long_life import move_to_rules
from new_cluster import expect_defaults, expect_epoch, remote, verify_proofs
from programs import run_program, run_python_code, unpack_programs
from promise import Promise
from recovered import check_recovery
from scenario_0_2 import ORDER
from stored import JOURNAL_LEASE, complete_proposal

# Everything in the fixture that can expire has expired by then.
LATER_S = 400 * 24 * 3600

# Reports of all kinds, which old and new nodes have to merge to the same bytes.
MIXTURE = """
import apm2
import random
seen = apm2.connect().observations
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


def build_release(fixture):
    entries = os.environ.get("RELEASED_BUILDS", "").split(":")
    ready = dict(entry.split("=", 1) for entry in entries if entry)
    if fixture.name in ready:
        return Build(Path(ready[fixture.name]).resolve())
    source = ROOT / "build/released" / fixture.commit
    if not source.exists():
        partial = source.with_suffix(".partial")
        shutil.rmtree(partial, ignore_errors=True)
        partial.mkdir(parents=True)
        execute(["git", "-C", ROOT, "archive", "-o", partial / "source.tar", fixture.commit])
        execute(["tar", "-xf", "source.tar"], cwd=partial)
        (partial / "source.tar").unlink()
        partial.rename(source)
    Build(source).compile()
    return Build(source)


def lead_and_commit(cluster, node, label):
    """`node` proposes blocks, and every node executes them."""

    def lead():
        if cluster.status(node).get("leader_id") != node:
            cluster.run("consensus", "transfer-leadership", "--to", node)

    wait_until(lead)
    resource = f"mixed/{label}/{node}"
    cluster.run("lease", "issue", resource, "--holder", node, "--ttl", "1h", "--node", node)
    cluster.run("lease", "renew", resource, "--ttl", "2h")
    cluster.run("lease", "issue", resource, "--holder", "rival", "--ttl", "1h", code=1)
    cluster.run("lease", "release", resource)
    as_node = "--node", node, "--trust-node"  # a node of 0.5.0 cannot count a record's copies
    cluster.run("observe", "put", f'"{label}"', "--kind", "note", "--id", label, *as_node)
    cluster.wait_for_catch_up(cluster.nodes)

    def has_spread():
        digests = {cluster.ask("sync", "status", "--node", n)["digest"] for n in cluster.nodes}
        expect(len(digests) == 1, "the nodes have different observations")

    wait_until(has_spread)


def anchor_together(cluster):
    """Four anchors, so that each validator has the first turn to propose one."""
    run_python_code(cluster, TODAY, "-c", MIXTURE)
    for node in cluster.nodes:
        as_node = "--node", node, "--trust-node"
        cluster.run("observe", "put", "1", "--kind", "once:note", "--id", node, *as_node)
        wait_until(lambda n=node: cluster.run("observe", "anchor", "--node", n))

    def have_one_anchor():
        anchors = [cluster.ask("sync", "status", "--node", n)["anchor"] for n in cluster.nodes]
        expect(len({anchor["number"] for anchor in anchors}) == 1, f"the anchors are {anchors}")

    wait_until(have_one_anchor)


def replace_node(cluster, node, build):
    """The others commit meanwhile, so the node has to catch up from them."""
    cluster.stop(node)
    cluster.run("lease", "issue", f"mixed/without/{node}", "--holder", "x", "--ttl", "1h")
    cluster.run("db", "migrate", "--node", node)
    cluster.start(node, build)
    cluster.wait_for_catch_up(cluster.nodes)


def expect_states(cluster, nodes):
    """Today's `nodes` save states, and send the release no message that it does not know."""

    def has_states(node):
        saved = cluster.status(node)["saved_states"]
        is_expected = saved["saved_height"] > 0 and saved["certified_height"] > 0
        expect(is_expected and not saved["differing"], f"{node} has {saved}")

    for node in nodes:
        wait_until(lambda node=node: has_states(node))
    for node in cluster.nodes:
        log = (cluster.work.dir / f"{node}.log").read_text()
        expect("unknown message id" not in log, f"{node} was sent an unknown message")


def go_back_after_a_crash(cluster, release):
    """Today's nodes die while only their journals have a grant, and the release takes over."""
    resource = "mixed/way-back"
    locks = []
    for node in cluster.nodes:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        lock = cluster.work.enter_context(
            subprocess.Popen(psql(cluster.postgres.conninfo(node)), **pipes)
        )
        lock.stdin.write("BEGIN; LOCK block IN SHARE MODE; SELECT 1;\n")
        lock.stdin.flush()
        expect(lock.stdout.readline() == "1\n", f"the database of {node} cannot be locked")
        locks.append(lock)
    grant = cluster.ask("lease", "issue", resource, "--holder", "x", "--ttl", "1h")
    cluster.kill_all()
    # The statements that wait for the locks would otherwise still store the block.
    others = "datname = current_database() AND pid <> pg_backend_pid()"
    quiet = "SET client_min_messages = error"  # some of them end by themselves
    end = f"{quiet}; SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE {others};"
    for lock in locks:
        lock.communicate(end)
    cluster.start_all(release)
    lease = wait_until(lambda: cluster.lease(resource))
    expect(lease["token"] == grant["token"], f"granted {grant}, but there is {lease}")


def use_old_command(old):
    """As a client on another host, which has only genesis and a key."""
    client = ["--cluster", old.genesis, "--key", old.operator]
    grant = old.ask("lease", "issue", "old/a", "--holder", "old", "--ttl", "1h", *client)
    lease = old.lease("old/a", *client)
    expect((lease["holder"], lease["token"]) == ("old", grant["token"]), f"lease get: {lease}")
    listed = [row["resource"] for row in old.ask("lease", "list", *client)["leases"]]
    expect("old/a" in listed, f"lease list: {listed}")
    old.run("lease", "renew", "old/a", "--ttl", "2h", *client)
    old.run("lease", "release", "old/a", *client)
    held = old.run("lease", "hold", "old/a", *client, "--", "sh", "-c", "echo $APM2_LEASE_TOKEN")
    expect(int(held.stdout) > grant["token"], f"lease hold got the token {held.stdout}")
    name = f"old-{grant['token']}"
    old.run("capability", "grant", name, "--grantee", old.dir / "team.pem", "--right", "lease/*")
    reader = old.work.dir / f"{name}.pem"
    old.run("key", "new", "--output", reader)
    old.run("capability", "grant", f"{name}-r", "--grantee", reader, "--right", "lease/renew")
    issue = ["--json", "lease", "issue", "old/b", "--holder", "old", "--ttl", "1h"]
    refused = old.run(*issue, "--cluster", old.genesis, "--key", reader, code=77)
    expect("NO_RIGHT" in refused.stderr, f"without the right: {refused}")
    status = old.status("n1")
    expect(status["quorum_met"] and status["validator_count"] == 4, f"consensus status: {status}")


def meet_a_queue(old, cluster):
    """The old command's recall keeps a waiter out, and it can itself wait behind a queue."""
    held = old.ask("lease", "issue", "old/queue", "--holder", "old", "--ttl", "1h")
    wish = {"resource": "old/queue", "holder": "waiter", "ttl_ms": 3600000}
    cluster.run("event", "submit", "-", input=json.dumps({"type": "LeaseAwaited", "payload": wish}))
    elsewhere = old.work.dir / "other-user"
    recall = [old.build.apm2, "lease", "release", "old/queue", "--lease-id", held["lease_id"]]
    old.work.run(recall, old.env | {"XDG_STATE_HOME": str(elsewhere)})
    holder = old.lease("old/queue")["holder"]
    expect(holder == "recalled:old", f"after a recall the holder is {holder}")
    old.work.run(recall[:4], old.env | {"XDG_STATE_HOME": str(elsewhere)})
    holder = old.lease("old/queue")["holder"]
    expect(holder == "waiter", f"after the release the holder is {holder}")
    # It gets the lease once the waiter's unclaimed grant has lapsed.
    old.run("lease", "hold", "old/queue", "--wait", "--", "true")


def use_old_programs(report, label, cluster, release, promise):
    """With the release's own libraries, which get only genesis and a key."""
    old = Cluster(cluster.work, release)
    with report.check(f"{label}: the old command"):
        use_old_command(old)
    for source in unpack_programs(cluster.work, promise.release):
        if not promise.breaks_program(source):
            with report.check(f"{label}: the old library, in {source.name}"):
                run_program(remote(cluster, release), source, release)
    with report.check(f"{label}: the old verifiers"):
        verify_proofs(cluster, release)


def start_old_cluster(work, release, fixture):
    work.set_clock(fixture.made_s + 60)
    cluster = RestoredCluster(work, TODAY, fixture)
    cluster.env_of_today = {"APM2_STATE_INTERVAL": "30"}
    cluster.start_all(release)
    wait_until(lambda: cluster.run("lease", "get", JOURNAL_LEASE))
    return cluster


def check_upgrade(report, release, promise):
    """Each step ends with a turn of each client, so a step fails if one of their calls has."""
    with Workspace() as work:
        with report.step("four old nodes serve the old command, C, Python and gateway"):
            cluster = start_old_cluster(work, release, promise.release)
            load = Load(remote(cluster, release), f"{cluster.net}.1")
            work.callback(load.stop)
            load.await_turns()
            old = Cluster(work, release)
            open_consortium.found(old)
        first, second, third, last = cluster.nodes
        with report.step("one new node works among three old ones"):
            replace_node(cluster, first, TODAY)
            lead_and_commit(cluster, first, "one")
            lead_and_commit(cluster, last, "one")
            load.await_turns()
        with report.step("two old and two new nodes work, so that a quorum needs both"):
            replace_node(cluster, second, TODAY)
            lead_and_commit(cluster, second, "two")
            complete_proposal(cluster)
            lead_and_commit(cluster, last, "two")
            load.await_turns()
        with report.check("old and new nodes sign each other's anchors and states"):
            anchor_together(cluster)
            expect_states(cluster, [first, second])
        with report.step("the remaining nodes are upgraded, the last one while it leads"):
            for node in third, last:
                lead_and_commit(cluster, node, "before")
                replace_node(cluster, node, TODAY)
                expect_states(cluster, [first, node])
                load.await_turns()
        with report.check("the command lists who reads beyond its grants, also after restarts"):
            open_consortium.read_beyond(old)
            for node in cluster.nodes:
                cluster.stop(node)
                cluster.start(node, TODAY)
                cluster.wait_for_catch_up(cluster.nodes)
            open_consortium.prepare_the_move(cluster)
        with report.step(f"the cluster moves to rules {newest_rules(TODAY)}, if it lacks them"):
            move_to_rules(cluster, newest_rules(TODAY))
            load.await_turns()
        with report.check("no call of the old clients has failed, and they keep their leases"):
            load.await_ttl()
            load.finish()
        with report.check("the old consortium's private prefixes are private, and it has no veto"):
            open_consortium.expect_closed(old, cluster)
        use_old_programs(report, "after the upgrade", cluster, release, promise)
        with report.check("after the upgrade: the old command meets a queue"):
            meet_a_queue(Cluster(work, release), cluster)
        with report.check("after the upgrade: the ledger verifies on every node"):
            height = cluster.wait_for_agreement(cluster.nodes)
            for node in cluster.nodes:
                cluster.verify_chain(node, height)


def check_way_back(report, release, promise):
    fixture = promise.release
    with Workspace() as work:
        with report.step("old and new nodes agree on what has expired a year later"):
            cluster = start_old_cluster(work, release, fixture)
            cluster.stop_all()
            work.set_clock(fixture.made_s + LATER_S)
            new_nodes, old_nodes = cluster.nodes[:2], cluster.nodes[2:]
            for node in new_nodes:
                cluster.run("db", "migrate", "--node", node)
            for node in cluster.nodes:
                cluster.start(node, TODAY if node in new_nodes else release)
            cluster.wait_for_agreement(cluster.nodes)
            take = ["lease", "issue", "db/primary", "--holder", "later", "--ttl", "1h"]
            wait_until(lambda: cluster.run(*take))
            height = cluster.wait_for_agreement(cluster.nodes)
        with report.check("the new nodes have started from the old ones' states"):
            for node in new_nodes:
                saved = cluster.status(node)["saved_states"]
                expect(saved["started_from"] > 0, f"{node} has replayed all blocks")
        with report.check("the old command verifies an old node's mixed ledger"):
            Cluster(work, release).verify_chain(old_nodes[-1], height)
        with report.check("the release finds a grant that only today's journals have"):
            for node in old_nodes:
                replace_node(cluster, node, TODAY)
            go_back_after_a_crash(cluster, release)


def found_cluster(work, *options):
    cluster = DevCluster(work, TODAY)
    del cluster.env["APM2_PASSPHRASE_FILE"]
    cluster.run("dev", "up", "--dir", cluster.dir, "--net", cluster.net, *options)
    return cluster


def prepare_for_programs(cluster):
    """Makes the files and the type that the release's programs find in its own cluster."""
    cluster.run("key", "new", "--output", cluster.dir / "team.pem")
    (cluster.dir / "passphrase").write_text("for new keys")
    definition = cluster.work.dir / "order.json"
    definition.write_text(json.dumps(ORDER))
    cluster.run("schema", "register", definition, "--prefix", "orders/")


def check_new_cluster(report, release, promise):
    label, nodes = "on a new cluster", ["n1", "n2", "n3", "n4"]
    with Workspace() as work:
        with report.step(f"{label}: the newest rules and defaults are in force"):
            cluster = found_cluster(work)
            expect_defaults(cluster, newest_rules(TODAY))
        with report.step(f"{label}: the old command reports before the first block"):
            remote(cluster, release).run("observe", "put", "1", "--kind", "note", "--id", "a")
            prepare_for_programs(cluster)
        use_old_programs(report, label, cluster, release, promise)
        with report.check(f"{label}: the old command checks the schemas of genesis"):
            listed = remote(cluster, release).ask("schema", "list")["schemas"]
            expect("LeaseAwaited" in [row["type"] for row in listed], f"it lists {listed}")
        with report.check(f"{label}: the old programs work through amendments"):
            work_through_amendments(cluster, release)
        with report.check(f"{label}: the nodes replay and verify the ledger"):
            cluster.run("dev", "down", "--dir", cluster.dir)
            cluster.run("dev", "up", "--dir", cluster.dir)
            height = cluster.wait_for_agreement(nodes)
            expect_epoch(cluster, 1)
            for node in nodes:
                cluster.verify_chain(node, height)


def check_joint_cluster(report, release, _):
    with Workspace() as work, report.check("the old command takes leases in joint namespaces"):
        cluster = found_cluster(work, "--joint")
        member, file = cluster.operator, work.dir / "consortium.json"
        approval = "--approve-with", *cluster.t0
        cluster.run("key", "new", "--output", member)
        grant = {"prefix": "locks/", "rights": "lease/*"}
        described = {"members": {"acme": str(member)}, "shared": grant}
        old = remote(cluster, release)
        for space in ("kernel", "later"):
            if space != "kernel":
                create = "namespace", "create", space, "--grantee", "t0"
                cluster.run(*create, "--key", member, *approval)
            file.write_text(json.dumps({"namespace": space, **described}))
            cluster.run("namespace", "plan", file, *approval)
            there = "locks/a", "--namespace", space
            old.run("lease", "issue", *there, "--holder", "old", "--ttl", "1h")
            old.run("lease", "renew", *there, "--ttl", "2h")
            expect(old.lease(*there)["holder"] == "old", "another holder has the lease")
            old.run("lease", "release", *there)
            old.run("lease", "hold", *there, "--", "true")
            rows = old.ask("capability", "list", "--namespace", space)["capabilities"]
            expect(len(rows) == 2, f"the capabilities are {rows}")


def check_old_client_after_recovery(report, release, promise):
    check_recovery(report, TODAY, promise.release, release)


PARTS = {
    "upgrade": check_upgrade,
    "way-back": check_way_back,
    "new": check_new_cluster,
    "joint": check_joint_cluster,
    "recovery": check_old_client_after_recovery,
}


def check_parts(report, parts):
    fixture = releases()[-1]
    with report.step("the changelog names each break of breaks.txt"):
        promise = Promise(fixture)
    with report.step(f"{fixture.name} is built"):
        release = build_release(fixture)
        version = execute([release.apm2, "version"]).stdout
        expect(fixture.name in version.split(), f"{release.apm2} is {version}")
    for part in parts:
        report.part(PARTS[part], release, promise)


def main():
    parser = argparse.ArgumentParser(prog="tests/released/mixed", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (all)")
    parts = parser.parse_args().parts or list(PARTS)
    if unknown := [part for part in parts if part not in PARTS]:
        parser.error(f"no part {unknown[0]}; there are {', '.join(PARTS)}")
    if not TODAY.apm2.exists():
        parser.error("apm2 is not built: run scripts/build")
    report = Report()
    report.part(check_parts, parts)
    report.finish()


if __name__ == "__main__":
    main()
