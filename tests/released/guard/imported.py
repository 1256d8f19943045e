"""A release's programs on a cluster that has replaced an etcd: founded with `room`, and with
revisions that T0 has raised by a small number. CHANGELOG.md says what they get."""

import json
import sys

from clusters import Cluster
from gateway import PORT, Gateway, key, use_etcd_api, use_native_api
from harness import expect, json_documents
from interface import python_environment

RAISE = 5000
SAFE_RAISE = 10**13


def raise_revisions(cluster):
    """Returns what the command has said to the operator."""
    change = "governance", "set-parameter", f"revisions={RAISE}", "--wait"
    said = cluster.run(*change, "--approve-with", *cluster.t0).stderr
    revision = cluster.ask("object", "put", "raised/mark", "")["revision"]
    expect(RAISE < revision < 2 * RAISE, f"the revision is {revision}")
    return said


def first_change(client, start):
    with client.running("--json", "object", "watch", "raised/k", "--from", start) as watch:
        return json_documents(watch.stdout.readline())[0]


def take_cursor(old):
    revision = old.ask("object", "put", "raised/k", "before")["revision"]
    return first_change(old, revision)["cursor"]


def continue_watches(old, cluster, cursor):
    """The release's cursors from before and after the raise serve it and today's command."""
    revisions = [old.ask("object", "put", "raised/k", value)["revision"] for value in "ab"]
    later = first_change(old, cursor)["cursor"]
    for client in old, cluster:
        found = [first_change(client, start)["value"] for start in (cursor, later, *revisions)]
        expect(found == list("abab"), f"{client.build.apm2} begins with {found}")


def prove_a_listed_record(old):
    """A history's `seq` is a token. It finds its record, and the refused proof names the number."""
    grant = old.ask("lease", "issue", "raised/lease", "--holder", "a", "--ttl", "1h")
    shown = old.ask("lease", "history", "raised/lease")["seq"]
    for option in "--seq", "--token":
        record = old.ask("event", "get", option, shown)
        expect(record["bundle"] == grant["bundle"], f"{option} {shown} is {record}")
    number, file = grant["token"] - RAISE, old.work.dir / "raised.json"
    expect(record["seq"] == number, f"the record is {record}")
    for claim in ("--seq", number), (grant["bundle"],), ("--lease", "raised/lease"):
        old.run("proof", "get", *claim, "--output", file)
        verify = [sys.executable, "-m", "apm2_proof", file, "--genesis", old.genesis]
        old.work.run(verify, python_environment(old.build))
    said = old.run("proof", "get", "--seq", shown, code=1).stderr
    expect(f"token of record {number}" in said, said)


def refuse_a_listed_number_for_good(old, cluster):
    """After the import's jump, no later record gets the number that a history has shown."""
    change = "governance", "set-parameter", f"revisions={SAFE_RAISE}", "--wait"
    cluster.run(*change, "--approve-with", *cluster.t0)
    grant = old.ask("lease", "issue", "raised/safe", "--holder", "a", "--ttl", "1h")
    shown = old.ask("lease", "history", "raised/safe")["seq"]
    expect(SAFE_RAISE < shown < 10 * SAFE_RAISE, f"the history shows {shown}")
    record = old.ask("event", "get", "--seq", shown)
    expect(record["bundle"] == grant["bundle"], f"--seq {shown} is {record}")
    said = old.run("proof", "get", "--seq", shown, code=1).stderr
    expect(f"token of record {record['seq']}" in said, said)
    old.run("proof", "get", "--seq", record["seq"], "--output", old.work.dir / "safe.json")


def approve(old, cluster):
    approver, request = cluster.dir / "team.pem", "raised-policy/1"
    old.run("approval", "policy", "raised-policy", "--need=1", "--approver", approver)
    old.run("object", "step", request, "AdjudicationRequested", '{"action": {}}')
    vote = old.ask("approval", "approve", request, "--yes", "--key", approver)
    record = old.ask("event", "get", "--token", vote["seq"])
    expect(request in json.dumps(record), f"the vote's record is {record}")
    old.run("object", "step", request, "adjudication.Used")


def add_caller(cluster, name, *options):
    folder = "--callers", cluster.dir / "callers"
    return cluster.ask("gateway", "add", name, *folder, *options)["token"]


def use_old_gateway(cluster, release):
    token = add_caller(cluster, "app")
    with Gateway(Cluster(cluster.work, release), f"{cluster.net}.1", token) as gateway:
        use_native_api(gateway)
        use_etcd_api(gateway)
        puts = [gateway.call("/v3/kv/put", {"key": key("k"), "value": key(v)}) for v in "ab"]
        start = {"key": key("k"), "start_revision": puts[1]["header"]["revision"]}
        told = gateway.call("/v3/watch", {"create_request": start}, n_lines=2)
        event = told["result"]["events"][0]
        expect(event["kv"]["value"] == key("b"), f"the watch begins with {event}")


def bound_gateway(cluster, build, name):
    add_caller(cluster, name, "--leases-max=1")
    return Gateway(Cluster(cluster.work, build), f"{cluster.net}.1", None, bound_to=name)


def stay_healthy_when_full(gateway):
    """A probe must not take away the gateway through which the caller has to delete."""
    with gateway.answer(PORT, "/v3/kv/put", {"key": key("k"), "value": key("x" * 9000)}) as answer:
        expect(b"space exceeded" in answer.read(), "the quota has room")
    expect(gateway.call("/health")["health"] == "true", "it is not healthy")


def go_on_with_an_outdated_token(gateway):
    credentials = {"name": gateway.bound_to, "password": "apm2_" + "0" * 48}
    with gateway.answer(PORT, "/v3/auth/authenticate", credentials) as answer:
        said = answer.read().decode()
    expect("authentication is not enabled" in said, said)
