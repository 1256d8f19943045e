"""A released command as the signer and the proposer, while T0 takes signatures back."""

from clusters import Cluster
from harness import expect, wait_until


def half_signed(proposer, signer, name):
    """The file of a proposal for the namespace `name`, with two of the three signatures."""
    file = proposer.work.dir / f"{name}.json"
    proposal = proposer.ask("namespace", "create", name, "--grantee", proposer.operator)["id"]
    wait_until(lambda: proposer.run("governance", "show", proposal, "--output", file))
    for key in proposer.t0[:2]:
        signer.run("governance", "sign", file, "--key", key)
    return file


def take_signatures_back(cluster, release):
    old = Cluster(cluster.work, release)
    bound = half_signed(cluster, old, "bound")
    unbound = half_signed(old, old, "unbound")
    voided = half_signed(old, old, "voided")
    cluster.run("governance", "withdraw", voided, "--approve-with", *cluster.t0)
    keys = [f"--t0-key={key}" for key in cluster.t0]
    lower = ["governance", "replace-t0", *keys, "--threshold", "2", "--approve-with", *cluster.t0]
    warning = cluster.run(*lower).stderr
    expect("STAYS VALID: create namespace unbound" in warning, warning)
    for file in bound, voided:
        old.run("governance", "submit", file, code=1)
    old.run("governance", "submit", unbound)

    def only_the_unbound_one_is_in_force():
        names = {space["name"] for space in cluster.ask("namespace", "list")["namespaces"]}
        expect(names & {"bound", "unbound", "voided"} == {"unbound"}, f"the namespaces are {names}")

    wait_until(only_the_unbound_one_is_in_force)
