"""Opens what a release stored, and compares today's answers with those of the release."""

import copy
import json
import re
import shutil

import stored_0_2
import stored_0_3
import stored_0_4
import stored_0_5
from clusters import RestoredCluster
from harness import Failure, Workspace, expect, wait_until
from refusals import check_refusals
from scenario_0_2 import PRUNED_NODE
from scenario_0_5 import AGED

# Its grant was acknowledged, and is in the journals but in no database.
JOURNAL_LEASE = "db/only-in-the-journal"
ASK_VALIDATORS = "consensus validators --node n1"

# Fields that describe the running program or are text for people, and not what was stored.
NOT_STORED = {
    *("seconds", "read_from", "end_checked", "details", "age_ms", "next", "next_block_ms"),
    *("last_seen_ms", "missed_votes", "has_voted", "role", "newcomer", "ports", "warning"),
}


def differences(old, new, path=""):
    """What `new` lacks of `old`. It may have more fields and items, and items in another order."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key, value in old.items():
            if key in NOT_STORED:
                continue
            if key == "sentence" and new.get("complete") is False:  # it may say "valid as a part"
                yield from differences(value.partition(":")[2], new[key].partition(":")[2], path)
            elif key in new:
                yield from differences(value, new[key], f"{path}.{key}")
            else:
                yield f"{path}.{key} is missing"
    elif isinstance(old, list) and isinstance(new, list):
        for i, item in enumerate(old):
            if i < len(new) and not any(differences(item, new[i])):
                continue  # the usual case, which spares long lists the search
            candidates = [list(differences(item, other, f"{path}[{i}]")) for other in new]
            yield from min(candidates, key=len, default=[f"{path}[{i}] is missing"])
    elif old != new or isinstance(old, bool) != isinstance(new, bool):
        yield f"{path} was {json.dumps(old)[:200]}, and is {json.dumps(new)[:200]}"


def without_heights(answer):
    """A start may commit further empty blocks. Only the height of a record is fixed."""
    if "seq" not in answer:
        for part in (answer, *answer.get("validators", [])):
            part.pop("height", None)
    return answer


class Opening:
    """Opens a fixture in stages. Each stage returns {question: answer}."""

    def __init__(self, work, build, fixture):
        # Leases, capabilities and proposals expire, so the fixture is always a minute old.
        self.opened_s = fixture.made_s + 60
        work.set_clock(self.opened_s, build)
        self.cluster = RestoredCluster(work, build, fixture)
        self.is_of_0_2 = fixture.is_of_0_2
        self.is_of_0_3 = fixture.is_of_0_3
        self.is_of_0_4 = fixture.is_of_0_4
        self.is_of_0_5 = fixture.is_of_0_5
        # The release's answers are those of a node that stays pruned.
        settings = work.env if fixture.is_of_0_3 else self.cluster.env_of_today
        settings["APM2_LEDGER_REFILL"] = "false"

    def ask(self, line):
        """A path in the line is relative to the workspace."""
        return self.cluster.ask(*line.split())

    def answers(self, lines):
        return {line: self.ask(line) for line in lines}

    def files(self):
        evidence = "consensus byzantine-evidence verify cluster/evidence.json"
        return self.answers(
            [
                "consensus genesis verify cluster/genesis.json",
                f"{evidence} --genesis cluster/genesis.json",
                "ledger verify-chain cluster/backup.db",
                *(stored_0_2.FILE_QUESTIONS if self.is_of_0_2 else []),
                *(stored_0_3.FILE_QUESTIONS if self.is_of_0_3 else []),
                *(stored_0_4.FILE_QUESTIONS if self.is_of_0_4 else []),
                *(stored_0_5.FILE_QUESTIONS if self.is_of_0_5 else []),
            ]
        )

    def databases(self):
        for node in self.cluster.nodes:
            self.cluster.run("db", "migrate", "--node", node)
        lines = [f"ledger verify-chain --node {node}" for node in self.cluster.nodes]
        return self.answers(lines + (stored_0_2.DATABASE_QUESTIONS if self.is_of_0_2 else []))

    def backup(self):
        """An empty database takes the backup in."""
        work = self.cluster.work
        (work.dir / "empty").mkdir(0o700)
        shutil.copy(self.cluster.dir / "backup.db", work.dir / "empty/ledger.db")
        database = self.cluster.postgres.create("empty")
        settings = {"APM2_DATABASE": database, "APM2_DATA_DIR": str(work.dir / "empty")}
        work.run(
            [self.cluster.build.apm2, "db", "migrate", "-c", self.cluster.config("n1")], settings
        )
        answer = self.cluster.ask("ledger", "verify-chain", "--node", "n1", "--from-db", database)
        expect(answer["blocks"] > 0, "the backup was not taken in")
        answer.pop("read_from")  # a path
        return {"the restored backup": answer}

    def replay(self, height):
        """One node alone commits nothing, so its state is that of the stored blocks."""
        # Without their files, n1 executes every block, and the pruned node starts from its base.
        for node in ("n1", stored_0_2.PRUNED_NODE) if self.is_of_0_2 else ():
            shutil.rmtree(self.cluster.dir / node / "data/states")
        self.cluster.work.set_clock(self.opened_s, self.cluster.build)
        self.cluster.start("n1", self.cluster.build)

        def replayed():
            status = self.cluster.status("n1")
            is_done = status.get("executed_height", 0) >= height
            expect(is_done or self.refusals(), f"n1: {status}")
            return status

        status = wait_until(replayed)
        expect(not self.refusals(), "\n".join(self.refusals()))
        fields = ("chain_id", "epoch", "rules_version", "height", "state_root")
        return {"the replayed state": {field: status[field] for field in fields}}

    def refusals(self):
        """The errors in n1's log, once its consensus has exited."""
        errors = self.cluster.errors("n1")
        log = (self.cluster.work.dir / "n1.log").read_text(errors="replace")
        exits = re.findall(r".* event=(?:crash|keeps_failing) .*consensus.*", log)
        return errors[:3] + exits[:1] if exits else []

    def start_the_others(self, but=None):
        nodes = [node for node in self.cluster.nodes if node != but]
        for node in nodes[1:]:
            self.cluster.start(node, self.cluster.build)
        self.cluster.wait_for_agreement(nodes)
        wait_until(lambda: self.cluster.run("lease", "get", JOURNAL_LEASE))

    def questions(self):
        """Everything that the cluster holds. The fixture keeps these questions with the answers."""
        lines = [
            "consensus validators",
            "consensus byzantine-evidence list",
            "governance list",
            "governance parameters",
            "governance show cluster/proposal.json",
            "namespace list",
            "key list",
            "schema list",
            *stored_0_2.CLUSTER_QUESTIONS,
            *stored_0_3.CLUSTER_QUESTIONS,
            *stored_0_4.CLUSTER_QUESTIONS,
            *stored_0_5.CLUSTER_QUESTIONS,
        ]
        for space in self.ask("namespace list --node n1")["namespaces"]:
            where = f"--namespace {space['name']}"
            reads = ("lease list", "capability list", "observe list", "observe state")
            lines += [f"{read} {where}" for read in reads]
            seqs = range(space["records"])
            if space["name"] == AGED:  # hundreds of its records are alike
                seqs = [*seqs[:10], *seqs[-10:]]
            lines += [f"event get {where} --seq {seq}" for seq in seqs]
        evidence = self.ask("consensus byzantine-evidence list --node n1")["evidence"]
        lines += [f"consensus byzantine-evidence show {row['id']}" for row in evidence]
        return [f"{line} --node n1" for line in lines]


