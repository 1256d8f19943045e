"""A consortium that 0.5.0 has founded with its default settings, on the way to rules 7."""

import json
import shlex

from harness import expect, wait_until

SPACE = "--namespace", "harbour"
VOTERS = "ann", "bob", "cy"


def as_key(cluster, name):
    return "--cluster", cluster.genesis, "--key", cluster.work.dir / f"harbour-{name}.pem"


def found(old):
    """Members read each other's private names, and a worker those of another application."""
    keys = {name: as_key(old, name)[-1] for name in ("acme", "bolt", "worker", *VOTERS)}
    for path in keys.values():
        old.run("key", "new", "--output", path)
    described = {
        "namespace": SPACE[1],
        "members": {name: str(keys[name]) for name in ("acme", "bolt")},
        "private": [{"prefix": "{member}/", "rights": ["*/*"]}],
        "policies": {"ship": {"need": 2, "approvers": [str(keys[name]) for name in VOTERS]}},
    }
    file = old.work.dir / "harbour.json"
    file.write_text(json.dumps(described))
    approval = "--approve-with", *old.t0
    old.run("namespace", "create", SPACE[1], "--grantee", "t0", "--wait", *approval)
    old.run("namespace", "plan", file, "--yes", *approval)
    old.run("object", "put", "acme/price", "99", *SPACE, *as_key(old, "acme"))
    grant = "capability", "grant", "harbour-worker", "--grantee", keys["worker"]
    old.run(*grant, "--right", "lease/*", "--prefix", "jobs/")
    old.run("object", "put", "settings/db", "dsn")
    voter = old.work.dir / "harbour-voter.pub"
    old.run("gateway", "add", "harbour-voter", "--voter", voter, "--callers", old.dir / "callers")
    old.run("approval", "policy", "harbour-vote", "--need", "1", "--approver", voter)
    request = "object", "step", "ship/1", "AdjudicationRequested", '{"action": {}}'
    old.run(*request, *SPACE, *as_key(old, "acme"))
    for name in "cy", "ann":
        old.run("approval", "approve", "ship/1", "--yes", *SPACE, *as_key(old, name))


def read_beyond(old):
    old.run("object", "get", "acme/price", *SPACE, *as_key(old, "bolt"))
    old.run("object", "get", "settings/db", *as_key(old, "worker"))


def prepare_the_move(cluster):
    """The command lists both readers, and the worker and the voter get what it prints."""
    proposal = cluster.ask("governance", "set-parameter", "rules_version=7")
    readers = proposal["before_the_move"]["readers"]
    found = {(row["namespace"], row["prefix"]): row["needs"] for row in readers}
    expected = {(SPACE[1], "acme/price"), ("kernel", "settings/db")}
    expect(set(found) == expected, f"it lists {readers}")
    expect("readers" in found[SPACE[1], "acme/price"], f"it lists {readers}")
    cluster.run(*shlex.split(found["kernel", "settings/db"])[1:])
    voters = proposal["before_the_move"]["voters"]
    (voter,) = [row for row in voters if "harbour-voter" in row["capability"]]
    cluster.run(*shlex.split(voter["needs"])[1:], "--yes")

    def lists_only_bolt():
        shown = cluster.run("governance", "show", proposal["id"]).stderr
        expect("acme/price" in shown and "settings/db" not in shown, shown)
        expect("harbour-voter" not in shown, shown)

    wait_until(lists_only_bolt)


def expect_closed(old, cluster):
    old.run("object", "get", "acme/price", *SPACE, *as_key(old, "bolt"), code=77)
    old.run("object", "get", "acme/price", *SPACE, *as_key(old, "worker"), code=77)
    old.run("object", "get", "settings/db", *as_key(old, "worker"))
    listed = old.run("object", "list", *SPACE, *as_key(old, "acme")).stdout
    expect("acme/price" in listed and "ship/1" in listed, f"acme lists {listed}")
    listed = old.run("object", "list", *SPACE, *as_key(old, "bolt")).stdout
    expect("acme/price" not in listed, f"bolt lists {listed}")

    old.run("approval", "cancel", "ship/1", *SPACE, *as_key(old, "cy"))
    old.run("approval", "approve", "ship/1", "--yes", *SPACE, *as_key(old, "bob"))
    request = cluster.ask("approval", "show", "ship/1", *SPACE, *as_key(old, "acme"))
    expect(request["state"] == "approved" and request["veto"] is False, f"it is {request}")

    plan = cluster.ask("namespace", "plan", old.work.dir / "harbour.json")
    expect(plan["changes"] == [], f"the same file changes {plan['changes']}")
