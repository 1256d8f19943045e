"""The part of the scenario that needs rules 6.

It leaves a second consortium, which limits reads by prefix, in the namespace `pact`. A login ends
first, after an hour.
"""

import hashlib
import itertools
import json
import re
import shutil
from pathlib import Path
from typing import TYPE_CHECKING, Any

import issuer
from gateway import ETCD_KEY, PORT, Gateway
from harness import expect
from scenario_0_3 import prove

if TYPE_CHECKING:
    from clusters import Cluster
    from scenario import Scenario

PACT = "--namespace=pact"
AGED = "aged"  # the namespace in which a policy has outlived its first versions
N_VERSIONS = 520  # a namespace keeps 512
PERSON = "erin"  # the subject of the login
APPROVERS = {"east": "eve", "west": "wes", "north": "ned"}
REQUEST = "AdjudicationRequested", '{"action": {"n": 1}}'

# These are also put to a stored cluster.
READS = [
    "namespace export pact",
    f"capability list {PACT}",
    f"key name {PACT}",
    f"lease get deploy/lock --party {PACT}",
    f"lease history deploy/lock --party {PACT}",
    f"object history deploy/stored {PACT}",
    f"approval policy deploy {PACT}",
    f"approval show deploy/stored {PACT}",
    f"governance list --past {PACT}",
    "governance list --past",
]


def signed_by(cluster: Cluster, name: str) -> tuple[str, str, Path]:
    return PACT, "--key", cluster.dir / f"{name}.pem"


def approved(s: Scenario) -> list[str | Path]:
    return ["--approve-with", *s.cluster.t0]


def signed_proposal(s: Scenario, name: str) -> Path:
    """The file of a proposal for the namespace `name`, with all signatures that it needs."""
    file: Path = s.path(f"{name}.json")
    proposal = s.cluster.ask("namespace", "create", name, "--node", "n1")["id"]
    s.cluster.run("governance", "show", proposal, "--node", "n1", "--output", file)
    for key in s.cluster.t0:
        s.cluster.run("governance", "sign", file, "--key", key)
    return file


def replace_t0(s: Scenario, nodes: list[str]) -> None:
    """Only for a fixture, to save time. Leaves a proposal that is bound to the former T0 keys."""
    signed_proposal(s, "outdated")
    keys = [f"--t0-key={key}" for key in (*s.cluster.t0, s.path("t0/t0-4.pem"))]
    s.cluster.run("governance", "replace-t0", *keys, "--threshold=3", "--wait", *approved(s))
    s.cluster.wait_for_agreement(nodes)


def voids(s: Scenario) -> None:
    """Leaves a void proposal, and one whose void has two of its three signatures."""
    voided, void = signed_proposal(s, "voided"), s.path("void.json")
    s.type("governance withdraw --wait", voided, *approved(s))
    s.type("governance submit", voided, code=1, label="a void proposal")
    s.type("governance withdraw --output", void, signed_proposal(s, "unwanted"))
    s.type("governance show", void, label="governance show (a void)")
    for key in s.cluster.t0[:2]:
        s.type("governance sign", void, "--key", key, label="governance sign (a void)")


def describe(s: Scenario, members: list[str], leases_max: int) -> Path:
    """Writes the consortium's file. The operator reads all names, as the guard's questions do."""
    shared = {"prefix": "deploy/", "rights": ["lease/*", "adjudication/request", "capability/*"]}
    policy = {"need": 2, "veto": False, "own_member": False, "expires": "48h", "leases_max": 20}
    groups = {member: [f"{name}.pem"] for member, name in APPROVERS.items()}
    described = {
        "namespace": "pact",
        "members": {name: f"{name}.pem" for name in members},
        "reads": "prefix",
        "readers": [
            {"all": True, "keys": ["operator.pem"]},
            {"prefix": "east/", "keys": ["Audit=auditor.pem"]},
        ],
        "private": [{"prefix": "{member}/", "rights": ["*/*"]}],
        "shared": [shared | {"leases_max": leases_max, "actors_max": 20, "lease_ttl_max": "48h"}],
        "policies": {"deploy": policy | {"groups": groups}},
    }
    file: Path = s.path("pact.json")
    file.write_text(json.dumps(described))
    return file


