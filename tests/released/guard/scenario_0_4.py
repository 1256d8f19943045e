"""The part of the scenario that needs rules 5. Each function takes the Scenario.

It leaves a consortium in the namespace `joint`. A login ends first, after an hour.
"""

import json
import re
import shutil

import issuer
from gateway import PORT, Gateway, key
from harness import expect, wait_until
from scenario_0_3 import prove

JOINT = "--namespace=joint"
REVISIONS = 1_000_000
SSH_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG08eO109QOgfXfhIPMaPafk7JxfX/0MWpwo8pVs8h05"

CONSORTIUM = {
    "namespace": "joint",
    "members": {"acme": "acme.pub", "bolt": "bolt.pub"},
    "readers": [{"all": True, "keys": ["operator.pem"]}],  # it asks the questions of READS
    "private": [{"prefix": "{member}/", "rights": ["*/*"]}],
    "shared": [{"prefix": "locks/", "rights": ["lease/*", "capability/*"], "leases_max": 100}],
    "policies": {
        "ship": {
            "need": 2,
            "groups": {"acme": ["Ann Lee=ann.pub", "abe.pub"], "bolt": ["ben.pub", SSH_KEY]},
            "expires": "48h",
        }
    },
}

# These are also put to a stored cluster.
READS = [
    "namespace export joint",
    f"capability list {JOINT}",
    f"lease get locks/db --party {JOINT}",
    f"lease list --party {JOINT}",
    f"lease history locks/db --party {JOINT}",
    f"approval policy ship {JOINT}",
    f"approval show ship/stored {JOINT}",
    f"approval list --history {JOINT}",
    f"observe get acme/stock {JOINT}",
    f"observe usage {JOINT}",
]


def signed_by(cluster, name):
    return JOINT, "--key", cluster.dir / f"{name}.pem"


def consortium(s):
    """Leaves a plan for a third member, in two copies with one of its three signatures each."""
    approve, file = ["--approve-with", *s.cluster.t0], s.path("joint.json")
    for name in ("acme", "bolt", "core", "worker", "ann", "abe", "ben"):
        s.type("key new --public", s.path(f"{name}.pub"), "--output", s.path(f"{name}.pem"))
    s.type("namespace create --grantee t0 --wait", "joint", *approve)
    file.write_text(json.dumps(CONSORTIUM))
    s.type("namespace plan", file)
    s.type("namespace plan", file, *approve, label="namespace plan --approve-with")
    members = CONSORTIUM["members"] | {"core": "core.pub"}
    file.write_text(json.dumps(CONSORTIUM | {"members": members}))
    s.type("namespace plan --output", s.path("plan.json"), file)
    s.type("governance show", s.path("plan.json"), label="governance show (a plan)")
    for i in (0, 1):
        copy = shutil.copy(s.path("plan.json"), s.path(f"plan-{i}.json"))
        s.type("governance sign", copy, "--key", s.cluster.t0[i], label="governance sign (a plan)")


def leases(s):
    """Leaves locks/db with a worker of acme, and that worker's consent."""
    consent = s.cluster.run("key", "public", s.path("worker.pem"), "--member=acme", JOINT).stdout
    s.path("worker.pub").write_text(consent)
    enrol(s.cluster, "worker")
    s.type("lease issue", "locks/db", "--holder=w", "--ttl=24h", *signed_by(s.cluster, "worker"))
    release = "lease release", "locks/db", "--holder=w", "--now", *signed_by(s.cluster, "bolt")
    s.type(*release, code=None, label="another member's lease")
    s.watch("lease watch --party", "locks/db", JOINT)
    prove(s, "party", "--lease", "locks/db", "--party", "--nonce", "4711", JOINT)


def enrol(cluster, name):
    terms = "--grantee", cluster.dir / "worker.pub", "--right=lease/*", "--prefix=locks/"
    cluster.run("capability", "grant", name, *terms, *signed_by(cluster, "acme"))


def approvals(s):
    """Leaves ship/stored with the yes of acme's group, whose approver has since rotated her key."""
    request = "ship/stored", "AdjudicationRequested", '{"action": {"n": 1}}'
    s.cluster.run("object", "step", *request, *signed_by(s.cluster, "acme"))
    vote = "approval approve --yes", "ship/stored", *signed_by(s.cluster, "ann")
    s.type(*vote, label="approval approve (groups)")
    s.cluster.run("key", "rotate", "--key", s.path("ann.pem"), "--output", s.path("ann-new.pem"))
    prove(s, "groups", "--object", "ship/stored", "--nonce", "4711", JOINT)


