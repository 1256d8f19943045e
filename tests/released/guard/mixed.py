"""Runs each release beside today's build: old and new nodes in one cluster, and the old command
and library against new nodes, on an upgraded cluster and on a new one with default settings.

The releases are built from the git history into build/released/. RELEASED_BUILDS names checkouts
that are built already, as in RELEASED_BUILDS=0.1.0=/path/a:0.1.1=/path/b.
"""

import argparse
import json
import os
import shutil
import subprocess
from pathlib import Path

import imported
from amended import work_through_amendments
from clusters import Cluster, DevCluster, RestoredCluster, psql
from fixtures import releases, version_key
from harness import ROOT, TODAY, Build, Report, Workspace, execute, expect, wait_until
from long_life import check_long_life
from new_cluster import (
    expect_defaults,
    expect_epoch,
    expect_node_refuses,
    meet_groups,
    remote,
    verify_proofs,
)
from programs import run_c, run_python
from recovered import check_recovery
from scenario_0_2 import ORDER
from stalled import MIXTURE, check_stalled, run_client
from stored import JOURNAL_LEASE, complete_proposal
from voiding import take_signatures_back

# Everything in the fixture that can expire has expired by then.
LATER_S = 400 * 24 * 3600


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
    """`node` proposes blocks, and every node executes them to the same state."""

    def lead():
        if cluster.status(node).get("leader_id") != node:
            cluster.run("consensus", "transfer-leadership", "--to", node)

    wait_until(lead)
    resource = f"mixed/{label}/{node}"
    cluster.run("lease", "issue", resource, "--holder", node, "--ttl", "1h", "--node", node)
    cluster.run("lease", "renew", resource, "--ttl", "2h")
    cluster.run("lease", "issue", resource, "--holder", "rival", "--ttl", "1h", code=1)
    cluster.run("lease", "release", resource)
    cluster.run("observe", "put", f'"{label}"', "--kind", "note", "--id", label, "--node", node)
    cluster.wait_for_agreement(cluster.nodes)

    def has_spread():
        digests = {cluster.ask("sync", "status", "--node", n)["digest"] for n in cluster.nodes}
        expect(len(digests) == 1, "the nodes have different observations")

    wait_until(has_spread)


def anchor_together(cluster):
    """Four anchors, so that each validator has the first turn to propose one."""
    run_client(cluster, TODAY, MIXTURE)
    for node in cluster.nodes:
        cluster.run("observe", "put", "1", "--kind", "once:note", "--id", node, "--node", node)
        wait_until(lambda n=node: cluster.run("observe", "anchor", "--node", n, "--timeout", "25s"))

    def have_one_anchor():
        anchors = [cluster.ask("sync", "status", "--node", n)["anchor"] for n in cluster.nodes]
        expect(len({anchor["number"] for anchor in anchors}) == 1, f"the anchors are {anchors}")

    wait_until(have_one_anchor)


def replace_node(cluster, node, build):
    """The others commit meanwhile, so the node has to catch up from them."""
    cluster.stop(node)
    cluster.run("lease", "issue", f"mixed/without/{node}", "--holder", "x", "--ttl", "1h")
    cluster.start(node, build)
    cluster.wait_for_agreement(cluster.nodes)


def expect_states(cluster, nodes, is_certified):
    """Today's `nodes` save states, and send the release no message that it does not know."""

    def has_states(node):
        saved = cluster.status(node)["saved_states"]
        is_expected = saved["saved_height"] > 0 and (saved["certified_height"] > 0) == is_certified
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
    for node in cluster.nodes:
        cluster.start(node, release)
    cluster.wait_for_agreement(cluster.nodes)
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


def move_to_rules(cluster, rules):
    def in_force(node):
        return cluster.status(node)["rules_version"] >= rules

    if in_force(cluster.nodes[0]):
        return
    assignment = f"rules_version={rules}"
    cluster.run("governance", "set-parameter", assignment)
    proposals = cluster.ask("governance", "list")["proposals"]
    (proposal,) = (row["id"] for row in proposals if assignment in json.dumps(row))
    for node in cluster.nodes[:3]:
        approve = ["governance", "approve", proposal, "--yes", "--node", node]
        wait_until(lambda approve=approve: cluster.run(*approve))
    for node in cluster.nodes:
        wait_until(lambda n=node: expect(in_force(n), f"rules of {n}"))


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


def use_old_programs(report, label, old, cluster):
    programs = old.work.dir / "programs"
    with report.check(f"{label}: the old command"):
        use_old_command(old)
    with report.check(f"{label}: the old library, from C"):
        run_c(remote(cluster, old.build), programs, programs, old.build)
    with report.check(f"{label}: the old library, from Python"):
        run_python(remote(cluster, old.build), programs, old.build)