def consortium(s: Scenario) -> None:
    """A second plan amends the grants, expels a member, and deletes what that has left."""
    for name in (*APPROVERS, *APPROVERS.values(), "south", "auditor", "temp"):
        s.cluster.run("key", "new", "--output", s.path(f"{name}.pem"))
    s.cluster.run("namespace", "create", "pact", "--grantee=t0", "--wait", *approved(s))
    founding = describe(s, [*APPROVERS, "south"], 50)
    s.type("namespace plan", founding, *approved(s), label="namespace plan (reads by prefix)")
    s.cluster.run("object", "step", "deploy/left", *REQUEST, *signed_by(s.cluster, "south"))
    for name in ("east/secret", "east/unwanted"):
        s.cluster.run("object", "put", name, "1", *signed_by(s.cluster, "east"))
    s.type("namespace plan --release-objects", describe(s, [*APPROVERS], 60), *approved(s))
    foreign = "east/secret", *signed_by(s.cluster, "west")
    s.type("object get", *foreign, code=None, label="a read outside the prefixes")


def open_plan(s: Scenario) -> None:
    """Leaves a plan that narrows grants and deletes an object, with two of its three signatures."""
    file, more = s.path("amendment.json"), "--end-object=east/unwanted"
    described = describe(s, [*APPROVERS], 70)
    described.write_text(described.read_text().replace('_max": "48h"', '_max": "36h"'))
    s.type("namespace plan --output", file, described, more, label="namespace plan (amendments)")
    s.type("governance show", file, label="governance show (amendments)")
    for key in s.cluster.t0[:2]:
        s.cluster.run("governance", "sign", file, "--key", key)


def amendments(s: Scenario) -> None:
    """Leaves `narrowed` with a limit of the ttl, a descendant, and a lease outside its prefix."""
    parent, child = s.path("narrowed.pem"), s.path("narrowed-child.pem")
    for key in parent, child:
        s.cluster.run("key", "new", "--output", key)
    rights = "--right=lease/*", "--right=capability/delegate", "--leases-max=9"
    terms = "--grantee", parent, "--prefix=wide/", *rights
    s.type("capability grant --lease-ttl-max 48h", "narrowed", *terms)
    part = "--parent=narrowed", "--grantee", child, "--right=lease/*", "--key", parent
    s.cluster.run("capability", "delegate", "narrowed-child", *part)
    lease = "--holder=w", "--key", child
    s.cluster.run("lease", "issue", "wide/outside", "--ttl=24h", *lease)
    narrower = "narrowed", "--prefix=wide/in/", "--lease-ttl-max=2h", "--reset=leases-max"
    s.type("capability amend --dry-run", *narrower)
    s.type("capability amend --yes", *narrower)
    s.type("capability amend", "absent", "--ttl=1h", code=None, label="amending no capability")
    s.type("lease issue", "wide/in/a", "--ttl=3h", *lease, code=None, label="a ttl above the limit")


def certified_callers(s: Scenario, folder: tuple[str, Path]) -> None:
    """The authority is the one that `scenario_0_4` has made."""
    authority = "--authority=ca.crt", *folder
    s.type("gateway add --uri", "spiffe://example.net/shop", "by-uri", *authority)
    s.type("gateway add --dns-name", "old.example.net", "by-name", *authority)
    s.type("gateway rotate --overlap 24h --dns-name", "new.example.net", "by-name", *authority)


def log_in(s: Scenario, running: Gateway) -> None:
    """Leaves the key of a login that has two prefixes and was extended."""
    there = f"http://{running.address}:{PORT}", "--token-file", s.path("new-token")
    s.cluster.env["TMPDIR"] = str(s.cluster.work.dir)
    s.type("login --caller", "jobs", *there)
    said = s.cluster.run("login", *there, "--ttl=55m").stdout
    del s.cluster.env["TMPDIR"]
    shutil.copy(re.findall(r"APM2_KEY='?([^'\s;]*)", said)[0], s.path("extended.pem"))
    running.call("/v1/caller")
    running.call("/v1/login/terms")
    extend_login(s.cluster, running)


