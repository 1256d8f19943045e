"""Makes the fixture and the interface list of a release, with that release's own programs."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import time
from itertools import takewhile
from pathlib import Path

import interface
import run
from clusters import DevCluster, dump, psql
from fixtures import FIXTURES, Fixture, pack, releases, version_key
from harness import PROGRAMS, Build, Report, Workspace, execute, expect, wait_until
from manual import shown_facts
from openapi import api_facts
from promise import BREAKS, INTERFACE, Promise
from scenario import NODES, Scenario
from stored import JOURNAL_LEASE, check_release, record_answers

USERS_PROGRAMS = ("client", "calls", "reports")


def make_evidence(cluster):
    """n4's keys sign two different votes."""
    hostile = cluster.build.source / "build/tests/e2e/hostile"
    cluster.work.run([hostile, cluster.genesis, cluster.dir / "n4/keys/n4.pem", "equivocation"])
    command = ["--node", "n1", "consensus", "byzantine-evidence"]

    def find():
        rows = cluster.ask(*command, "list", "--fault-type", "equivocation")["evidence"]
        expect(rows, "n1 has no evidence")
        return rows

    rows = wait_until(find)
    cluster.run(*command, "export", rows[0]["id"], "--output", cluster.dir / "evidence.json")
    # Only on n1, which the scenario expects to be healthy.
    for row in cluster.ask(*command, "list")["evidence"]:
        cluster.run(*command, "ack", row["id"], "--reason", "n4 is being replaced")


def crash_after_a_grant(cluster):
    """Leaves an acknowledged grant in the journals, while the databases cannot take its block."""
    height = cluster.wait_for_agreement(NODES)
    for node in NODES:
        cluster.verify_chain(node, height)
    time.sleep(3)  # the nodes sign a checkpoint, and store their safety records
    nodes = [row for row in cluster.ask("service", "list")["nodes"] if row["name"] in NODES]
    services = [service for row in nodes for service in row["services"]]
    pids = [row["pid"] for row in services if row["service"].endswith("consensus")]
    expect(len(pids) == len(NODES) and all(pids), f"consensus is not running everywhere: {nodes}")
    for node in NODES:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        session = cluster.work.enter_context(
            subprocess.Popen(psql(cluster.conninfo(node)), **pipes)
        )
        # Only this table: a node whose probe cannot write its safety record stops voting.
        session.stdin.write("BEGIN; LOCK block IN SHARE MODE; SELECT 1;\n")
        session.stdin.flush()
        expect(session.stdout.readline() == "1\n", f"the database of {node} cannot be locked")
    cluster.run("lease", "issue", JOURNAL_LEASE, "--holder", "svc-a", "--ttl", "24h")
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    return pids


def collect(cluster, nodes, into):
    """Copies the cluster directory and dumps the databases, without this machine's paths."""
    transient = ("pg", "pgsock", "run", "log", "*.log", "*.sock", "*.notify", "*.lock")
    shutil.copytree(cluster.dir, into / "cluster", ignore=shutil.ignore_patterns(*transient))
    description = json.loads((into / "cluster/cluster.json").read_text())
    description.pop("postgres_user", None)
    text = json.dumps(description, indent=2).replace(str(cluster.dir), "@DIR@")
    (into / "cluster/cluster.json").write_text(text + "\n")
    for config in into.glob("cluster/*/apm2.yaml"):
        (config.parent / "run").mkdir()
        lines = config.read_text().replace(str(cluster.dir), "@DIR@").splitlines(True)
        lines = ['database: "@DATABASE@"\n' if x.startswith("database:") else x for x in lines]
        config.write_text("".join(lines))
    (into / "databases").mkdir()
    for node in nodes:
        (into / f"databases/{node}.sql").write_text(dump(cluster.conninfo(node)))


def write_fixture(name, build, cluster, nodes, contents):
    commit = execute(["git", "-C", build.source, "rev-parse", "HEAD"]).stdout.strip()
    about = {"commit": commit, "net": cluster.net, "nodes": nodes, "made_s": int(time.time())}
    (FIXTURES / name).mkdir(parents=True)
    (FIXTURES / name / "about.json").write_text(json.dumps(about, indent=2) + "\n")
    pack(contents, FIXTURES / name / "archive.bin")
    return Fixture(name)


