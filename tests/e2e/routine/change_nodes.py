"""Operations on a node's processes and storage. One node at a time is away."""

import os
import signal

from change_gateways import restart_gateways
from consortium import require, until

KEEP_LITTLE = {
    "state_interval": 20,
    "ledger_retention": "1ms",
    "ledger_min_age": "0s",
    "ledger_min_blocks": 0,
    "ledger_refill": "false",
}

# ---- processes ----


def restart_service(drill, node, *services):
    drill.site.on_node(node, "service restart", *services)
    drill.site.await_nodes()
    drill.settle()


def restart_consensus(drill):
    for node in drill.site.shuffled_nodes():
        restart_service(drill, node, "consensus")


def restart_other_services(drill):
    """Clients talk to anti-entropy too, so it restarts on every node."""
    site = drill.site
    for service in "schema-registry", "byzantine-monitor", "metrics-exporter":
        site.on_node(site.any_node(), "service restart", service)
    for node in site.shuffled_nodes():
        site.on_node(node, "service restart", "anti-entropy")
        drill.settle()


def restart_postgresql(drill):
    """On the leader and on another node. The supervisor starts it again."""
    site = drill.site
    leader = site.leader()
    for node in leader, site.any_node(but=leader):
        old = site.signal(node, "postgresql", signal.SIGINT)

        def is_back(node=node, old=old):
            service = site.service(node, "postgresql")
            return service["state"] == "up" and service["pid"] != old

        until(f"PostgreSQL of {node} is back", is_back)
        site.await_nodes()
        drill.settle()


def stop_and_start_services(drill):
    site = drill.site
    leader = site.leader()
    site.on_node(leader, "service stop")
    drill.settle()
    site.on_node(leader, "service start")
    site.await_nodes()


def restart_host(drill):
    site = drill.site
    node = site.any_node()
    site.on_node(node, "dev down", node)
    drill.settle()
    site.on_node(node, "dev restart", node)
    site.await_nodes()


def migrate_database(drill):
    """The schema is the newest already. tests/released has the steps between two versions."""
    node = drill.site.leader()
    drill.site.on_node(node, "db migrate", "--config", drill.site.config(node))


def restore_schemas(drill):
    node = drill.site.any_node()
    drill.site.on_node(node, "schema handshake", "--peer", drill.site.any_node(but=node))


def anchor_observations(drill):
    site, node = drill.site, drill.site.any_node()

    def is_anchored():
        """A validator that has only just joined refuses until it has the observations."""
        done = site.attempt(site.dir, "observe anchor", "--node", node, "--timeout", "60s")
        require(done.returncode == 0 or "the anchored observations" in done.stderr, done.stderr)
        return done.returncode == 0

    until(f"{node} has an anchor made", is_anchored, pause_s=1)


# ---- the ledger ----


def configure(site, node, **settings):
    """These replace the settings of the last call, and take effect by a reload."""
    log = site.dir / node / "log/consensus.log"
    folder = site.dir / node / "conf.d"
    folder.mkdir(exist_ok=True)
    lines = [f'{name}: "{value}"\n' for name, value in settings.items()]
    (folder / "drill.yaml").write_text("".join(lines) or "ledger_retention: all\n")
    n_reloads = log.read_text().count("event=reloaded")
    site.signal(node, "consensus", signal.SIGHUP)
    until(f"{node} reloads", lambda: log.read_text().count("event=reloaded") > n_reloads)


def prune_beyond(site, node, height):
    def has_pruned():
        site.attempt(site.dir, "ledger prune", "--node", node)
        return site.status(node)["history"]["floor"] > height

    until(f"{node} has pruned block {height}", has_pruned, 0.5)


def prune_and_refill(drill):
    """All nodes prune while one is stopped, which then continues from a state.

    The gateways restart on the pruned ledgers. An archive and the peers bring the history back.
    """
    site = drill.site
    late, keeper, *others = site.shuffled_nodes()
    archive = site.dir / keeper / "data" / site.unique("archive")
    archive.mkdir()
    owner = archive.parent.stat()
    os.chown(archive, owner.st_uid, owner.st_gid)
    site.on_node(late, "service stop", "consensus")
    missed = site.status(keeper)["height"] + 1
    configure(site, keeper, **KEEP_LITTLE, ledger_archive=archive)
    for node in others:
        configure(site, node, **KEEP_LITTLE)
    for node in *others, keeper:
        prune_beyond(site, node, missed)
    for node in *others, keeper:
        configure(site, node, ledger_refill="false")
    restart_gateways(drill)

    site.attempt(site.dir, "service start", "--node", late, "consensus", "--timeout", "1s")
    until(f"{late} asks for its operator", lambda: "from-state" in str(site.status(late)))
    site.on_node(late, "sync from-state")
    site.await_nodes()
    drill.settle()
    for node in keeper, *others, late:
        configure(site, node)
        site.on_node(node, "ledger refill", *([archive] if node == keeper else []))


def repair_ledger(drill):
    """This plays a failing disk."""
    site = drill.site
    node = site.any_node()
    damaged = site.query(
        node,
        """UPDATE block SET bundles = set_byte(bundles, 9, get_byte(bundles, 9) # 1)
        WHERE height = (SELECT max(height) FROM block WHERE n_bundles > 0
            AND height < (SELECT max(height) - 10 FROM committed)) RETURNING height""",
    )
    require(damaged, "no block was damaged")
    site.on_node(node, "ledger repair")
    site.await_nodes()
