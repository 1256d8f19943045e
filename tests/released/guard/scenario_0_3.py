"""The part of the scenario that needs rules 4. Each function takes the Scenario.

What it leaves behind lasts for an hour at least, so nothing ends while a fixture is open.
"""

import json

from gateway import Gateway, key
from harness import expect, wait_until

LARGE_NAME, LARGE_VALUE = "large/" + "n" * 600, "v" * 100_000
LOG = "the job's log\n"

# A union, a tuple and a pattern that rules 3 do not have.
PAYLOAD = {
    "properties": {
        "to": {"anyOf": [{"type": "string", "pattern": "^(a|b)+@c$"}, {"type": "integer"}]},
        "at": {"type": "array", "prefixItems": [{"type": "number"}, {"type": "string"}]},
    },
}

READS = [
    "node can-stop --node n1",
    "key name",
    "approval check",
    "approval show release/retracted",
    "approval policy release",
    "schema show post.letter",
    "object list --prefix letters/ --state sent",
    "observe get jobs/1",
    "observe list --prefix jobs/",
    "observe list --reports --node n1",
    "observe late",
]


def objects(s):
    s.type("object put --file -", LARGE_NAME, input=LARGE_VALUE)
    many = {"put": {f"many/{i}": "" for i in range(128)}}
    s.type("object change -", input=json.dumps(many))
    s.type("object delete --yes --prefix", "many/")


def types(s):
    def register(name, prefix, payload, *more):
        steps = {f"{name}.Sent": {"to": "sent", "payload": payload}}
        file = s.cluster.work.dir / "type.json"
        file.write_text(json.dumps({"type": name, "states": {"sent": {}}, "steps": steps}))
        s.type("schema register --yes", file, "--prefix", prefix, *more)

    register("post.letter", "letters/", PAYLOAD)
    s.type("object step", "letters/1", "post.letter.Sent", '{"to": "ab@c", "at": [0.5, "km"]}')
    register("post.letter", "letters/", PAYLOAD | {"required": ["to"]}, "--breaking")
    register("post.card", "cards/", PAYLOAD)
    s.type("object step", "cards/1", "post.card.Sent", "{}")
    s.type("schema retire --yes", "cards/")


def approvals(s):
    """Leaves release/retracted without a vote."""
    carol = s.path("carol.pem")
    s.cluster.run("key", "new", "--output", carol)
    s.type("approval policy", "release", "--need", "1", "--expires", "48h", f"--approver={carol}")
    s.type("key name", carol, "carol", label="key name KEY NAME")
    for name in ("release/retracted", "release/cancelled", "release/approved"):
        s.cluster.run("object", "step", name, "AdjudicationRequested", '{"action": {"n": 1}}')
        s.type("approval approve --yes", name, "--key", carol)
    s.type("approval retract --yes", "release/retracted", "--key", carol, "--reason", "too early")
    s.type("approval cancel --yes", "release/cancelled", "--key", carol)
    s.type("approval watch --once", "--key", carol)
    prove(s, "approval", "--object", "release/approved", "--nonce", "4711")


def prove(s, name, *what):
    file = s.path(f"proofs/{name}.json")
    s.type("proof get", *what, "--output", file, label=f"proof get ({name})")
    s.type("proof verify", file, "--genesis", s.cluster.genesis, label=f"proof verify ({name})")


def observations(s):
    """The counter has one addition and one total in the anchor, and one addition after it."""
    signed = ["--key", s.cluster.operator, "--copies", "4"]
    log = s.path("job.log")
    log.write_text(LOG)

    def report(line, kind, *more, **options):
        s.type(line, "--id", "jobs/1", "--kind", kind, *more, *signed, **options)

    for kind, value in [("Progress", '{"percent": 0.5}'), ("once:end", "1"), ("Removed", "1")]:
        report("observe put", kind, value, label="observe put --key")
    report("observe put", "once:end", "2", code=1, label="a second once: value")
    report("observe put", "Log", "--file", log, label="observe put --file")
    report("observe put", "counter:rows", "100", "--instance", "a", label="observe put --key")
    report("observe add", "counter:rows", "20")
    s.type("observe remove", "jobs/1", "--kind", "Removed", *signed)
    s.type("observe check", "jobs/1", log)
    s.watch("observe watch --prefix", "jobs/")
    s.type("observe anchor --node n1")
    for kind in "Progress", "Log", "counter:rows":
        prove(s, "observation", "--observation", "jobs/1", "--kind", kind)
    report("observe add", "counter:rows", "3", "--request-id", "last")
    wait_until(lambda: expect_rows(s.cluster, 123))


def expect_rows(cluster, n):
    found = cluster.ask("observe", "get", "jobs/1", "--kind", "counter:rows", "--copies", "4")
    expect([row["value"] for row in found["values"]] == [n], f"the counter is {found}")


def gateway(s):
    """Leaves a caller with two valid tokens, a compacted revision and an elected leader."""
    folder = ["--callers", s.path("callers")]
    old = s.type("gateway add", "registry", "--ttl", "24h", *folder)["token"]
    s.type("gateway renew", "registry", "--ttl", "48h", *folder)
    new = s.type("gateway rotate --overlap 24h", "registry", *folder)["token"]
    with Gateway(s.cluster, f"{s.cluster.net}.1", new) as running:
        lease = running.call("/v3/lease/grant", {"TTL": 86_400})["ID"]
        wish = {"name": key("chief"), "lease": lease, "value": key("a")}
        leader = running.call("/v3/election/campaign", wish)["leader"]
        told = running.call("/v3/election/proclaim", {"leader": leader, "value": key("b")})
        running.call("/v3/election/leader", {"name": key("chief")})
        running.call("/v3/kv/compaction", {"revision": told["header"]["revision"]})
        running.call("/v3/maintenance/alarm", {})
    s.facts |= running.facts
    s.path("registry.json").write_text(json.dumps({"tokens": [old, new], "leader": leader}))


def play(s):
    objects(s)
    types(s)
    approvals(s)
    gateway(s)
    observations(s)
