"""What fixtures hold from release 0.2.0 on, beside what `stored` opens in all of them."""

import base64
import json

from gateway import ETCD_KEY, ETCD_LEASE, Gateway
from harness import expect, json_documents
from programs import run_python_code
from scenario_0_2 import PRUNED_NODE

PROOFS = [f"cluster/proofs/{name}.json" for name in ("lease", "object", "record", "bundle")]

FILE_QUESTIONS = [
    "ledger verify-chain cluster/pruned.db",
    "gateway list --callers cluster/callers",
    "schema check cluster/order.json",
    *(f"proof verify {file} --genesis cluster/genesis.json" for file in PROOFS),
]
DATABASE_QUESTIONS = [f"ledger verify-chain --archive cluster/archive --node {PRUNED_NODE}"]
CLUSTER_QUESTIONS = [
    "lease get queue/a",
    "object list",
    "schema list --all --confirmed",
    "schema history --confirmed",
    "schema show shop.order@1 --confirmed",
    "approval list --all",
    "approval policy deploy",
]


def start_from_states(cluster):
    """n1 has executed every block, and has agreed with these nodes since."""
    for node in cluster.nodes[1:]:
        saved = cluster.status(node)["saved_states"]
        expect(saved["started_from"] > 0, f"{node} took no saved state: {saved}")


def serve_the_waiter(cluster):
    """The object ends with the lease, and the stored cursor continues with both changes."""
    cursor = (cluster.dir / "cursor").read_text()
    cluster.run("lease", "release", "queue/a", "--holder", "first", "--now")
    with cluster.running("--json", "lease", "watch", "queue/a", "--from", cursor) as watch:
        changes = json_documents(watch.stdout.readline() + watch.stdout.readline())
    found = [(change["change"], change["holder"]) for change in changes]
    expect(found == [("released", None), ("granted", "second")], f"the watch tells {found}")
    cluster.run("object", "get", "config/tied", code=1)


def use_objects_and_types(cluster):
    revision = cluster.ask("object", "get", "config/workers")["revision"]
    new = cluster.ask("object", "put", "config/workers", "32", "--if-revision", revision)
    expect(new["revision"] > revision, f"the revision fell from {revision} to {new['revision']}")
    history = json_documents(cluster.run("--json", "object", "history", "config/workers").stdout)
    expect([row["value"] for row in history] == ["8", "16", "32"], f"the history is {history}")
    cluster.run("object", "step", "orders/1", "shop.Paid")
    cluster.run("object", "step", "orders/2", "shop.Paid", code=1)


def complete_approval(cluster):
    """The release's vote and consent still count."""
    vote = ["approval", "approve", "deploy/stored", "--yes", "--key"]
    cluster.run(*vote, cluster.dir / "alice.pem", code=1)
    cluster.run(*vote, cluster.dir / "bob.pem")
    cluster.run("object", "step", "deploy/stored", "adjudication.Used")
    change = ["deploy", "--need", "1"]
    cluster.run("approval", "approve-policy", *change, "--key", cluster.dir / "bob.pem")
    cluster.run("approval", "policy", *change)


def verify_proofs_in_python(cluster):
    for file in PROOFS:
        verify = ["-m", "apm2_proof", file, "--genesis", cluster.genesis]
        run_python_code(cluster, cluster.build, *verify)


def serve_the_caller(cluster):
    caller = json.loads((cluster.dir / "caller.json").read_text())
    with Gateway(cluster, f"{cluster.net}.1", caller["token"]) as gateway:
        (found,) = gateway.call("/v3/kv/range", {"key": ETCD_KEY})["kvs"]
        stored = (base64.b64decode(found["value"]), found["version"], found["lease"])
        expect(stored == (b"two", "2", str(ETCD_LEASE)), f"etcd's key is {found}")
        renewed = gateway.call("/v3/lease/keepalive", {"ID": ETCD_LEASE})["result"]
        expect(renewed["TTL"] == "86400", f"etcd's lease is {renewed}")
        gateway.call("/v1/object?name=app/member")
        gateway.call("/v1/sessions/close", {"session": caller["session"]})
        gateway.call("/v1/object?name=app/member", status=404)


CHECKS = {
    "nodes start from its saved states and its base": start_from_states,
    "the stored waiter gets its lease": serve_the_waiter,
    "the stored objects and types take changes": use_objects_and_types,
    "the stored approval is completed": complete_approval,
    "its proofs verify in Python": verify_proofs_in_python,
    "a gateway serves the stored caller": serve_the_caller,
}