def as_told_today(question, answer):
    """A release's answer, after the changes that the changelog announces."""
    answer = copy.deepcopy(answer)
    if question.startswith("gateway list "):  # it is asked before the cluster runs
        for caller in answer["callers"]:
            if caller.get("state") == "active":
                caller["state"] = "unconfirmed"
    if question.startswith("namespace export "):  # an export leaves out defaults
        if answer.get("reads") == "prefix":
            del answer["reads"]
        for policy in answer.get("policies", {}).values():
            if policy.get("veto") is False:
                del policy["veto"]
        for reader in answer.get("readers", []):
            if reader.get("prefix") == "":
                del reader["prefix"]
                reader["all"] = True
    return answer


def compare(released, answers):
    found = [
        f"{question}: {difference}"
        for question, answer in released.items()
        for difference in differences(as_told_today(question, answer), answers[question])
    ]
    expect(not found, "\n".join(found[:20]))


def commit_with_stored_keys(cluster):
    lease = ["--holder", "today", "--ttl", "1h"]
    old = cluster.lease("db/primary")
    refusal = cluster.run("lease", "issue", "db/primary", *lease, code=1).stderr
    expect("LEASE_CONFLICT" in refusal, f"a held lease: {refusal}")
    cluster.run("lease", "release", "db/primary", "--lease-id", old["id"], "--now")
    new = cluster.ask("lease", "issue", "db/primary", *lease)
    expect(new["token"] > old["token"], f"the token fell from {old['token']} to {new['token']}")
    cluster.run("lease", "issue", "team/today", *lease, "--key", cluster.dir / "team.pem")
    job = ["lease", "issue", "team/job/today", *lease, "--key"]
    refused = cluster.run(*job, cluster.dir / "job.pem", code=None)
    expect(refused.returncode != 0, "a key that was rotated away is accepted")
    cluster.run(*job, cluster.dir / "job-rotated.pem")
    cluster.run("lease", "issue", "invoice/today", *lease, "--namespace", "payments")
    cluster.run("observe", "put", "1", "--kind", "note", "--id", "today", "--node", "n2")
    revoke = ["consensus", "invite", "--id", "n6", "--revoke", "--node", "n1"]
    cluster.run(*revoke)  # the release's invitation
    expect(cluster.run(*revoke, code=None).returncode != 0, "an invitation is revoked twice")


