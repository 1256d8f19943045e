"""What fixtures under rules 6 hold, beside what the other `stored` modules open."""

from pathlib import Path

from clusters import Cluster, RestoredCluster
from gateway import Gateway
from harness import expect
from programs import run_python_code
from scenario_0_5 import AGED, PACT, PERSON, READS, copy_backup, extend_login, signed_by

PROOFS = [f"cluster/proofs/{name}.json" for name in ("voters", "writer", "login", "signers")]

FILE_QUESTIONS = [f"proof verify {file} --genesis cluster/genesis.json" for file in PROOFS]
CLUSTER_QUESTIONS = [
    *READS,
    "governance show cluster/void.json",
    "governance show cluster/amendment.json",
    f"approval show old/stored --namespace {AGED}",
]


def expect_refusal(cluster: Cluster, code: str, *args: str | Path) -> None:
    done = cluster.run("--json", *args, code=None)
    said = done.stdout + done.stderr
    expect(done.returncode != 0 and code in said, f"no {code} for {args}: {said}")


def keep_amendments(cluster: Cluster) -> None:
    """The descendant has the narrower prefix and the lower limit, until these are amended again."""
    lease = "--holder=w", "--key", cluster.dir / "narrowed-child.pem"
    expect_refusal(cluster, "NO_RIGHT", "lease", "renew", "wide/outside", "--ttl=1h", *lease)
    issue = "lease", "issue", "wide/in/a", "--ttl=3h", *lease
    expect_refusal(cluster, "LEASE_TTL_TOO_LONG", *issue)
    for name in ("narrowed", "narrowed-child"):
        cluster.run("capability", "amend", name, "--reset=lease-ttl-max")
    cluster.run(*issue)


def limit_reads(cluster: Cluster) -> None:
    read = "object", "get", "east/secret"
    cluster.run(*read, *signed_by(cluster, "auditor"))
    expect_refusal(cluster, "DENIED", *read, *signed_by(cluster, "west"))
    stranger = f"--namespace={AGED}", "--key", cluster.dir / "alice.pem"
    expect_refusal(cluster, "DENIED", "object", "get", "elsewhere", *stranger)


def refuse_proposals(cluster: Cluster) -> None:
    submit = "governance", "submit"
    expect_refusal(cluster, "ROOT_SET_REPLACED", *submit, cluster.dir / "outdated.json")
    expect_refusal(cluster, "PROPOSAL_VOID", *submit, cluster.dir / "voided.json")
    cluster.run("governance", "sign", cluster.dir / "void.json", "--key", cluster.t0[2])
    cluster.run(*submit, cluster.dir / "void.json")
    expect_refusal(cluster, "PROPOSAL_VOID", *submit, cluster.dir / "unwanted.json")


def complete_approvals(cluster: Cluster) -> None:
    """The requester's member has no vote, and the member's key acts for its revoked worker."""
    vote = "approval", "approve", "deploy/stored", "--yes"
    expect_refusal(cluster, "VOTE_OWN_REQUEST", *vote, *signed_by(cluster, "eve"))
    cluster.run(*vote, *signed_by(cluster, "ned"))
    use = "object", "step", "deploy/stored", "adjudication.Used"
    cluster.run(*use, *signed_by(cluster, "extended"))
    withdraw = "approval", "withdraw", "deploy/orphan"
    expect_refusal(cluster, "STEP_NOT_CREATOR", *withdraw, *signed_by(cluster, "west"))
    cluster.run(*withdraw, *signed_by(cluster, "east"))


def complete_aged_approval(cluster: Cluster) -> None:
    there = f"--namespace={AGED}"
    vote = "approval", "approve", "old/stored", "--yes", "--key", cluster.dir / "bob.pem"
    cluster.run(*vote, there)
    cluster.run("object", "step", "old/stored", "adjudication.Used", there)


def serve_the_callers(cluster: RestoredCluster) -> None:
    """Both issuers are gone. A token acts as the older caller, unless it names the other."""
    old, new = ((cluster.dir / f"{age}-token").read_text() for age in ("old", "new"))
    with Gateway(cluster, f"{cluster.net}.1", old) as gateway:
        for token, name in (old, "jobs"), (f"audit:{new}", "audit"), (new, "jobs"):
            gateway.token = token
            caller = gateway.call("/v1/caller")
            expect((caller["name"], caller["subject"]) == (name, PERSON), f"it acts as {caller}")
        expect(caller["prefixes"] == ["deploy/", "east/"], f"the caller is {caller}")
        rows = cluster.ask("capability", "list", PACT)["capabilities"]
        extended = extend_login(cluster, gateway)
    (before,) = (row["expires_ms"] for row in rows if row["id"] == extended["capability"])
    expect(extended["expires_ms"] > before, f"it ended at {before}, and now is {extended}")
    cluster.run("object", "put", "east/today", "1", *signed_by(cluster, "extended"))


def complete_plan(cluster: Cluster) -> None:
    """The login, which descends from an amended grant, goes on with the lower limit."""
    file = cluster.dir / "amendment.json"
    cluster.run("governance", "sign", file, "--key", cluster.t0[2])
    cluster.run("governance", "submit", file)
    cluster.run("object", "get", "east/unwanted", PACT, code=1)
    lease = "deploy/lock", "--holder=j", *signed_by(cluster, "extended")
    cluster.run("lease", "renew", *lease, "--ttl=10m")
    long = "lease", "issue", "deploy/long", "--holder=w", "--ttl=40h", *signed_by(cluster, "west")
    expect_refusal(cluster, "LEASE_TTL_TOO_LONG", *long)


def remember_the_copy(cluster: Cluster) -> None:
    argv = [cluster.build.apm2, "ledger", "copy-backup", "--new", "--node", "n2"]
    cluster.work.run(argv, cluster.env | copy_backup(cluster))
    expect(not (cluster.work.dir / "copied").exists(), "the backup is copied again")


def verify_proofs_in_python(cluster: Cluster) -> None:
    for file in PROOFS:
        verify = ["-m", "apm2_proof", file, "--genesis", cluster.genesis]
        run_python_code(cluster, cluster.build, *verify)


CHECKS = {
    "its amended capability keeps its terms": keep_amendments,
    "its reads stay limited by prefix": limit_reads,
    "its void and outdated proposals are refused": refuse_proposals,
    "its requests know their members": complete_approvals,
    "a vote under a late version of a policy counts": complete_aged_approval,
    "a gateway chooses among the stored callers, and extends the login": serve_the_callers,
    "the stored plan amends grants and deletes an object": complete_plan,
    "the copy of its backup is remembered": remember_the_copy,
    "its proofs of rules 6 verify in Python": verify_proofs_in_python,
}
