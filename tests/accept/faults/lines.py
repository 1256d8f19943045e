"""Faults of the lines between validators. They need the shape `with_lines`."""

import contextlib
import os
import time

from cluster import APM2, PEER, VICTIM, run
from load import again_and_again
from network import firewall

AWAY_S, BACK_S = 3, 6
LINE = "500kbit"
VALUE_BYTES = 200_000  # A client stores one each second, which is three times what LINE carries.


def make_lines(cluster):
    """Packets get the size that they have on Ethernet, and the address of their sender."""
    run("ip", "link", "set", "lo", "mtu", "1500", "gso_max_segs", "1")
    os.environ["TROUBLE_OWN_ADDRESSES"] = "1"
    cluster.up()


def from_to(cluster, senders, receivers):
    sources, targets = (", ".join(map(cluster.address, each)) for each in (senders, receivers))
    return f"ip saddr {{ {sources} }} ip daddr {{ {targets} }}"


def both_ways(cluster, others):
    return from_to(cluster, others, [VICTIM]), from_to(cluster, [VICTIM], others)


def all_links(cluster):
    return both_ways(cluster, [node for node in cluster.nodes if node != VICTIM])


def link_cut(cluster, victims):
    with firewall(f"{packets} drop" for packets in both_ways(cluster, [PEER])):
        yield


def link_cut_one_way(cluster, victims):
    """The victim can still connect to the peer."""
    with firewall([f"{from_to(cluster, [PEER], victims)} tcp dport 9090-9097 drop"]):
        yield


def long_packets_lost(cluster, victims):
    with firewall(f"{packets} meta length > 1400 drop" for packets in all_links(cluster)):
        yield


def connections_forgotten(cluster, victims):
    """As a NAT does that restarts: only connections that begin afterwards carry anything."""
    silence = [f"{packets} ct mark 0 drop" for packets in all_links(cluster)]
    with firewall(["tcp flags syn ct mark set 1", *silence]):
        trial = yield
        trial.await_calm("while the old connections stay silent")
        trial.prove_work()


def flapping(cluster, victims):
    def drop_out():
        with firewall(f"{packets} drop" for packets in all_links(cluster)):
            time.sleep(AWAY_S)

    with again_and_again(drop_out, BACK_S):
        yield


@contextlib.contextmanager
def narrowed(cluster):
    """All that the other nodes send to the victim shares one line."""
    run(*"tc qdisc add dev lo root handle 1: htb".split())
    run(*f"tc class add dev lo parent 1: classid 1:1 htb rate {LINE}".split())
    run(*f"tc qdisc add dev lo parent 1:1 tbf rate {LINE} burst 8kb latency 200ms".split())
    for node in set(cluster.nodes) - {VICTIM}:
        way = f"match ip src {cluster.address(node)} match ip dst {cluster.address(VICTIM)}"
        run(*f"tc filter add dev lo parent 1: protocol ip u32 {way} flowid 1:1".split())
    yield
    run(*"tc qdisc del dev lo root".split())


def line_narrow(cluster, victims):
    def store():
        run(APM2, "--node", PEER, "object", "put", "drill/large", "-", typed="x" * VALUE_BYTES)

    if cluster.status(PEER)["leader_id"] == VICTIM:
        cluster.apm2(PEER, "consensus transfer-leadership --to", PEER)
    with narrowed(cluster), again_and_again(store, 1):
        yield