def observations(s):
    """The counter has one decrease in the anchor, and one after it."""
    acme = signed_by(s.cluster, "acme")
    stock = "--id=acme/stock", "--copies=4", *acme
    for amount in ("50", "-8"):
        s.type("observe add", amount, "--kind=counter:n", *stock)
    for member in ("1", "2"):
        s.cluster.run("observe", "put", member, "--kind=set:bins", *stock)
    s.cluster.run("observe", "put", "1", "--kind=note", "--id=acme/old/1", *stock[1:])
    s.type("observe remove --dry-run --prefix", "acme/old/", *acme)
    s.type("observe remove --yes --prefix", "acme/old/", *acme)
    s.type("observe anchor --node n1")
    claim = "--observation=acme/stock", *acme
    prove(s, "total", *claim, "--kind=counter:n", "--complete")
    prove(s, "set", *claim, "--kind=set:bins", "--complete")
    prove(s, "member", *claim, "--kind=set:bins", "--member=2")
    s.type("observe add", "-2", "--kind=counter:n", "--request-id=last", *stock)
    wait_until(lambda: expect_stock(s.cluster, 40))


def expect_stock(cluster, n):
    found = cluster.ask("observe", "get", "acme/stock", "--kind=counter:n", "--copies=4", JOINT)
    expect([row["value"] for row in found["values"]] == [n], f"the counter is {found}")


def log_in(s):
    """Leaves the key of a login, which holds locks/ci."""
    there = f"http://{s.cluster.net}.1:{PORT}", "--token-file", s.path("id-token")
    s.cluster.env["TMPDIR"] = str(s.cluster.work.dir)
    s.type("login", *there)
    settings = dict(re.findall(r"(APM2_\w+)='?([^'\s;]*)", s.cluster.run("login", *there).stdout))
    del s.cluster.env["TMPDIR"]
    s.facts |= {f"environment login: {name}" for name in settings}
    shutil.copy(settings["APM2_KEY"], s.path("login.pem"))
    s.type("lease issue", "locks/ci", "--holder=ci", "--ttl=50m", *signed_by(s.cluster, "login"))


def gateway(s):
    """Leaves a caller of each new kind, an OIDC token, and the gateway's copy of its key."""
    folder = "--callers", s.path("callers")
    certify = "openssl req -x509 -newkey ed25519 -nodes -subj /CN=ca -keyout ca.key -out ca.crt"
    s.cluster.work.run(certify.split())
    s.type("gateway add --authority", "ca.crt", "certified", *folder)
    s.type("gateway add --voter", s.path("voter.pub"), "voter", *folder)
    viewer = s.type("gateway add --etcd-read", "a", "viewer", "--prefix=app/", *folder)["token"]
    s.path("viewer-token").write_text(viewer)
    with issuer.running(s.cluster) as (url, token):
        s.path("id-token").write_text(token)
        rule = f"--issuer={url}", f"--audience={issuer.AUDIENCE}", f"--claim=sub={issuer.SUBJECT}"
        terms = "--prefix=locks/", "--right=lease/*", *signed_by(s.cluster, "acme")
        s.type("gateway add --login", "ci", *rule, *terms, *folder)
        s.type("gateway list", *folder)
        with Gateway(s.cluster, f"{s.cluster.net}.1", viewer) as running:
            running.call("/v3/kv/put", {"key": key("a")}, 403)
            for path in ("/livez", "/readyz", "/metrics"):
                with running.answer(PORT, path) as answer:
                    running.facts.add(f"route {PORT} {path} answers {answer.status}")
            log_in(s)
    s.facts |= running.facts


def set_parameter(s, assignment):
    s.type("governance set-parameter --wait", assignment, "--approve-with", *s.cluster.t0)


def raise_revisions(s):
    """Only for a fixture, to save time. Leaves a cursor from after the raise."""
    set_parameter(s, f"revisions={REVISIONS}")
    for value in range(10):  # enough for another saved state
        s.cluster.run("object", "put", "raised", value)
    s.path("raised-cursor").write_text(s.watch("object watch", "raised")["cursor"])


def play(s):
    set_parameter(s, "room=128MiB")
    consortium(s)
    leases(s)
    approvals(s)
    gateway(s)
    observations(s)
