"""What the drill does to the cluster, to processes and to the network."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import urllib.request

from checker import Failure

APM2, NET = os.environ["APM2_BIN"], os.environ["E2E_NET"]
CLUSTER = pathlib.Path(os.environ["APM2_CLUSTER"])
PATIENCE_S = int(os.environ.get("E2E_PATIENCE_S", 90))
NODES = ["n1", "n2", "n3", "n4"]
PREFIX = "locks/"


def run(*words, allowed=(0,), **options):
    done = subprocess.run(words, capture_output=True, text=True, **options)
    if done.returncode not in allowed:
        raise Failure(f"{' '.join(words)} exits with {done.returncode}: {done.stderr[:400]}")
    return done


def apm2(*words, **options):
    return run(APM2, "--timeout", f"{PATIENCE_S}s", *words, **options)


def is_admitted(token):
    words = "fence", "run", "fenced", "--token", str(token), "--", "true"
    return run(APM2, *words, allowed=(0, 75)).returncode == 0


# ---- identities ----


def add_key(name):
    """Returns the variables with which a contender acts as it."""
    key = f"{name}.pem"
    apm2("key", "new", "--output", key)
    apm2("capability", "grant", name, "--grantee", key, "--right", "lease/*", "--prefix", PREFIX)
    return {"APM2_CLUSTER": str(CLUSTER / "genesis.json"), "APM2_KEY": key}


def add_caller(name):
    added = json.loads(apm2("gateway", "add", name, "--prefix", PREFIX, "--json").stdout)
    return {"ETCDCTL_USER": f"{name}:{added['token']}"}


# ---- gateways ----


def gateway_url(node):
    return f"http://{NET}.{node[1:]}:2379"


def await_gateway(node, callers):
    """Until it accepts each of the callers."""
    end = time.monotonic() + PATIENCE_S
    for caller in callers:
        headers = {"Authorization": f"Bearer {caller['ETCDCTL_USER'].split(':')[1]}"}
        request = urllib.request.Request(f"{gateway_url(node)}/v1/caller", headers=headers)
        while not answers(request):
            if time.monotonic() > end:
                raise Failure(f"the gateway of {node} does not answer")
            time.sleep(0.05)


def answers(request):
    try:
        with urllib.request.urlopen(request, timeout=PATIENCE_S):
            return True
    except OSError:
        return False


def kill_gateway(node):
    """The supervisor starts it again."""
    nodes = json.loads(apm2("dev", "status", "--json", allowed=range(5)).stdout)["nodes"]
    (services,) = (each["services"] for each in nodes if each["name"] == node)
    (pid,) = (each["pid"] for each in services if each["service"] == "gateway")
    if pid <= 1:  # 0 would mean our own process group
        raise Failure(f"the gateway of {node} is not running")
    os.kill(pid, signal.SIGKILL)


# ---- snapshots ----


def take_snapshot():
    apm2("dev", "down", *NODES)
    os.mkdir("snapshot")
    run("cp", "-a", *(str(CLUSTER / node) for node in NODES), "snapshot")
    apm2("dev", "restart")
    # The restore has to lose more records than the contenders add before their next grant.
    events = run(str(pathlib.Path(__file__).parents[1] / "events.sh"), "300", "lost").stdout
    apm2("event", "submit", "-", input=events, allowed=(0, 1))


def put_back_snapshot():
    """Leaves the nodes stopped. Their logs stay, for the test's verdict."""
    apm2("dev", "down", *NODES)
    for node in NODES:
        for entry in pathlib.Path("snapshot", node).iterdir():
            if entry.name != "log" and entry.is_dir():
                shutil.rmtree(CLUSTER / node / entry.name)
                run("cp", "-a", str(entry), str(CLUSTER / node))


# ---- the network ----


def descends_from(pid, ancestor):
    with contextlib.suppress(OSError):
        while pid not in (0, ancestor):
            pid = int(pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")")[-1].split()[1])
    return pid == ancestor


@contextlib.contextmanager
def connections_forgotten(pid):
    """Drops all packets of the present connections of a process and its descendants."""
    if "E2E_HAS_OWN_NETWORK" not in os.environ:
        raise Failure("the ending `nat` needs a network namespace of the test's own")
    sockets = run("ss", "-4tnpH", "state", "established").stdout
    found = re.findall(r"(\S+):(\d+) +(\S+):(\d+) +users:.*?pid=(\d+)", sockets)
    own = [ends[:4] for ends in found if descends_from(int(ends[4]), pid)]
    if not own:
        raise Failure("the holder has no connection that a NAT could forget")
    rules = ["table ip nat_drill { chain in { type filter hook input priority 0; }; }"]
    for ends in own:
        for way in ends, ends[2:] + ends[:2]:
            match = "ip saddr {} tcp sport {} ip daddr {} tcp dport {}".format(*way)
            rules.append(f"add rule ip nat_drill in {match} drop")
    run("nft", "-f", "-", input="\n".join(rules) + "\n")
    try:
        yield
    finally:
        run("nft", "delete table ip nat_drill")