def prove_old_records(cluster):
    file, genesis = cluster.dir / "proof.json", cluster.dir / "genesis.json"
    for space in cluster.ask("namespace", "list")["namespaces"]:
        for seq in {0, space["records"] // 2, space["records"] - 1} if space["records"] else ():
            where = ["--namespace", space["name"], "--seq", str(seq)]
            cluster.run("proof", "get", *where, "--content", "--yes", "--output", file)
            proven = cluster.ask("proof", "verify", file, "--genesis", genesis)
            told = cluster.ask("event", "get", *where)
            found = (proven["record"]["outcome"], proven["content"]["events"][0]["type"])
            expect(found == (told["outcome"], told["type"]), f"{proven} for {told}")


def complete_proposal(cluster):
    """The release collected two of its three approvals."""
    file = cluster.dir / "proposal.json"
    cluster.run("governance", "sign", file, "--key", cluster.t0[2])
    cluster.run("governance", "submit", file)

    def is_in_force():
        names = [space["name"] for space in cluster.ask("namespace", "list")["namespaces"]]
        expect("audit" in names, f"the namespaces are {names}")

    wait_until(is_in_force)


def refill(cluster):
    cluster.run("ledger", "refill", "--node", PRUNED_NODE)
    history = cluster.status(PRUNED_NODE)["history"]
    expect(history["floor"] == 0, f"{PRUNED_NODE} has {history}")
    cluster.run("ledger", "verify-chain", "--node", PRUNED_NODE)


def checks_of(fixture):
    """Stored request ids lapse after five minutes, so the checks that repeat them come first."""
    checks = stored_0_2.CHECKS if fixture.is_of_0_2 else {}
    checks = checks | (stored_0_3.CHECKS if fixture.is_of_0_3 else {})
    checks = checks | (stored_0_4.CHECKS if fixture.is_of_0_4 else {})
    checks = checks | (stored_0_5.CHECKS if fixture.is_of_0_5 else {})
    urgent = stored_0_3.continue_observations, stored_0_4.continue_observations
    return sorted(checks.items(), key=lambda row: row[1] not in urgent)


def check_release(report, build, fixture, only_replays=False):
    name = fixture.name
    with Workspace() as work:
        with report.step(f"{name}: the fixture is restored"):
            opening = Opening(work, build, fixture)
            cluster = opening.cluster
            fixture.unpack(work.dir, ["answers.json"])
            released = json.loads((work.dir / "answers.json").read_text())
        with report.check(f"{name}: genesis, evidence and backup verify"):
            compare(released["files"], opening.files())
        with report.check(f"{name}: the backup restores a database"):
            compare(released["backup"], opening.backup())
        with report.check(f"{name}: the databases migrate and verify"):
            compare(released["databases"], opening.databases())
        with report.step(f"{name}: the ledger replays to the same state root"):
            height = released["replay"]["the replayed state"]["height"]
            compare(released["replay"], opening.replay(height))
        if only_replays:
            return
        # After 30 s, a node that has pruned the last anchor asks for a new one, which changes the
        # answers.
        late_node = PRUNED_NODE if fixture.is_of_0_3 else None
        with report.step(f"{name}: the nodes vote, and commit what only the journals had"):
            opening.start_the_others(but=late_node)
        validators = {ASK_VALIDATORS: released["cluster"].pop(ASK_VALIDATORS)}
        # Records never change, so the many questions about them come last.
        records = {q: a for q, a in released["cluster"].items() if q.startswith("event get ")}
        state = {q: a for q, a in released["cluster"].items() if q not in records}
        with report.check(f"{name}: {len(state)} answers are those of the release"):
            wait_until(lambda: compare(state, opening.answers(state)))
        if late_node:
            with report.step(f"{name}: the pruned node votes too"):
                cluster.start(late_node, build)
                cluster.wait_for_agreement(cluster.nodes)
        with report.check(f"{name}: the validators are those of the release"):
            wait_until(lambda: compare(validators, opening.answers(validators)))
        for title, check in checks_of(fixture):
            with report.check(f"{name}: {title}"):
                check(cluster)
        with report.check(f"{name}: for {len(records)} records, answers are those of the release"):
            compare(records, opening.answers(records))
        with report.check(f"{name}: its records have proofs"):
            prove_old_records(cluster)
        with report.check(f"{name}: the stored keys commit"):
            commit_with_stored_keys(cluster)
        with report.check(f"{name}: refusals have their released texts"):
            check_refusals(cluster, fixture)
        with report.check(f"{name}: the stored proposal takes effect"):
            complete_proposal(cluster)
        with report.check(f"{name}: old and new blocks verify on every node"):
            height = cluster.wait_for_agreement(cluster.nodes)
            for node in cluster.nodes:
                cluster.verify_chain(node, height)
        if fixture.is_of_0_2:
            with report.check(f"{name}: its pruned blocks come back"):
                refill(cluster)


def record_answers(build, fixture):
    """What the release itself answers when it opens its fixture."""
    with Workspace() as work:
        opening = Opening(work, build, fixture)
        answers = {"files": opening.files(), "backup": opening.backup()}
        answers["databases"] = opening.databases()
        height = answers["databases"]["ledger verify-chain --node n1"]["blocks"]
        answers["replay"] = opening.replay(height)
        opening.start_the_others()
        granted = opening.cluster.lease(JOURNAL_LEASE)["token"]
        stored = max(answer["blocks"] for answer in answers["databases"].values())
        if opening.ask(f"event get --token {granted}")["height"] <= stored:
            raise Failure("a database has the grant that only the journals should have")
        answers["cluster"] = {q: without_heights(opening.ask(q)) for q in opening.questions()}
        return answers
