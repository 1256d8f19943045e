"""What really goes wrong before each alert. The first line of each says it in the log.

Each is a context: the fault begins on the way in, lasts, and is mended on the way out. What only
software can do wrong, two modules do in the node's programs: tests/e2e/trouble.c and crooked.c.
"""
import contextlib
import json
import pathlib
import struct
import subprocess
import threading
import time

HOSTILE = pathlib.Path(__file__).resolve().parents[3] / "build/tests/e2e/hostile"
TROUBLE, TRICK = "/etc/apm2/trouble", "/etc/apm2/trick"
STANDS_STILL_S, BETWEEN_S = 3, 2
SLOW_DISK_MS = 250
CLOCK_AHEAD_MS = 40000
N_CONFLICTS = 130
ACT_LIMIT_S = 60


def validators(hosts):
    """Those at work, as any of them sees it."""
    for host in hosts.values():
        code, output = host.type("apm2 --timeout 2s consensus validators --json 2>/dev/null")
        if code in (0, 2) and output.startswith("{"):
            ids = [v["id"] for v in json.loads(output)["validators"]]
            return [hosts[id] for id in ids if id in hosts]
    raise RuntimeError("no validator answers")


def leader(hosts):
    for host in hosts.values():
        code, output = host.type("apm2 --timeout 2s consensus status --json 2>/dev/null")
        if code in (0, 2) and output.startswith("{"):
            return hosts[json.loads(output)["leader_id"]]
    raise RuntimeError("no validator answers")


@contextlib.contextmanager
def again_and_again(act):
    """Runs it in the background until the fault is mended."""
    is_over = threading.Event()

    def go_on():
        while not is_over.is_set():
            act()
            is_over.wait(BETWEEN_S)

    thread = threading.Thread(target=go_on)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def set_trouble(host, sync_ms=0, clock_ms=0):
    with open(host.path(TROUBLE), "r+b") as file:
        file.write(struct.pack("<ii", sync_ms, clock_ms // 1000))


def leaders_stand_still(hosts):
    """The leader stands still for 3 s, again and again, as a virtual machine does that is moved."""
    def stand_still():
        host = leader(hosts)
        pid = host.do("apm2 service list --json | "
                      "jq -r '.nodes[0].services[] | select(.service == \"consensus\").pid'")
        host.do(f"kill -STOP {pid}; sleep {STANDS_STILL_S}; kill -CONT {pid}")
    return again_and_again(stand_still)


@contextlib.contextmanager
def two_are_away(hosts):
    """The node n3 is switched off, and the network cable of n4 is pulled."""
    hosts["n3"].do("systemctl stop apm2d")
    hosts["n4"].set_link("down")
    try:
        yield
    finally:
        hosts["n4"].set_link("up")


@contextlib.contextmanager
def disks_are_slow(hosts):
    """Each write to a disk takes 250 ms longer, on all hosts."""
    for host in hosts.values():
        set_trouble(host, sync_ms=SLOW_DISK_MS)
    try:
        yield
    finally:
        for host in hosts.values():
            set_trouble(host)


@contextlib.contextmanager
def key_is_stolen(hosts):
    """Somebody has the keys of n4, and signs two votes at one rank with them."""
    thief = hosts["n4"]
    status = json.loads(hosts["n1"].type("apm2 consensus status --json")[1])
    thief.do("systemctl stop apm2d")
    subprocess.run([HOSTILE, thief.path("/etc/apm2/genesis.json"),
                    thief.path("/etc/apm2/keys/n4.pem"), "equivocation"],
                   env={"HOSTILE_TERM": str(status["term"])}, check=True,
                   stdout=subprocess.DEVNULL, timeout=ACT_LIMIT_S)
    yield


@contextlib.contextmanager
def both_sides_write(hosts):
    """n3 is cut off for a moment, while both sides change the same objects."""
    write = (f"for i in $(seq {N_CONFLICTS}); do apm2 observe put --kind Place --id object-$i "
             "\"$i$(hostname | tr -d n)\" || exit; done")
    hosts["n3"].set_link("down")
    hosts["n3"].do(write)
    hosts["n1"].do(write)
    hosts["n3"].set_link("up")
    yield


@contextlib.contextmanager
def proposals_vanish(hosts):
    """Proposals do not arrive and everything else does, as where a tunnel drops long packets."""
    there = validators(hosts)
    for host in there:
        host.write(TRICK, "mute")
    try:
        yield
    finally:
        for host in there:
            host.write(TRICK, "none")


@contextlib.contextmanager
def clock_is_ahead(hosts):
    """The clock of n2 is 40 s ahead, its blocks have wrong times, and it leads again and again."""
    set_trouble(hosts["n2"], clock_ms=CLOCK_AHEAD_MS)
    hosts["n2"].write(TRICK, "backdate")
    try:
        lead = "apm2 consensus transfer-leadership --to n2"
        with again_and_again(lambda: hosts["n1"].type(lead)):
            yield
    finally:
        hosts["n2"].write(TRICK, "none")
        set_trouble(hosts["n2"])


@contextlib.contextmanager
def table_is_emptied(hosts):
    """A type is registered, and then somebody empties the table of schemas on n3."""
    hosts["n1"].do("apm2 schema register work --prefix work/ --key ~/operator.pem")
    hosts["n3"].do("apm2 schema show work && cd / && "
                   "runuser -u postgres -- psql apm2 -c 'DELETE FROM schema_text'")
    yield


FAULTS = {
    "ConsensusNoLeader": leaders_stand_still,
    "ConsensusQuorumLost": two_are_away,
    "HighFinalizationLatency": disks_are_slow,
    "ByzantineFaultDetected": key_is_stolen,
    "AntiEntropyDivergence": both_sides_write,
    "ConsensusStalled": proposals_vanish,
    "HighProposalRejectionRate": clock_is_ahead,
    "SchemaRegistryEmpty": table_is_emptied,
}