def check_release(report, fixture):
    name = fixture.name
    with report.step(f"{name}: is built"):
        release = build_release(fixture)
        version = execute([release.apm2, "version"]).stdout
        expect(name in version.split(), f"{release.apm2} is {version}")
    with Workspace() as work:
        with report.step(f"{name}: four old nodes start"):
            work.set_clock(fixture.made_s + 60)
            cluster = RestoredCluster(work, TODAY, fixture)
            cluster.env_of_today = {"APM2_STATE_INTERVAL": "30"}
            fixture.unpack(work.dir, ["programs"])
            for node in cluster.nodes:
                cluster.start(node, release)
            cluster.wait_for_agreement(cluster.nodes)
            wait_until(lambda: cluster.run("lease", "get", JOURNAL_LEASE))
        first, second, *_, last = cluster.nodes
        with report.step(f"{name}: one new node among three old ones"):
            replace_node(cluster, first, TODAY)
            lead_and_commit(cluster, first, "one")
            lead_and_commit(cluster, last, "one")
        with report.step(f"{name}: two old and two new nodes, so that a quorum needs both"):
            replace_node(cluster, second, TODAY)
            lead_and_commit(cluster, second, "two")
            complete_proposal(cluster)
            lead_and_commit(cluster, last, "two")
        if version_key(name) >= [0, 3, 0]:
            with report.check(f"{name}: old and new nodes sign each other's anchors"):
                anchor_together(cluster)
        with report.step(f"{name}: old and new nodes agree on what has expired a year later"):
            cluster.stop_all()
            work.set_clock(fixture.made_s + LATER_S)
            for node in cluster.nodes:
                cluster.start(node, TODAY if node in (first, second) else release)
            cluster.wait_for_agreement(cluster.nodes)
            take = ["lease", "issue", "db/primary", "--holder", "later", "--ttl", "1h"]
            wait_until(lambda: cluster.run(*take))
            height = cluster.wait_for_agreement(cluster.nodes)
        with report.check(f"{name}: two new nodes start from states, which 0.1 does not certify"):
            expect_states(cluster, [first, second], fixture.is_of_0_2)
            expect(cluster.status(first)["saved_states"]["started_from"] > 0, "it replayed all")
        old = Cluster(work, release)
        with report.check(f"{name}: the old command verifies an old node's mixed ledger"):
            old.verify_chain(last, height)
        with report.step(f"{name}: the remaining nodes are upgraded"):
            for node in cluster.nodes[2:]:
                replace_node(cluster, node, TODAY)
                expect_states(cluster, [first, node], True)
        use_old_programs(report, f"{name} against new nodes", old, cluster)
        with report.check(f"{name}: the release finds a grant that only today's journals have"):
            go_back_after_a_crash(cluster, release)
        with report.step(f"{name}: the cluster moves to rules 3"):
            cluster.stop_all()
            for node in cluster.nodes:
                cluster.start(node, TODAY)
            cluster.wait_for_agreement(cluster.nodes)
            move_to_rules(cluster, 3)
        use_old_programs(report, f"{name} under rules 3", old, cluster)
        with report.check(f"{name} under rules 3: the old command meets a queue"):
            meet_a_queue(old, cluster)
        first_rules = 6 if fixture.is_of_0_5 else 5 if fixture.is_of_0_4 else 4
        for rules in range(first_rules, 7):
            with report.step(f"{name}: the cluster moves to rules {rules}"):
                move_to_rules(cluster, rules)
            use_old_programs(report, f"{name} under rules {rules}", old, cluster)
            if fixture.is_of_0_2:
                with report.check(f"{name} under rules {rules}: the old verifiers"):
                    verify_proofs(cluster, release, fixture, rules)
        with report.check(f"{name}: the ledger verifies on every node"):
            height = cluster.wait_for_agreement(cluster.nodes)
            for node in cluster.nodes:
                cluster.verify_chain(node, height)


def found_cluster(work, fixture, *options):
    """A new cluster of today's build, with the files that the release's programs need."""
    cluster = DevCluster(work, TODAY)
    del cluster.env["APM2_PASSPHRASE_FILE"]
    cluster.run("dev", "up", "--dir", cluster.dir, "--net", cluster.net, *options)
    cluster.run("key", "new", "--output", cluster.dir / "team.pem")
    (cluster.dir / "passphrase").write_text("for new keys")
    fixture.unpack(work.dir, ["programs"])
    return cluster


def register_orders(cluster):
    definition = cluster.work.dir / "order.json"
    definition.write_text(json.dumps(ORDER))
    cluster.run("schema", "register", definition, "--prefix", "orders/")


