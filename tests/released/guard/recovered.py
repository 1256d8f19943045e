"""Every host of a release's cluster is lost. Its backup, genesis and T0 keys bring it back."""

import shutil

from clusters import RestoredCluster
from harness import Workspace, expect, wait_until


def restore_node(cluster, node):
    """With new keys, and an empty database and data directory."""
    for folder in ("keys", "data"):
        shutil.rmtree(cluster.dir / node / folder)
        (cluster.dir / node / folder).mkdir(0o700)
    config = cluster.config(node)
    empty = cluster.postgres.create(f"new_{node}")
    config.write_text(config.read_text().replace(cluster.postgres.conninfo(node), empty))
    backup = cluster.dir / "backup.db"
    restored = cluster.ask("node", "restore", backup, "--genesis", cluster.genesis, "--node", node)
    cluster.start(node, cluster.build)
    return restored


def recover(cluster):
    restored = [restore_node(cluster, node) for node in cluster.nodes]
    for node in cluster.nodes:
        wait_until(lambda n=node: expect(cluster.status(n)["height"] == restored[0]["height"], n))
    cards = [f"--card={node['card']}" for node in restored]
    cluster.run("consensus", "recover", "--yes", *cards, "--approve-with", *cluster.t0)
    return restored[0]["address"]


def use_as_client(cluster, client, address):
    """`client` is a build, which has only genesis and one address."""
    genesis = shutil.copy(cluster.genesis, cluster.work.dir / "genesis.json")
    env = cluster.env | {"APM2_CLUSTER": str(genesis), "APM2_KEY": str(cluster.operator)}

    def run(*args):
        return cluster.work.run([client.apm2, *args], env).stdout

    run("consensus", "find", address)
    expect("db/primary" in run("lease", "list"), "the backup's lease is gone")
    token = int(run("lease", "hold", "recovered", "--", "printenv", "APM2_LEASE_TOKEN"))
    expect(10**15 < token < 2**53, f"the token is {token}")
    expect("LeaseIssued" in run("event", "get", "--seq", str(token)), "the token has no record")
    run("fence", "run", "--token", str(token), cluster.work.dir, "--", "true")


def check_recovery(report, build, fixture, client=None):
    """The build recovers the cluster. `client` is another build whose command then uses it."""
    with Workspace() as work:
        with report.step(f"{fixture.name}: its backup is recovered onto new keys"):
            work.set_clock(fixture.made_s + 60)
            cluster = RestoredCluster(work, build, fixture)
            address = recover(cluster)
            height = cluster.wait_for_agreement(cluster.nodes)
            cluster.verify_chain(cluster.nodes[-1], height)
        with report.check(f"{fixture.name}: a client finds the recovered cluster"):
            use_as_client(cluster, client or build, address)