def extend_login(cluster: Cluster, running: Gateway) -> Any:
    public = cluster.ask("key", "public", cluster.dir / "extended.pem")["public_key"]
    return running.call("/v1/login/extend", {"public_key": public})


def move_keys(s: Scenario, running: Gateway, folder: tuple[str, Path]) -> None:
    """The gateway stands in for etcd, so the keys go from one caller to another."""
    url = f"http://{running.address}:{PORT}"
    s.cluster.env["ETCDCTL_USER"] = f"moved:{running.token}"
    s.type("etcd export --dry-run --prefix", "a", "app", url, *folder)
    s.type("etcd export --prefix", "a", "app", url, *folder)
    expect(running.call("/v3/kv/range", {"key": ETCD_KEY})["count"] == "1", "no key has moved")
    s.type("etcd import --dry-run --prefix", "a", "by-uri", url, *folder)
    del s.cluster.env["ETCDCTL_USER"]


def gateway(s: Scenario) -> None:
    """Leaves `jobs` between two issuers, and the younger `audit`, which matches the same token."""
    folder, east = ("--callers", s.path("callers")), signed_by(s.cluster, "east")
    certified_callers(s, folder)
    moved = s.cluster.ask("gateway", "add", "moved", *folder)["token"]
    rule = f"--audience={issuer.AUDIENCE}", f"--claim=sub={issuer.SUBJECT}", "--subject-claim=name"
    first = "--prefix=deploy/", "--right=lease/*", "--right=adjudication/request"
    terms = *first, "--and-prefix=east/", "--right=object/*", *east, *folder
    with (
        issuer.running(s.cluster, 7, name=PERSON) as (old_url, old_token),
        issuer.running(s.cluster, 8, name=PERSON) as (url, token),
    ):
        s.path("old-token").write_text(old_token)
        s.path("new-token").write_text(token)
        s.type("gateway add --login --login-max 6h", "jobs", f"--issuer={old_url}", *rule, *terms)
        s.type("gateway renew --login-max 12h", "jobs", *east[1:], *folder)
        s.type("gateway rotate --overlap 24h --issuer", url, "jobs", *rule, *folder)
        reader = "audit", f"--issuer={url}", *rule, "--prefix=east/", *east, *folder
        s.type("gateway add --read-only", *reader)
        s.type("gateway list", *folder)
        match = "gateway match", "--token-file", s.path("new-token"), *folder
        s.type(*match)
        s.type(*match, "--caller=ci", code=77, label="a token that does not match")
        with Gateway(s.cluster, f"{s.cluster.net}.1", old_token) as running:
            running.call("/v1/caller")  # so that the gateway stores this issuer's key too
            running.token = token
            log_in(s, running)
            running.token = moved
            move_keys(s, running, folder)
    s.facts |= running.facts


def parties(s: Scenario) -> None:
    """The login holds deploy/lock, and has one yes for deploy/stored.

    The worker that has asked for deploy/orphan is revoked.
    """
    login, east = signed_by(s.cluster, "extended"), signed_by(s.cluster, "east")
    token = s.cluster.ask("lease", "issue", "deploy/lock", "--holder=j", "--ttl=50m", *login)
    s.cluster.run("object", "step", "deploy/stored", *REQUEST, *login)
    vote = "approval approve --yes", "deploy/stored"
    s.type(*vote, *signed_by(s.cluster, "wes"), label="approval approve (parties)")
    s.type(*vote, *signed_by(s.cluster, "eve"), code=None, label="a vote of the own member")
    s.watch("object watch --party --from oldest", "deploy/stored", PACT)
    grant = s.type("event get --token", token["token"], PACT, label="event get (parties)")
    prove(s, "voters", "--object=deploy/stored", "--party", "--nonce=4711", PACT)
    prove(s, "writer", "--object=east/secret", "--party", "--nonce=4711", PACT)
    prove(s, "login", "--seq", grant["seq"], "--party", "--content", PACT)
    acts = s.cluster.ask("event", "get", "--seq=1", PACT)["bundle"]
    prove(s, "signers", acts, "--party", PACT)
    consent = s.cluster.run("key", "public", s.path("temp.pem"), "--member=east", PACT).stdout
    s.path("temp.pub").write_text(consent)
    terms = "--grantee", s.path("temp.pub"), "--right=adjudication/request", "--prefix=deploy/"
    s.cluster.run("capability", "grant", "temp", *terms, *east)
    s.cluster.run("object", "step", "deploy/orphan", *REQUEST, *signed_by(s.cluster, "temp"))
    s.cluster.run("capability", "revoke", "temp", *east)


