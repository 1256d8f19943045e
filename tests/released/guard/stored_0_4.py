"""What fixtures under rules 5 hold, beside what the other `stored` modules open."""

import issuer
from gateway import ETCD_KEY, Gateway, key
from harness import expect, json_documents, wait_until
from programs import run_python_code
from scenario_0_4 import JOINT, READS, REVISIONS, enrol, expect_stock, signed_by

PROOFS = [f"cluster/proofs/{name}.json" for name in ("party", "groups", "total", "set", "member")]

FILE_QUESTIONS = [f"proof verify {file} --genesis cluster/genesis.json" for file in PROOFS]
# The answers about observations say how many nodes were quick enough, which varies.
CLUSTER_QUESTIONS = [line for line in READS if not line.startswith("observe")]


def keep_members_apart(cluster):
    """Only acme can end its worker's lease, and the stored consent enrols that worker again."""
    release = "lease", "release", "locks/db", "--holder=w", "--now"
    cluster.run(*release, *signed_by(cluster, "bolt"), code=None)
    expect(cluster.lease("locks/db", JOINT)["holder"] == "w", "bolt has ended acme's lease")
    cluster.run(*release, *signed_by(cluster, "acme"))
    cluster.run("capability", "revoke", "worker", *signed_by(cluster, "acme"))
    enrol(cluster, "worker-again")


def complete_approval(cluster):
    """acme's yes still counts, and only once."""
    vote = "approval", "approve", "ship/stored", "--yes"
    cluster.run(*vote, *signed_by(cluster, "abe"), code=1)
    cluster.run(*vote, *signed_by(cluster, "ben"))
    cluster.run("object", "step", "ship/stored", "adjudication.Used", *signed_by(cluster, "acme"))


def complete_plan(cluster):
    cluster.run("governance", "sign", cluster.dir / "plan.json", "--key", cluster.t0[2])
    cluster.run("governance", "submit", *cluster.dir.glob("plan*.json"))
    cluster.run("lease", "issue", "locks/c", "--holder=c", "--ttl=1h", *signed_by(cluster, "core"))


def continue_observations(cluster):
    add = "observe", "add", "--id=acme/stock", "--kind=counter:n", "--copies=4"
    cluster.run(*add, "-2", "--request-id=last", *signed_by(cluster, "acme"))
    cluster.run(*add, "-10", *signed_by(cluster, "acme"))
    wait_until(lambda: expect_stock(cluster, 30))


def continue_revisions(cluster):
    revision = cluster.ask("object", "put", "raised", "today")["revision"]
    expect(REVISIONS < revision < 2 * REVISIONS, f"the revision is {revision}")
    cursor = (cluster.dir / "raised-cursor").read_text()
    with cluster.running("--json", "object", "watch", "raised", "--from", cursor) as watch:
        change = json_documents(watch.stdout.readline())[0]
    expect(change["revision"] == revision, f"the watch tells {change}")
    record = cluster.ask("event", "get", "--token", revision)
    said = cluster.run("proof", "get", "--seq", revision, code=1).stderr
    expect(f"token of record {record['seq']}" in said, said)


def use_the_login(cluster):
    renew = "lease", "renew", "locks/ci", "--holder=ci", "--ttl=10m"
    cluster.run(*renew, *signed_by(cluster, "login"))
    shown = cluster.run("lease", "get", "locks/ci", "--party", JOINT).stdout
    expect(issuer.SUBJECT in shown, f"the lease is shown as {shown}")


def serve_the_callers(cluster):
    """The issuer is gone, so the gateway needs its stored copy of the key."""
    with Gateway(cluster, f"{cluster.net}.1", (cluster.dir / "id-token").read_text()) as gateway:
        gateway.call("/v1/lease?resource=locks/ci")
        gateway.token = (cluster.dir / "viewer-token").read_text()
        expect(gateway.call("/v3/kv/range", {"key": ETCD_KEY})["count"] == "1", "no shared key")
        gateway.call("/v3/kv/range", {"key": key("b")}, 403)


def verify_proofs_in_python(cluster):
    for file in PROOFS:
        verify = ["-m", "apm2_proof", file, "--genesis", cluster.genesis]
        run_python_code(cluster, cluster.build, *verify)


CHECKS = {
    "its members stay apart": keep_members_apart,
    "a second group completes the stored approval": complete_approval,
    "the stored plan adds a member": complete_plan,
    "its falling counter goes on": continue_observations,
    "its raised revisions go on": continue_revisions,
    "the stored login keeps its lease and its name": use_the_login,
    "a gateway knows the stored issuer and rights by key": serve_the_callers,
    "its proofs of rules 5 verify in Python": verify_proofs_in_python,
}
