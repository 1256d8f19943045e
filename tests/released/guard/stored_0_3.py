"""What fixtures under rules 4 hold, beside what `stored` and `stored_0_2` open."""

import json

from gateway import Gateway, key
from harness import expect, wait_until
from programs import run_python_code
from scenario_0_3 import LARGE_NAME, LARGE_VALUE, LOG, expect_rows

PROOFS = [f"cluster/proofs/{name}.json" for name in ("approval", "observation")]

FILE_QUESTIONS = [f"proof verify {file} --genesis cluster/genesis.json" for file in PROOFS]
CLUSTER_QUESTIONS = ["key name", "approval policy release", "observe list --reports"]


def use_objects_and_types(cluster):
    expect(cluster.ask("object", "get", LARGE_NAME)["value"] == LARGE_VALUE, "another large value")
    cluster.run("object", "step", "letters/2", "post.letter.Sent", '{"to": "ba@c"}')
    for step in [("letters/3", "post.letter.Sent", "{}"), ("cards/2", "post.card.Sent", "{}")]:
        expect(cluster.run("object", "step", *step, code=None).returncode != 0, f"{step} is taken")


def vote_again(cluster):
    use = ["object", "step", "release/retracted", "adjudication.Used"]
    cluster.run(*use, code=1)
    cluster.run("approval", "approve", use[2], "--yes", "--key", cluster.dir / "carol.pem")
    cluster.run(*use)


def continue_observations(cluster):
    """The stored request id still counts once, and the next anchor builds on the stored one."""
    add = ["observe", "add", "--id", "jobs/1", "--kind", "counter:rows", "--key", cluster.operator]
    wait_until(lambda: expect_rows(cluster, 123))
    cluster.run(*add, "3", "--request-id", "last", "--copies", "4")
    cluster.run(*add, "4000", "--copies", "4")
    cluster.run("observe", "anchor", "--node", "n1")
    wait_until(lambda: expect_rows(cluster, 4123))
    kinds = {row["kind"] for row in cluster.ask("observe", "get", "jobs/1")["values"]}
    expect(kinds == {"Progress", "once:end", "Log", "counter:rows"}, f"the kinds are {kinds}")
    copy = cluster.work.dir / "job.log"
    cluster.run("observe", "get", "jobs/1", "--kind", "Log", "--output", copy)
    expect(copy.read_text() == LOG, "another file")


def verify_proofs_in_python(cluster):
    for file in PROOFS:
        verify = ["-m", "apm2_proof", file, "--genesis", cluster.genesis]
        run_python_code(cluster, cluster.build, *verify)


def serve_both_tokens(cluster):
    stored = json.loads((cluster.dir / "registry.json").read_text())
    for token in stored["tokens"]:
        with Gateway(cluster, f"{cluster.net}.1", token) as gateway:
            found = gateway.call("/v3/election/leader", {"name": key("chief")})["kv"]
            expect(found["value"] == key("b"), f"the leader is {found}")
            compacted = {"key": found["key"], "revision": stored["leader"]["rev"]}
            gateway.call("/v3/kv/range", compacted, 400)


CHECKS = {
    "its large objects and its changed and retired types hold": use_objects_and_types,
    "a retracted vote is given again": vote_again,
    "its anchored and later observations go on": continue_observations,
    "its proofs of rules 4 verify in Python": verify_proofs_in_python,
    "a gateway accepts both stored tokens": serve_both_tokens,
}
