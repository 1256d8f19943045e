"""The part of the scenario that release 0.2.0 adds. Each function takes the Scenario.

What it leaves behind lasts for an hour at least, so nothing ends while a fixture is open.
"""

import json
import os
import signal

from gateway import Gateway, console_and_health, use_etcd_api, use_native_api
from harness import expect, wait_until

# So low that the few blocks of the scenario lead to saved states.
SETTINGS = {"APM2_STATE_INTERVAL": "200"}
PRUNED_NODE = "n3"

ORDER = {
    "type": "shop.order",
    "states": {"open": {"lapse": {"after": "48h", "to": "none"}}, "paid": {}},
    "steps": {
        "shop.Placed": {
            "to": "open",
            "payload": {
                "properties": {"cents": {"type": "integer", "maximum": 1000}},
                "required": ["cents"],
                "additionalProperties": False,
            },
        },
        "shop.Paid": {"from": "open", "to": "paid"},
    },
}

READS = [
    "lease get queue/a",
    "lease list --prefix db/ --holder svc-a --confirmed",
    "lease history db/released",
    "ledger tail",
    "ledger states --node n1",
    "object get config/tied",
    "object get config/binary",
    "object get orders/1",
    "object list",
    "object history config/workers",
    "object history orders/1 --all",
    "schema list --all",
    "schema show shop.order",
    "schema history",
    "schema diff shop.order",
    "approval list --all",
    "approval show deploy/stored",
    "approval policy deploy",
    f"ledger verify-chain --node {PRUNED_NODE}",
]


def queues(s):
    """A waiter's place is the only thing that ends sooner: after ten minutes."""
    s.type("lease issue", "queue/a", "--holder", "first", "--ttl", "24h")
    wish = {"resource": "queue/a", "holder": "second", "ttl_ms": 86_400_000}
    event = json.dumps({"type": "LeaseAwaited", "payload": wish})
    s.cluster.run("event", "submit", "-", input=event)
    busy = ["queue/a", "--conflict-exit-code", "9", "--", "true"]
    s.type("lease hold", *busy, code=9, label="--conflict-exit-code")
    held = s.watch("lease watch", "queue/a")
    s.path("cursor").write_text(s.watch("lease watch --prefix", "queue/", n_lines=2)["cursor"])
    s.watch("lease watch --from oldest", "db/released", n_lines=2)
    s.watch("lease watch --from oldest", "db/expired", n_lines=2)
    s.type("event get --token", held["token"])


def objects(s):
    revision = s.type("object put", "config/workers", "8", "--if-revision", "0")["revision"]
    stale = ["config/workers", "9", "--if-revision", "0"]
    s.type("object put", *stale, code=1, label="a revision that does not match")
    s.type("object put", "config/tied", "10.0.0.5", "--lease", "queue/a")
    change = {
        "expect": {"config/workers": revision},
        "put": {"config/workers": "16", "config/binary": {"base64": "AP8="}, "config/gone": ""},
    }
    s.type("object change -", input=json.dumps(change))
    s.type("object delete", "config/gone")
    s.type("object get config/gone", code=1, label="an absent object")
    s.watch("object watch --prefix", "config/", n_lines=4)


def types(s):
    first, second = s.cluster.work.dir / "order-1.json", s.path("order.json")
    first.write_text(json.dumps(ORDER))
    second.write_text(json.dumps(ORDER).replace("1000", "5000"))
    s.type("schema check", second, "--against", first)
    s.type("schema check", first, "--against", second, code=1, label="an incompatible version")
    s.type("schema register", first, "--prefix", "orders/")
    s.type("object step", "orders/1", "shop.Placed", '{"cents": 450}')
    s.type("schema register", second, "--prefix", "orders/")
    s.type("object step", "orders/2", "shop.Placed", '{"cents": 4500}')
    s.type("object step", "orders/2", "shop.Paid")
    s.type("object step", "orders/2", "shop.Paid", code=1, label="a step from another state")