def expect_no_paths(contents, *paths):
    for file in (path for path in contents.rglob("*") if path.is_file()):
        data = file.read_bytes()
        for path in paths:
            forms = (str(path).encode(), str(path).encode().hex().encode())
            expect(not any(form in data for form in forms), f"{file.name} holds the path {path}")


def steady_facts(build):
    """The facts of the scenario that every one of several readings shows."""
    with Workspace() as work:
        scenario = Scenario(DevCluster(work, build))
        scenario.play()
        played = scenario.facts - scenario.read_facts
        readings = []
        for _ in range(3):
            time.sleep(1)
            scenario.read()
            readings.append(scenario.read_facts)
        return played | set.intersection(*readings)


def build_facts(work, build, abi):
    interface.write_abi(build, abi)
    facts = interface.table_facts(build) | interface.header_facts(build, abi)
    facts |= interface.declared_flags(build) | interface.argument_facts(build)
    return facts | interface.python_facts(work, build) | api_facts(build)


def write_promise(facts):
    """The new release has no breaks yet."""
    INTERFACE.write_text("".join(f"{fact}\n" for fact in sorted(facts)))
    lines = BREAKS.read_text().splitlines(keepends=True)
    BREAKS.write_text("".join(takewhile(lambda line: line.startswith("#"), lines)))


def make_release(report, name, build):
    earlier = releases()
    with report.step("the changelog names each break of breaks.txt"):
        expect(version_key(name) > version_key(earlier[-1].name), "a later release exists")
        last = Promise(earlier[-1])
    with Workspace() as work:
        contents = work.dir / "contents"
        (contents / "programs").mkdir(parents=True)
        programs = [path for path in PROGRAMS.iterdir() if path.stem in USERS_PROGRAMS]
        for path in (*programs, *build.headers):
            shutil.copy(path, contents / "programs")
        with report.step("the build's interface is recorded"):
            facts = build_facts(work, build, contents / "libapm2.abi")
        with report.step("the cluster is made"), Workspace() as other:
            cluster = DevCluster(other, build, [f"127.0.{200 + len(earlier)}"])
            scenario = Scenario(cluster)
            scenario.play(lambda: make_evidence(cluster), is_for_fixture=True)
            stopped = crash_after_a_grant(cluster)
            try:
                collect(cluster, NODES, contents)
            finally:
                for pid in stopped:
                    os.kill(pid, signal.SIGKILL)
            expect_no_paths(contents, other.dir, work.dir, build.source)
            fixture = write_fixture(name, build, cluster, NODES, contents)
        with report.step("the release's answers are recorded"):
            answers = record_answers(build, fixture)
            (contents / "answers.json").write_text(json.dumps(answers, indent=1) + "\n")
            expect_no_paths(contents, work.dir.parent / "apm2-released-")
            pack(contents, fixture.archive)
        with report.step("a second cluster shows which facts are steady"):
            facts |= scenario.facts & steady_facts(build)
        facts |= {f"program {path.name}" for path in programs}
        write_promise(shown_facts(build.source, facts | (last.facts - last.broken)))
    # The release has to pass its own guard.
    with report.step(f"the changelog has a section for {name}"):
        promise = Promise(fixture)
    for part in run.INTERFACE_PARTS.values():
        report.part(part, build, promise)
    report.part(check_release, build, fixture)


def main():
    parser = argparse.ArgumentParser(prog="tests/released/make", description=__doc__)
    parser.add_argument("name", metavar="VERSION", help="as in 0.2.0")
    parser.add_argument("source", metavar="CHECKOUT", type=Path, help="built with scripts/build")
    args = parser.parse_args()
    if (FIXTURES / args.name).exists():
        parser.error(f"{FIXTURES / args.name} exists, and a released fixture is never made again")
    report = Report()
    report.part(make_release, args.name, Build(args.source.resolve()))
    report.finish()


if __name__ == "__main__":
    main()
