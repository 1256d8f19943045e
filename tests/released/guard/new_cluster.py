"""What a release's own programs must do on a cluster that today's build has founded."""

import shutil
import sys
import tempfile
from pathlib import Path

from clusters import Cluster
from harness import expect
from interface import python_environment


def remote(cluster, build):
    """A client on another host. It has genesis and a key, and has never heard of an epoch."""
    client = Cluster(cluster.work, build)
    client.is_patient = False  # it has the timeouts that a user gets
    client.genesis = Path(shutil.copy(cluster.genesis, tempfile.mkdtemp(dir=cluster.work.dir)))
    client.env |= {"APM2_CLUSTER": str(client.genesis), "APM2_KEY": str(cluster.operator)}
    return client


def expect_defaults(cluster, rules):
    """Today's client finds the manual's defaults in force, and causes no new epoch."""
    client = remote(cluster, cluster.build)
    found = client.ask("governance", "parameters")["parameters"]
    is_default = found["block_cost_max"] >= 240_000 and found["capabilities_max"] >= 16_384
    expect(is_default and found["rules_version"] >= rules, f"the parameters are {found}")
    stated = client.ask("consensus", "genesis", "verify", client.genesis)["parameters"]
    expect(stated and stated.items() <= found.items(), f"genesis verify shows {stated}")
    capabilities = client.ask("capability", "list")["capabilities"]
    expect(len(capabilities) == 1, f"the capabilities are {capabilities}")
    expect_epoch(cluster, 1)


def expect_epoch(cluster, number):
    epoch = cluster.status("n1")["epoch"]
    expect(epoch == number, f"the cluster is in epoch {epoch}")


def observe_for_proofs(cluster, other_key):
    """A set of several pages, a shared sum, a running total, and a decrease."""
    cluster.run("capability", "grant", "add", "--right=observe/*", "--grantee", other_key)
    own = "--id=audited", "--copies=4", "--key", cluster.operator
    for i in range(20):
        cluster.run("observe", "put", f'"{i:50000}"', "--kind=set:s", *own)
    cluster.run("observe", "add", "--kind=counter:n", *own[:-1], other_key)
    cluster.run("observe", "add", "--kind=counter:n", *own)
    cluster.run("observe", "put", "7", "--kind=counter:n", "--instance=w", *own)
    cluster.run("observe", "add", "-400", "--kind=counter:n", *own)


def verify_proofs(cluster, release):
    """Today's command gets the proofs, and both verifiers of the release accept them."""
    work, name, request = cluster.work, "audited", "audited/1"
    folder = Path(tempfile.mkdtemp(dir=work.dir))
    approver, proof = folder / "approver.pem", folder / "proof.json"
    cluster.run("key", "new", "--output", approver)
    cluster.run("approval", "policy", name, "--need", "1", "--approver", approver)
    cluster.run("object", "step", request, "AdjudicationRequested", '{"action": {"n": 1}}')
    cluster.run("approval", "approve", request, "--yes", "--key", approver)
    token = cluster.ask("lease", "issue", name, "--holder", "a", "--ttl", "1h")["token"]
    record = ["--seq", cluster.ask("event", "get", "--token", token)["seq"], "--content"]
    observe_for_proofs(cluster, approver)
    claims = [
        ["--lease", name],
        ["--lease", name, "--party"],
        record,
        [*record, "--party"],
        ["--object", request],
        ["--object", request, "--without-voters"],
        ["--object", request, "--party"],
        ["--observation", "audited", "--kind=set:s"],
        ["--observation", "audited", "--kind=counter:n", "--complete"],
    ]
    for claim in claims:
        cluster.run("proof", "get", *claim, "--output", proof)
        for verifier in ([release.apm2, "proof", "verify"], [sys.executable, "-m", "apm2_proof"]):
            argv = [*verifier, proof, "--genesis", cluster.genesis]
            said = work.run(argv, python_environment(release)).stdout
            expect(said.startswith("valid:"), f"{claim}: {said}")
