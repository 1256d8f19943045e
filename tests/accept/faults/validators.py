"""Faults of a validator's clock and identity, and a cluster that has no room left."""

import json
import re
import shutil
import signal

from cluster import APM2, NET, OBJECTS_MAX, PEER, VICTIM, Failure, json_in, run, send, until

CLONE = f"{NET}.14"
OBJECTS_IN_EVENT = 16


def clock_wrong(cluster, victims, ahead_s):
    for node in victims:
        cluster.set_clock(node, ahead_s)
    yield
    for node in victims:
        cluster.set_clock(node, 0)


def cloned(cluster, victims):
    """A copy of the victim's machine runs beside it, at another address."""
    own, copy = cluster.dir / VICTIM, cluster.work / "clone"
    cluster.apm2(VICTIM, "service stop")
    for folder in "keys", "data":
        shutil.copytree(own / folder, copy / folder)
    cluster.sql(VICTIM, "CREATE DATABASE clone TEMPLATE apm2 OWNER apm2")
    cluster.sql(VICTIM, "ALTER SYSTEM SET max_connections = 40")
    cluster.restart(VICTIM)
    (copy / "run").mkdir(0o700)
    settings = re.sub(rf"{own}/(keys|data|run)", rf"{copy}/\1", (own / "apm2.yaml").read_text())
    settings = re.sub(r"(?m)^(listen|health_address):.*", rf"\1: {CLONE}", settings)
    (copy / "apm2.yaml").write_text(settings.replace("dbname=apm2", "dbname=clone"))
    program = APM2.parents[1] / "apm2d/apm2d"
    clone = cluster.start("clone", program, "--config", copy / "apm2.yaml")
    yield
    clone.terminate()
    clone.wait()


def approve(cluster, node, printed):
    """T0 approves the proposal that a command has made."""
    proposal = re.search(r"governance (?:approve|show) (\w+)", printed)
    if proposal is None:
        raise Failure(f"the command has made no proposal: {printed.strip()[-300:]}")
    cluster.apm2(node, "governance approve --yes", proposal[1], *cluster.approvals())


def observer(cluster, victims):
    """Its safety file is lost, as after its files were restored from a backup."""
    cluster.apm2(VICTIM, "service stop consensus")
    (cluster.dir / VICTIM / "keys" / f"{VICTIM}.safety").unlink()
    cluster.try_apm2(VICTIM, "--timeout 1s service start consensus")
    yield
    approve(cluster, VICTIM, cluster.apm2(VICTIM, "consensus reinstate --yes --id", VICTIM))


def store_full(cluster, victims):
    n_used = json_in(cluster.apm2(PEER, "governance parameters --json"))["used"]["objects_max"]
    changes = [{"name": f"full/{i}", "value": "01"} for i in range(OBJECTS_MAX - n_used)]
    with open(cluster.work / "events", "w") as file:
        for i in range(0, len(changes), OBJECTS_IN_EVENT):
            payload = {"changes": changes[i : i + OBJECTS_IN_EVENT]}
            print(json.dumps({"type": "ObjectsChanged", "payload": payload}), file=file)
    cluster.apm2(PEER, "--timeout 100s event submit --bundle 50 --window 1", file.name)
    if "STATE_FULL" not in (refusal := cluster.try_apm2(PEER, "object put one-more 1")[1]):
        raise Failure(f"the store is not full: {refusal}")
    trial = yield
    approve(cluster, trial.witness, trial.printed)


def set_share(cluster, size):
    for node in cluster.nodes:
        cluster.configure(node, "share", author_share=size)
        send(cluster.pid(node, "anti-entropy"), signal.SIGHUP)


def share_full(cluster, victims):
    set_share(cluster, "1MiB")
    value, names = json.dumps("x" * 30000), iter(range(10000))

    def is_refused():
        line = APM2, "--node", VICTIM, "observe", "put", value, "--kind=Large", "--trust-node"
        try:
            run(*line, "--id", next(names))
        except Failure:
            return True
        return False

    until("the share is full", is_refused, 0)
    yield
    set_share(cluster, "4GiB")
