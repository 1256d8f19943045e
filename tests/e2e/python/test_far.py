"""Each kind of call, with default timeouts, from a host that far_host.py has moved far away."""

import base64
import concurrent.futures
import json
import os
import shutil
import socket
import subprocess
import time
import unittest
import urllib.request
from pathlib import Path

import apm2
from gateway_client import GATEWAYS, Client

CLUSTER, HOME = Path(os.environ["DEV_CLUSTER"]), Path(os.environ["FAR_HOME"])
PREFIX = f"far/{HOME.name}/"
BIN = os.environ["APM2_BIN"]
LARGE = "x" * 30000


def command(*words):
    done = subprocess.run([BIN, *words], capture_output=True, text=True, timeout=200)
    assert done.returncode == 0, done
    return done.stdout


def answer(*words):
    return json.loads(command("--json", *words))


def new_session(name):
    """Sessions with the same key file would share their connections."""
    return apm2.connect(key=shutil.copy(CLUSTER / "operator.pem", HOME / name.split("/")[-1]))


def command_objects(name):
    command("object", "put", name, LARGE)
    assert command("object", "get", name).strip() == LARGE
    assert name in command("object", "list", "--prefix", name)


def command_leases(name):
    command("lease", "issue", name, "--holder", "ann", "--ttl", "10m")
    assert answer("lease", "list", "--prefix", name)["confirmed"]
    command("lease", "release", name, "--holder", "ann")


def command_one_node(name):
    command("--node", "n2", "lease", "issue", name, "--holder", "bob", "--ttl", "10m")
    assert "bob" in command("--node", "n3", "lease", "get", name)
    assert "bob" in command("lease", "get", name, "--stale")


def command_watch_and_proof(name):
    argv = [BIN, "--json", "object", "watch", name]
    with subprocess.Popen(argv, stdout=subprocess.PIPE) as watch:
        try:
            assert watch.stdout.readline()
            command("object", "put", name, "seen")
            assert json.loads(watch.stdout.readline())["change"] == "put"
        finally:
            watch.kill()
    assert name in command("proof", "get", "--object", name)


def command_hold(name):
    job = ["lease", "hold", name, "--wait", "--", "sh", "-c", "sleep 12; echo $APM2_LEASE_TOKEN"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        assert len(set(pool.map(lambda _: int(command(*job)), range(2)))) == 2


def command_find(name):
    home = HOME / name.split("/")[-1]
    home.mkdir()
    genesis = shutil.copy(CLUSTER / "genesis.json", home)
    command("--cluster", genesis, "consensus", "find", os.environ["E2E_NET"] + ".1")


def python_objects(name):
    with new_session(name) as session, session.objects.watch(name) as watch:
        next(watch)
        session.objects.put(name, LARGE)
        assert next(watch)["object"].text == session.objects.get(name).text == LARGE
        assert [each.name for each in session.objects.list(name)] == [name]


def python_proof(name):
    with new_session(name) as session:
        assert name in str(session.prove_lease(name))


def python_lease(name):
    with new_session(name) as session, session.lease(name, "ann") as lease:
        assert not lease.wait_lost(12)
        assert session.holder(name) == "ann"


def gateway_native(name):
    client = Client(GATEWAYS[0], os.environ["FAR_TOKEN"])
    client.post("objects/put", name=name, value="1")
    with client.watch("watch/object", name=name) as watch:
        assert watch.item()["value"] == client.get("object", name=name)["value"] == "1"
        client.post("objects/put", name=name, value="2")
        assert watch.item()["value"] == "2"
    assert len(client.get("objects", prefix=name)["objects"]) == 1
    grant = client.post("leases/acquire", resource=name, ttl_ms=60000, wait_ms=1000)
    client.post("leases/renew", resource=name, lease_id=grant["lease_id"], ttl_ms=60000)
    assert name in str(client.get("proofs/lease", resource=name))


def gateway_etcd(name):
    def call(path, **body):
        headers = {"Authorization": "Bearer " + os.environ["FAR_TOKEN"]}
        request = urllib.request.Request(GATEWAYS[0] + path, json.dumps(body).encode(), headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return json.load(response)

    key = base64.b64encode(name.encode()).decode()
    call("/v3/kv/put", key=key, value="MQ==", prev_kv=True)
    lease = call("/v3/lease/grant", TTL=60)["ID"]
    assert call("/v3/kv/put", key=key, value="Mg==", lease=lease, prev_kv=True)["prev_kv"]
    assert int(call("/v3/lease/keepalive", ID=lease)["result"]["TTL"]) > 0
    assert call("/v3/kv/range", key=key)["kvs"][0]["value"] == "Mg=="
    assert call("/v3/lock/lock", name=key, lease=lease)["key"]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Far(unittest.TestCase):
    def start_gateway(self):
        (HOME / "empty.yaml").touch()
        settings = {
            "config": HOME / "empty.yaml",
            "run-dir": HOME / "run",
            "genesis": HOME / "genesis.json",
            "gateway-callers": CLUSTER / "callers",
            "gateway-listen": GATEWAYS[0],
        }
        flags = [f"--{name}={value}" for name, value in settings.items()]
        gateway = self.enterContext(subprocess.Popen([os.environ["GATEWAY_BIN"], *flags]))
        self.addCleanup(gateway.kill)
        while not is_listening(2379):
            self.assertIsNone(gateway.poll())
            time.sleep(0.1)

    def test_a_slow_connection_is_kept(self):
        command("object", "put", PREFIX + "first", "1")
        connections = Path(os.environ["FAR_LOG"]).read_text().splitlines()
        self.assertEqual(sorted(connections), sorted(set(connections)))
        self.assertGreaterEqual(len(connections), 2)

    def test_every_call_works(self):
        self.start_gateway()
        interfaces = ("command_", "python_", "gateway_")
        uses = {name: use for name, use in globals().items() if name.startswith(interfaces)}
        with concurrent.futures.ThreadPoolExecutor(len(uses)) as pool:
            runs = {name: pool.submit(use, PREFIX + name) for name, use in uses.items()}
        for name, run in runs.items():
            with self.subTest(name):
                run.result()
