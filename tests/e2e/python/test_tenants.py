"""What tenants can read and store, through the command, the library and both HTTP APIs."""

import base64
import contextlib
import http.client
import json
import os
import socket
import subprocess
import unittest
from pathlib import Path

import apm2

CLUSTER, WORK = Path(os.environ["APM2_CLUSTER"]), Path(os.environ["SLOW"])
GENESIS = CLUSTER / "genesis.json"
GATEWAY = (os.environ["E2E_NET"] + ".1", 2379)
T0 = ["--approve-with", *(CLUSTER / f"t0/t0-{i}.pem" for i in (1, 2, 3)), "--wait"]
SECRET = "classified"
TYPE = {
    "type": f"t.{SECRET}",
    "states": {"s": {}},
    "steps": {"t.Put": {"to": "s", "payload": {"type": "object"}}},
}
# A namespace and a prefix.
PLACES = [("kernel", "own/"), ("kernel", "other/"), ("far", "far/")]
tokens = {}


def command(*words, cluster=CLUSTER, code=0, stdin=""):
    argv = [os.environ["APM2_BIN"], "--cluster", cluster, "--json", *map(str, words)]
    done = subprocess.run(argv, input=stdin, capture_output=True, text=True, timeout=120)
    assert code in (None, done.returncode), done
    return done


def new_key(name, *grant):
    path = WORK / f"{name}.pem"
    command("key", "new", "--output", path)
    if grant:
        command("capability", "grant", name, "--grantee", path, *grant)
    return path


def request(caller, path, body=None, **headers):
    """Returns the status, and the body or a stream's first line."""
    with contextlib.closing(http.client.HTTPConnection(*GATEWAY, timeout=60)) as connection:
        headers["Authorization"] = f"Bearer {tokens[caller]}"
        connection.request("POST" if body else "GET", path, body and json.dumps(body), headers)
        answer = connection.getresponse()
        return answer.status, (answer.readline() if "watch" in path else answer.read()).decode()


def n_records():
    spaces = json.loads(command("namespace", "list").stdout)["namespaces"]
    return sum(space["records"] for space in spaces)


def setUpModule():
    command("namespace", "create", "far", *T0)
    for space, prefix in PLACES:
        where = ["--namespace", space]
        command("lease", "issue", f"{prefix}x", "--holder", SECRET, "--ttl", "1h", *where)
        command("object", "put", f"{prefix}x", SECRET, *where)
        command("schema", "register", "-", f"--prefix={prefix}t/", *where, stdin=json.dumps(TYPE))
    new_key("tenant", "--right", "lease/*", "--right", "object/*", "--prefix", "own/")
    new_key("revoked", "--right", "lease/*")
    command("capability", "revoke", "revoked")
    for name, options in {"caller": [], "reader": ["--read-only"]}.items():
        added = command("gateway", "add", name, "--prefix", "own/", *options)
        tokens[name] = json.loads(added.stdout)["token"]


# Each of these yields (what was read, whether it was told). Any other failure is an error.


def by_command(key, space, prefix):
    name, proof = f"{prefix}x", WORK / "proof.json"
    lines = [f"{kind} {verb} {name}" for kind in ("lease", "object") for verb in ("get", "history")]
    lines += [f"lease list --prefix {prefix}", f"object list {prefix}"]
    lines += [f"proof get --object {name} --output {proof}"]
    lists = ["lease list", "object list", "ledger tail --lines 99", "schema list --all"]
    for line in lines + lists:
        words = [*line.split(), "--namespace", space, *(["--key", key] if key else [])]
        done = command(*words, cluster=GENESIS if key else CLUSTER, code=None)
        assert done.returncode == 77 or (done.returncode == 0 and done.stdout), done
        assert done.returncode == 0 or SECRET not in done.stdout + done.stderr, done
        yield line, done.returncode == 0 and (line in lines or prefix in done.stdout)


def by_library(key, space, prefix):
    name = f"{prefix}x"
    with apm2.connect(GENESIS, key, namespace=space) as session:
        reads = {
            "holder": lambda: session.holder(name),
            "get": lambda: session.objects.get(name),
            "list": lambda: session.objects.list(prefix),
            "watch": lambda: session.watch(name).next(30),
            "records": lambda: session.records(0, resource=name).next(30),
            "proof": lambda: session.prove_lease(name),
        }
        for what, read in reads.items():
            try:
                assert read(), what
                yield what, True
            except apm2.Error as error:
                assert error.name == "DENIED", (what, error)
                yield what, False


def by_gateway(_, space, prefix):
    name = f"{prefix}x"
    paths = [f"{path}?resource={name}" for path in ("lease", "history", "watch/lease")]
    paths += [f"{path}?name={name}" for path in ("object", "watch/object", "proofs/object")]
    paths += [f"leases?prefix={prefix}", f"objects?prefix={prefix}", f"type?object={prefix}t/1"]
    for path in paths:
        status, text = request("caller", f"/v1/{path}")
        assert status == 200 or (status == 403 and SECRET not in text), (path, status, text)
        yield path, status == 200
    # etcd's keys are relative to the caller's prefix, so the widest range is the test.
    status, text = request("caller", "/v3/kv/range", {"key": "AA==", "range_end": "AA=="})
    keys = [base64.b64decode(row["key"]).decode() for row in json.loads(text)["kvs"]]
    yield "etcd", name.removeprefix("own/") in keys


# Each with the key, the interfaces, and whether it reads each of the places.
READERS = {
    "an operator": (None, [by_command], (True, True, True)),
    "a key": (WORK / "tenant.pem", [by_command, by_library], (True, False, False)),
    "a gateway's caller": (None, [by_gateway], (True, False, False)),
    "a revoked key": (WORK / "revoked.pem", [by_command, by_library], (False, False, False)),
}