def register_early_versions(s: Scenario) -> None:
    """They have no approvers, so they need no consent. Few blocks keep the fixture small."""
    there, file = f"--namespace={AGED}", s.cluster.work.dir / "policy.json"
    step = s.cluster.ask("schema", "show", "release/")["schema"]["steps"][REQUEST[0]]
    first = {"type": "adjudication", "states": {"pending": {}}, "steps": {REQUEST[0]: step}}
    file.write_text(json.dumps(first | {"description": "Version 001"}))
    s.cluster.run("schema", "register", file, "--prefix=old/", there)
    seq = s.cluster.ask("schema", "show", "old/", there)["seq"]
    record = s.cluster.ask("event", "get", "--seq", seq, there)
    encoded, events = bytes.fromhex(record["event"]["payload"]["definition"]), []
    versions = [encoded.replace(b"Version 001", b"Version %03d" % n) for n in range(1, N_VERSIONS)]
    for last, new in itertools.pairwise(versions):
        digest = hashlib.blake2b(b"apm2/definition/1\0" + last, digest_size=32).hexdigest()
        payload = {"resource": "old/", "definition": new.hex(), "replaces": digest}
        events.append({"type": "SchemaRegistered", "namespace": AGED, "payload": payload})
    s.cluster.run("event", "submit", "-", "--bundle=16", "--window=1", input=json.dumps(events))


def age_a_policy(s: Scenario) -> None:
    """Only for a fixture, to save time. Leaves old/stored with a vote under a version above 256.

    The namespace has dropped the policy's first versions, and limits reads without being joint.
    """
    there = f"--namespace={AGED}"
    s.cluster.run("namespace", "create", AGED, "--wait", *approved(s))
    s.cluster.run("namespace", "set", AGED, "--reads=prefix", "--wait", *approved(s))
    register_early_versions(s)
    voters = [f"--approver={s.path(f'{name}.pem')}" for name in ("alice", "bob")]
    terms = "--need=2", "--expires=48h", *voters, there
    s.cluster.run("schema", "register", "adjudication", "--prefix=old/", "--breaking", "-y", *terms)
    s.cluster.run("approval", "policy", "old", *terms)  # grants the votes
    s.cluster.run("object", "step", "old/stored", *REQUEST, there)
    s.cluster.run("approval", "approve", "old/stored", "--yes", "--key", s.path("alice.pem"), there)


def copy_backup(cluster: Cluster) -> dict[str, str]:
    """The settings with which `ledger copy-backup` only notes its environment."""
    return {"APM2_BACKUP": str(cluster.dir / "backup.db"), "APM2_BACKUP_COMMAND": "env >copied"}


def files(s: Scenario) -> None:
    """Leaves the note that the backup has been copied."""
    settings = s.cluster.env
    s.type("ledger copy-backup --node n2", code=None, label="no backup_command")
    s.cluster.env = settings | copy_backup(s.cluster)
    s.type("ledger copy-backup --node n2")
    s.cluster.env = settings
    names = re.findall(r"^APM2_BACKUP_[FNG]\w+", (s.cluster.work.dir / "copied").read_text(), re.M)
    s.facts |= {f"environment backup_command: {name}" for name in names}
    key = s.cluster.work.dir / "n2-card.pem"
    s.type("consensus keygen --config", s.path("n2/apm2.yaml"), "--output", key)


def play(s: Scenario) -> None:
    voids(s)
    amendments(s)
    consortium(s)
    gateway(s)
    parties(s)
    open_plan(s)