def approvals(s):
    """Leaves deploy/stored with one of the two votes that it needs."""
    alice, bob = keys = [s.path("alice.pem"), s.path("bob.pem")]
    for key in keys:
        s.cluster.run("key", "new", "--output", key)
    s.type("key public", alice)
    approvers = [f"--approver={key}" for key in keys]
    s.type("approval policy", "deploy", "--need", "2", "--expires", "48h", *approvers)
    for name in ("stored", "denied", "withdrawn"):
        request = [f"deploy/{name}", "AdjudicationRequested", '{"action": {"version": 2}}']
        s.cluster.run("object", "step", *request)
    s.type("approval approve --yes", "deploy/stored", "--key", alice)
    s.type("approval deny --yes", "deploy/denied", "--key", bob)
    s.type("approval withdraw", "deploy/withdrawn")
    s.type("approval approve-policy", "deploy", "--need", "1", "--key", alice)

    def find_request():
        ids = {row["id"] for row in s.cluster.ask("approval", "list")["approvals"]}
        expect(ids - {"deploy/stored"}, "approval run has made no request")
        return (ids - {"deploy/stored"}).pop()

    with s.cluster.running("approval", "run", "--policy", "deploy", "--", "env") as command:
        request = wait_until(find_request)
        for key in keys:
            s.cluster.run("approval", "approve", request, "--key", key)
        names = [line.split("=")[0] for line in command.stdout]
        s.facts.add(f"exit approval run: {command.wait()}")
    s.facts |= {f"environment approval run: {n}" for n in names if n.startswith("APM2_APPROVAL")}


def proofs(s):
    s.path("proofs").mkdir()
    bundle = s.cluster.ask("event", "get", "--seq", "0")["bundle"]
    for name, *what in [
        ("lease", "--lease", "queue/a", "--nonce", "4711"),
        ("object", "--object", "orders/1", "--nonce", "4711"),
        ("record", "--seq", "0", "--content"),
        ("bundle", bundle, "--content"),
    ]:
        file = s.path(f"proofs/{name}.json")
        s.type("proof get", *what, "--output", file, label=f"proof get ({name})")
        verify = ["proof verify", file, "--genesis", s.cluster.genesis]
        s.type(*verify, label=f"proof verify ({name})")
    s.type(*verify, "--nonce", "other", code=1, label="a proof that is not valid")


def gateway(s):
    folder = ["--callers", s.path("callers")]
    s.type("gateway add", "app", *folder)
    token = s.type("gateway rotate", "app", *folder)["token"]
    s.type("gateway add", "gone", "--read-only", *folder)
    s.type("gateway list", *folder)
    s.type("gateway revoke", "gone", *folder)
    with Gateway(s.cluster, f"{s.cluster.net}.1", token) as running:
        session = use_native_api(running)
        use_etcd_api(running)
        console_and_health(running)
    s.facts |= running.facts
    s.path("caller.json").write_text(json.dumps({"token": token, "session": session}))


def governance(s, nodes):
    approve = ["--approve-with", *s.cluster.t0]
    for line, *more in [
        ("governance set-parameter --wait", "leases_max=100000"),
        ("namespace create --wait", "stores", "--grantee", s.path("alice.pem")),
        ("namespace replace-root --wait", "stores", "--grantee", s.path("bob.pem"), "--yes"),
    ]:
        s.type(line, *more, *approve)
        s.cluster.wait_for_agreement(nodes)
    s.type("governance rewind-time --dry-run --node n1", code=None)
    s.type("consensus accept-clock --node n1", code=None)


def reload_settings(cluster, retention):
    (node,) = (n for n in cluster.ask("service", "list")["nodes"] if n["name"] == PRUNED_NODE)
    (pid,) = (row["pid"] for row in node["services"] if row["service"].endswith("consensus"))
    os.kill(pid, signal.SIGHUP)

    def is_in_force():
        history = cluster.status(PRUNED_NODE)["history"]
        expect(history["retention"] == retention, f"{PRUNED_NODE} has {history}")

    wait_until(is_in_force)


def pruning(s):
    """One node prunes into an archive, and then keeps all further blocks."""
    node = ["--node", PRUNED_NODE]
    archive, settings = s.path("archive"), s.path(f"{PRUNED_NODE}/conf.d/retention.yaml")
    archive.mkdir()
    settings.parent.mkdir(exist_ok=True)
    settings.write_text(
        f"ledger_retention: 1s\nledger_min_age: 0ms\nledger_min_blocks: 5\n"
        f"ledger_archive: {archive}\n"
    )
    reload_settings(s.cluster, "1s")
    wait_until(lambda: expect(s.type("ledger prune", *node)["floor"] > 0, "nothing is pruned"))
    settings.unlink()
    reload_settings(s.cluster, "all")
    s.type("ledger prune", *node, code=1, label="ledger prune without a retention")
    s.type("ledger verify-chain --archive", archive, *node)
    s.type("ledger export", s.path("pruned.db"), *node)


def play(s, nodes):
    queues(s)
    objects(s)
    types(s)
    approvals(s)
    governance(s, nodes)
    proofs(s)
    gateway(s)