class Tenants(unittest.TestCase):
    def test_who_can_read_what(self):
        for key, interfaces, cells in READERS.values():
            for place, expected in zip(PLACES, cells, strict=True):
                self.check_cell(key, interfaces, place, expected)

    def check_cell(self, key, interfaces, place, expected):
        for interface in interfaces:
            with self.subTest(key=key, place=place, interface=interface.__name__):
                told = dict(interface(key, *place))
                self.assertEqual(told, dict.fromkeys(told, expected))

    def test_a_refusal_stores_and_tells_nothing(self):
        before, key = n_records(), WORK / "tenant.pem"
        with apm2.connect(GENESIS, key, namespace="far") as session:
            for attempt in (
                lambda: session.apply("LeaseIssued", resource="far/x", holder="me", ttl_ms=1000),
                lambda: session.objects.put("far/x", "value"),
            ):
                with self.assertRaises(apm2.Error) as caught:
                    attempt()
                self.assertEqual(caught.exception.name, "NO_RIGHT")
                self.assertNotIn(SECRET, str(caught.exception))
        command("lease", "issue", "other/y", "--holder=h", "--ttl=1m", "--key", key, code=77)
        for path, body in {
            "/v1/objects/put": {"name": "own/y", "value": "A" * 30000},
            "/v1/leases/acquire": {"resource": "own/y", "holder": "h", "ttl_ms": 9000},
            "/v1/events": {"type": "t.Put", "object": "own/t/y", "payload": {}},
            "/v3/kv/put": {"key": "eQ==", "value": "eQ=="},
        }.items():
            self.assertEqual(request("reader", path, body)[0], 403, path)
        self.assertEqual(n_records(), before)

    def test_a_refusal_spends_no_idempotency_key(self):
        key = new_key("later", "--right", "lease/issue")
        put = ["object", "put", "later/x", "value", "--request-id", "once", "--key", key]
        command(*put, code=77)
        command("capability", "grant", "later2", "--grantee", key, "--right", "object/write")
        command(*put)

    def test_a_revocation_ends_a_watch(self):
        with apm2.connect(GENESIS, new_key("watcher", "--right", "lease/issue")) as session:
            watch = session.records("now")
            command("object", "put", "seen", "value")
            while watch.next(1) is None:
                command("object", "put", "seen", "value")
            command("capability", "revoke", "watcher")
            with self.assertRaisesRegex(apm2.Error, "DENIED"):
                while record := watch.next(30):
                    self.assertNotIn("CapabilityRevoked", json.dumps(record))

    def test_a_node_that_lags_takes_a_new_key(self):
        """n4 executes a block in slices, and the grant is in the last one."""
        key = new_key("new")
        public = json.loads(command("key", "public", key).stdout)["public_key"]
        lease = {"type": "LeaseIssued", "payload": {"holder": "h", "ttl_ms": 3600000}}
        lease["payload"]["resource"] = "lag"
        grant = {"capability_id": "new", "subject": public, "rights": ["object/write"]}
        events = [*[lease] * 1500, {"type": "CapabilityGranted", "payload": grant}]
        command("consensus", "transfer-leadership", "--to", "n1", code=None)
        (WORK / "all.execute").write_text("1")
        self.addCleanup((WORK / "all.execute").unlink)
        lines = "\n".join(map(json.dumps, events))
        command(*"--node n1 event submit - --bundle 50 --window 1".split(), stdin=lines, code=1)
        command(*"--node n4 object put new/x v --key".split(), key, cluster=GENESIS)

    def test_any_legal_payload_is_read_back(self):
        dense = {"rows": [{"i": {}} for _ in range(2040)]}
        step = {"type": "t.Put", "object": "own/t/dense", "payload": dense}
        status, text = request("caller", "/v1/events", step)
        self.assertEqual(status, 200, text)
        record = command("event", "get", "--seq", json.loads(text)["revision"] - 1)
        self.assertEqual(json.loads(record.stdout)["event"]["payload"]["data"], dense)

    def test_a_nul_hides_no_approval(self):
        approver = new_key("approver")
        for policy, text in (("own/p", "plain"), ("other/p", "x\0y")):
            command("approval", "policy", policy, "--need", 1, "--approver", approver)
            payload = {"resource": f"{policy}/1", "data": {"action": {"stdin": text}}}
            event = {"type": "AdjudicationRequested", "payload": payload}
            command("event", "submit", "-", stdin=json.dumps(event))
        status, text = request("caller", "/v1/approvals")
        self.assertEqual((status, json.loads(text).get("count")), (200, 1), text)

    def test_ambiguous_requests_are_refused(self):
        host = "{}:{}".format(*GATEWAY)
        post = f"POST /v3/cluster/member/list HTTP/1.1\nHost: {host}\n"
        for head, status in {
            f"GET http://{host}/v1/caller HTTP/1.1\nHost: ignored.example": 200,
            f"GET http://other.example/v1/caller HTTP/1.1\nHost: {host}": 403,
            "GET /v1/caller HTTP/1.0": 200,
            "GET /v1/caller HTTP/1.1": 400,
            f"GET /v1/caller HTTP/1.1\nHost: {host}\nHost: {host}": 400,
            post + "Content-Length: 0\nContent-Length: 4": 400,
            post + "Content-Length : 4": 400,
            post + "Transfer-Encoding: chunked\nTransfer-Encoding: gzip": 400,
        }.items():
            with self.subTest(head), socket.create_connection(GATEWAY, 30) as connection:
                connection.sendall((head + "\n\n").replace("\n", "\r\n").encode())
                self.assertEqual(int(connection.recv(4096).split()[1]), status)