def check_new_cluster(report, fixture):
    label, nodes = f"{fixture.name} on a new cluster", ["n1", "n2", "n3", "n4"]
    ignores_start_entries = version_key(fixture.name) <= [0, 3, 0]
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    with Workspace() as work:
        with report.step(f"{label}: it starts"):
            cluster = found_cluster(work, fixture)
        with report.check(f"{label}: the newest rules and defaults are in force"):
            expect_defaults(cluster, 6)
        if fixture.is_of_0_3:
            with report.check(f"{label}: the old command reports before the first block"):
                remote(cluster, release).run("observe", "put", "1", "--kind", "note", "--id", "a")
        with report.step(f"{label}: it gets the type that the old programs use"):
            register_orders(cluster)
        if ignores_start_entries:
            with report.check(f"{label}: the old node refuses it"):
                expect_node_refuses(cluster, release)
                cluster.wait_for_agreement(nodes)
        if fixture.is_of_0_2:
            with report.check(f"{label}: the old verifiers"):
                verify_proofs(cluster, release, fixture)
        use_old_programs(report, label, Cluster(work, release), cluster)
        if fixture.is_of_0_2:
            with report.check(f"{label}: the old command checks the schemas of genesis"):
                listed = remote(cluster, release).ask("schema", "list")["schemas"]
                expect("LeaseAwaited" in [row["type"] for row in listed], f"it lists {listed}")
        if fixture.is_of_0_3:
            with report.check(f"{label}: the old programs work through amendments"):
                work_through_amendments(cluster, release)
        if fixture.name == "0.3.0":
            with report.check(f"{label}: the old command meets groups of approvers"):
                meet_groups(cluster, release)
        with report.check(f"{label}: the nodes replay and verify the ledger"):
            cluster.run("dev", "down", "--dir", cluster.dir)
            cluster.run("dev", "up", "--dir", cluster.dir)
            height = cluster.wait_for_agreement(nodes)
            expect_epoch(cluster, 2 if ignores_start_entries else 1)
            for node in nodes:
                cluster.verify_chain(node, height)
        if fixture.name == "0.4.0":  # later commands bind their proposals to the T0 keys
            with report.check(f"{label}: the old command signs what T0 takes back"):
                take_signatures_back(cluster, release)


def check_imported_cluster(report, fixture):
    label = f"{fixture.name} with room and raised revisions"
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    with Workspace() as work:
        with report.step(f"{label}: it starts"):
            cluster = found_cluster(work, fixture, "--parameter", "room=1GiB")
            register_orders(cluster)
        use_old_programs(report, f"{fixture.name} with room", Cluster(work, release), cluster)
        with report.step(f"{label}: T0 raises them"):
            old = remote(cluster, release)
            cursor = imported.take_cursor(old) if fixture.is_of_0_2 else None
            said = imported.raise_revisions(cluster)
        with report.check(f"{label}: the operator is warned"):
            expect("0.3.0" in said, f"the command says: {said}")
        # It proves a record by its token, which also fails after any release's own recovery.
        (work.dir / "programs/calls.py").unlink(missing_ok=True)
        use_old_programs(report, label, Cluster(work, release), cluster)
        if not fixture.is_of_0_2:
            return
        with report.check(f"{label}: watches continue"):
            imported.continue_watches(old, cluster, cursor)
        with report.check(f"{label}: a history's record is found and proved"):
            imported.prove_a_listed_record(old)
        with report.check(f"{label}: an import's jump rules out the wrong record"):
            imported.refuse_a_listed_number_for_good(old, cluster)
        with report.check(f"{label}: a request is approved"):
            imported.approve(old, cluster)
        with report.check(f"{label}: the old gateway"):
            imported.use_old_gateway(cluster, release)
        for age, build in ("old", release), ("new", TODAY):
            with imported.bound_gateway(cluster, build, age) as gateway:
                with report.check(f"{label}: the {age} gateway is healthy with a full quota"):
                    imported.stay_healthy_when_full(gateway)
                with report.check(f"{label}: the {age} gateway lets its bound caller in"):
                    imported.go_on_with_an_outdated_token(gateway)


def check_joint_cluster(report, fixture):
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    with Workspace() as work, report.check(f"{fixture.name}: takes leases in joint namespaces"):
        cluster = DevCluster(work, TODAY)
        del cluster.env["APM2_PASSPHRASE_FILE"]
        cluster.run("dev", "up", "--joint", "--dir", cluster.dir, "--net", cluster.net)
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


def check_old_client_after_recovery(report, fixture):
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    check_recovery(report, TODAY, fixture, release)


def check_upgrade_and_pruning(report, fixture):
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    check_long_life(report, fixture, release, lambda cluster: move_to_rules(cluster, 3))


def check_stalled_upgrade(report, fixture):
    with report.step(f"{fixture.name}: is built"):
        release = build_release(fixture)
    check_stalled(report, fixture.name, release)


def main():
    known = {fixture.name: fixture for fixture in releases()}
    parser = argparse.ArgumentParser(prog="tests/released/mixed", description=__doc__)
    parser.add_argument("names", nargs="*", metavar="VERSION", help=f"{', '.join(known)} (all)")
    names = parser.parse_args().names or list(known)
    if unknown := [name for name in names if name not in known]:
        parser.error(f"no release {unknown[0]}; there are {', '.join(known)}")
    if not TODAY.apm2.exists():
        parser.error("apm2 is not built: run scripts/build")
    report = Report()
    for name in names:
        report.part(check_release, known[name])
        report.part(check_new_cluster, known[name])
        report.part(check_joint_cluster, known[name])
        report.part(check_old_client_after_recovery, known[name])
        if not known[name].is_of_0_4:
            report.part(check_imported_cluster, known[name])
        if name == "0.3.0":
            report.part(check_stalled_upgrade, known[name])
        if not known[name].is_of_0_2:  # later fixtures are pruned already
            report.part(check_upgrade_and_pruning, known[name])
    report.finish()


if __name__ == "__main__":
    main()
