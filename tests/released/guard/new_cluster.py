"""What a release's own programs must do on a cluster that today's build has founded."""

import json
import shutil
import sys
import tempfile
from pathlib import Path

from clusters import Cluster
from harness import expect, wait_until
from interface import python_environment


def remote(cluster, build):
    """A client on another host. It has genesis and a key, and has never heard of an epoch."""
    client = Cluster(cluster.work, build)
    client.genesis = Path(shutil.copy(cluster.genesis, tempfile.mkdtemp(dir=cluster.work.dir)))
    client.env |= {"APM2_CLUSTER": str(client.genesis), "APM2_KEY": str(cluster.operator)}
    return client


def expect_oldest_form(cluster, oldest):
    """The default genesis stays within that of the first release, whose defaults were its bounds.

    This needs no released program, so it runs for every change.
    """
    folder = Path(tempfile.mkdtemp(dir=cluster.work.dir))
    oldest.unpack(folder, ["cluster"])
    old = json.loads((folder / "cluster/genesis.json").read_text())
    new = json.loads(cluster.genesis.read_text())
    expect(new.keys() == old.keys(), f"its members are {list(new)}")
    for name in ("rules_version", "schemas"):
        expect(new[name] == old[name], f"{name} is {new[name]}")
    for name in ("validators", "actors"):
        expect(all(row.keys() == old[name][0].keys() for row in new[name]), f"{name} differ")
    stated = new["parameters"]
    expect(stated.keys() == old["parameters"].keys(), f"its parameters are {list(stated)}")
    for name, value in stated.items():
        expect(value <= old["parameters"][name], f"{name} is {value}")
    expect(len(new["actors"]) > stated["capabilities_max"], "a released node would start with it")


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


def observe_for_proofs(cluster, other_key, rules):
    """A set of several pages, a shared sum, a running total, and under rules 5 a decrease."""
    cluster.run("capability", "grant", f"add{rules}", "--right=observe/*", "--grantee", other_key)
    own = "--id=audited", "--copies=4", "--key", cluster.operator
    for i in range(20):
        cluster.run("observe", "put", f'"{i:50000}"', "--kind=set:s", *own)
    cluster.run("observe", "add", "--kind=counter:n", *own[:-1], other_key)
    cluster.run("observe", "add", "--kind=counter:n", *own)
    cluster.run("observe", "put", "7", "--kind=counter:n", "--instance=w", *own)
    lower = "observe", "add", "-400", "--kind=counter:n", *own
    complete = "proof", "get", "--observation=audited", "--kind=counter:n", "--complete"
    for words in lower, complete:
        said = cluster.run(*words, code=0 if rules >= 5 else 1).stderr
        expect(rules >= 5 or "version 5 of the rules" in said, said)


def verify_proofs(cluster, release, fixture, rules=5):
    """Today's command gets the proofs, and both verifiers of the release accept them."""
    work, name, request = cluster.work, f"audited{rules}", f"audited{rules}/1"
    folder = Path(tempfile.mkdtemp(dir=work.dir))
    approver, proof = folder / "approver.pem", folder / "proof.json"
    cluster.run("key", "new", "--output", approver)
    cluster.run("approval", "policy", name, "--need", "1", "--approver", approver)
    cluster.run("object", "step", request, "AdjudicationRequested", '{"action": {"n": 1}}')
    cluster.run("approval", "approve", request, "--yes", "--key", approver)
    token = cluster.ask("lease", "issue", name, "--holder", "a", "--ttl", "1h")["token"]
    claims = [
        ["--lease", name],
        ["--seq", cluster.ask("event", "get", "--token", token)["seq"], "--content"],
        ["--object", request, "--without-voters"],
    ]
    if fixture.is_of_0_3:
        claims.append(["--object", request])
        observe_for_proofs(cluster, approver, rules)
        claims.append(["--observation", "audited"])
    if fixture.is_of_0_4:
        claims.append(["--lease", name, "--party"])
        claims.append(["--observation", "audited", "--kind=counter:n", "--complete"])
    if fixture.is_of_0_5:
        claims += [["--object", request, "--party"], [*claims[1], "--party"]]
    for claim in claims:
        cluster.run("proof", "get", *claim, "--output", proof)
        for verifier in ([release.apm2, "proof", "verify"], [sys.executable, "-m", "apm2_proof"]):
            argv = [*verifier, proof, "--genesis", cluster.genesis]
            said = work.run(argv, python_environment(release)).stdout
            expect(said.startswith("valid:"), f"{claim}: {said}")


def meet_groups(cluster, release):
    """The release's command passes over a policy that has or has had groups, and uses another."""
    old, folder = remote(cluster, release), Path(tempfile.mkdtemp(dir=cluster.work.dir))
    ann, bob, cat = keys = [folder / f"{name}.pem" for name in ("ann", "bob", "cat")]
    for key in keys:
        cluster.run("key", "new", "--output", key)
    plain = "--need=1", f"--approver={ann}"
    groups = "--group=a", f"--approver={ann}", f"--approver={bob}", "--group=c", f"--approver={cat}"
    cluster.run("approval", "policy", "grouped", "--need=2", *groups)
    old.run("approval", "policy", "plain", *plain)
    for client, request in (cluster, "grouped/1"), (old, "plain/1"):
        client.run("object", "step", request, "AdjudicationRequested", '{"action": {}}')
        client.run("approval", "approve", request, "--yes", "--key", ann)
    cluster.run("approval", "approve", "grouped/1", "--yes", "--key", bob, code=1)
    proof = old.run("proof", "get", "--object=grouped/1", "--output", folder / "proof.json").stdout
    expect("state pending" in proof and "1 of 2 approvals" in proof, proof)

    def expect_lists():
        for word, member in ("policy", "policies"), ("list", "approvals"):
            names = [row["policy"] for row in old.ask("approval", word)[member]]
            expect("plain" in names and "grouped" not in names, f"its {member} are {names}")
        types = old.run("schema", "list").stdout
        expect("plain/" in types and "grouped/" in types, types)

    expect_lists()
    for key in bob, cat:
        cluster.run("approval", "approve-policy", "grouped", *plain, "--key", key)
    cluster.run("approval", "policy", "grouped", *plain)
    expect_lists()


def expect_node_refuses(cluster, release):
    """The release's consensus is started in the place of n4's, and ends by itself."""
    cluster.run("service", "stop", "consensus", "--node", "n4")
    lines = (cluster.dir / "n4/apm2.yaml").read_text().splitlines(True)
    known = ("node:", "address:", "listen:", "health_address:")
    known += ("genesis:", "key_file:", "database:", "run_dir:", "data_dir:")
    config = cluster.work.dir / "released.yaml"
    config.write_text("".join(line for line in lines if line.startswith(known)))
    argv = [release.program("consensus", "apm2-consensus"), "--config", config]
    try:
        said = cluster.work.run(argv, code=78, timeout=60).stderr
    finally:
        wait_until(lambda: cluster.run("service", "start", "consensus", "--node", "n4"))
    expect("do not fit its limits" in said, f"it ended for another reason: {said}")
