"""Moves keys between real etcds and callers, while things go wrong.

    moves.py APM2 DIR WORK GATEWAY NET ETCD [SCENARIO...]

DIR is the cluster's folder, and ETCD the program. Each scenario starts its etcds on NET. The
command reaches them through a relay, which lets the scenario act between two requests.
"""

import base64
import contextlib
import http.client
import http.server
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import time

APM2, DIR, WORK, GATEWAY, NET, ETCD = sys.argv[1:7]
T0 = ["--approve-with", *(f"{DIR}/t0/t0-{i}.pem" for i in (1, 2, 3))]
MARK = b"~apm2-export-unfinished"
numbers = itertools.count(1)


def encode(data):
    return base64.b64encode(data).decode()


def below(prefix):
    end = prefix[:-1] + bytes([prefix[-1] + 1]) if prefix else b"\0"
    return {"key": encode(prefix or b"\0"), "range_end": encode(end)}


def until(what, condition):
    end = time.monotonic() + 180
    while not condition():
        assert time.monotonic() < end, f"not in time: {what}"
        time.sleep(0.05)


def send(address, method, path, body, headers):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=120)) as connection:
        connection.request(method, path, body, headers)
        response = connection.getresponse()
        return response.status, response.read()


class Store:
    """An etcd, or a caller at the gateway."""

    token = None

    def ask(self, path, **request):
        headers = {"Authorization": self.token} if self.token else {}
        status, text = send(self.address, "POST", f"/v3/{path}", json.dumps(request), headers)
        return status, json.loads(text)

    def call(self, path, **request):
        status, answer = self.ask(path, **request)
        assert status == 200, f"{path}: {answer}"
        return answer

    def put(self, key, value=b"v", lease=0):
        return self.call("kv/put", key=encode(key), value=encode(value), lease=lease)

    def delete(self, key):
        self.call("kv/deleterange", key=encode(key))

    def grant(self, lease, ttl):
        self.call("lease/grant", ID=lease, TTL=ttl)

    def fill(self, prefix, n, size=10, together=1):
        """The keys are created against the order of their names."""
        for first in range(n, 0, -together):
            keys = [b"%s%05d" % (prefix, i) for i in range(first - together, first)]
            puts = [{"key": encode(key), "value": encode(os.urandom(size))} for key in keys]
            self.call("kv/txn", success=[{"request_put": put} for put in puts])

    def count(self, prefix=b""):
        return int(self.call("kv/range", count_only=True, **below(prefix)).get("count", 0))

    def revision(self):
        return int(self.call("kv/range", key=encode(b"any"))["header"]["revision"])

    def contents(self, *prefixes):
        """In the order of creation."""
        found = []
        for prefix in prefixes or [b""]:
            request, more = below(prefix), True
            while more:
                page = self.call("kv/range", limit=1 if self.has_large else 500, **request)
                found += page.get("kvs", [])
                if more := page.get("more"):
                    request["key"] = encode(base64.b64decode(found[-1]["key"]) + b"\0")
        found.sort(key=lambda kv: int(kv["create_revision"]))
        return [(base64.b64decode(kv["key"]), kv.get("value"), kv.get("lease")) for kv in found]

    has_large = False

    def leases(self):
        ids = [lease["ID"] for lease in self.call("lease/leases").get("leases", [])]
        return {int(i): int(self.call("lease/timetolive", ID=i)["grantedTTL"]) for i in ids}


class Caller(Store):
    address = GATEWAY

    def __init__(self, *options):
        self.name = f"moved{os.getpid()}-{next(numbers)}"
        added = subprocess.check_output([APM2, "gateway", "add", self.name, "--json", *options])
        self.token = json.loads(added)["token"]
        until("the gateway knows the caller", lambda: self.ask("lease/leases")[0] == 200)


def shift(message, by):
    """Moves all revisions in a request or an answer."""
    pattern = rb'(revision": ?")([0-9]+)'
    return re.sub(pattern, lambda it: b"%s%d" % (it[1], max(1, int(it[2]) + by)), message)


class Relay(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        etcd = self.server.etcd
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        etcd.before(self.path, json.loads(body or "{}"))
        headers = {name: self.headers[name] for name in ["Authorization"] if name in self.headers}
        with contextlib.suppress(OSError):
            body = shift(body, -etcd.bump)
            status, text = send(etcd.address, self.command, self.path, body, headers)
            text = shift(text, etcd.bump)
            self.send_response(status)
            self.send_header("Content-Length", len(text))
            self.end_headers()
            self.wfile.write(text)

    def do_GET(self):
        self.do_POST()

    def log_message(self, *_):
        pass


class Etcd(Store, contextlib.AbstractContextManager):
    def __init__(self, *options, host=40):
        self.address, peer = f"{NET}.{host}:2379", f"http://{NET}.{host}:2380"
        self.data = f"{WORK}/etcd{next(numbers)}"
        self.line = [ETCD, "--data-dir", self.data, "--bcrypt-cost=4", *options]
        self.line += [f"--initial-cluster=default={peer}", f"--listen-peer-urls={peer}"]
        self.line += [f"--initial-advertise-peer-urls={peer}"]
        self.line += [f"--{it}-client-urls=http://{self.address}" for it in ("listen", "advertise")]
        self.before = lambda path, request: None
        self.bump = 0
        self.relay = http.server.ThreadingHTTPServer((f"{NET}.{host}", 0), Relay)
        self.relay.etcd = self
        self.url = "http://{}:{}".format(*self.relay.server_address)
        threading.Thread(target=self.relay.serve_forever, daemon=True).start()
        self.start()

    def start(self):
        with open(f"{self.data}.log", "a") as log:
            self.process = subprocess.Popen(self.line, stdout=log, stderr=log)
        until("etcd answers", self.is_up)

    def is_up(self):
        with contextlib.suppress(OSError):
            return send(self.address, "GET", "/health", None, {})[0] == 200

    def stop(self):
        self.process.kill()
        self.process.wait()

    def __exit__(self, *_):
        self.stop()
        self.relay.shutdown()
        shutil.rmtree(self.data)

    def raise_above(self, caller):
        """Debian's etcd has no --bump-revision, so the relay adds it."""
        self.bump = caller.revision() + 1000000

    def once(self, condition, action):
        """Runs the action before the first request that meets the condition."""

        def before(path, request):
            if condition(path, request):
                self.before = lambda path, request: None
                action()

        self.before = before

    def add_user(self, name, permission=None, *prefixes):
        self.call("auth/user/add", name=name, password="secret")
        self.call("auth/role/add", name=name)
        self.call("auth/user/grant", user=name, role=name)
        for prefix in prefixes:
            self.call("auth/role/grant", name=name, perm={"permType": permission, **below(prefix)})

    def hides_keys_of_leases(self):
        version = json.loads(send(self.address, "GET", "/version", None, {})[1])["etcdserver"]
        return [int(part) for part in version.split(".")] >= [3, 4, 26]

    def ask(self, path, **request):
        """Signs in as root whenever that is needed."""
        for _ in range(20):
            status, answer = super().ask(path, **request)
            if not any(word in answer.get("message", "") for word in ("token", "user name")):
                break
            self.token = None
            self.token = self.call("auth/authenticate", name="root", password="secret")["token"]
        return status, answer


def start(way, caller, etcd, *options, user=None):
    line = [APM2, "etcd", way, caller.name, etcd.url, "--json", *options]
    line += T0 if way == "import" else []
    environment = os.environ | ({"ETCDCTL_USER": f"{user}:secret"} if user else {})
    pipe = subprocess.PIPE
    return subprocess.Popen(line, env=environment, stdout=pipe, stderr=pipe, text=True)


def move(*arguments, **how):
    command = start(*arguments, **how)
    out, said = command.communicate()
    assert command.returncode == 0, said
    return json.loads(out)


def refused(words, *arguments, **how):
    command = start(*arguments, **how)
    _, said = command.communicate()
    assert command.returncode != 0, f"no refusal with {words}"
    assert all(word in said for word in words), f"{words}: {said}"


def is_last_check(caller):
    """An import asks etcd nothing while it writes."""
    return lambda path, request: caller.count() > 0


def is_write(nth):
    writes = itertools.count(1)
    return lambda path, body: "success" in body and "compare" not in body and next(writes) == nth


# ---- scenarios ----


def incomplete_export():
    """It comes before any import, while puts can still lift etcd above our revisions."""
    caller = Caller()
    for lease in range(1, 41):
        caller.grant(lease, 3000)
        caller.put(b"k%d" % lease, lease=lease)
    seen = caller.revision()
    with Etcd() as etcd:
        refused(["revisions go back", "--bump-revision"], "export", caller, etcd)
        assert etcd.count() == 0
        while etcd.revision() < caller.revision() + 10:
            etcd.put(b"other")
        etcd.delete(b"other")
        etcd.once(lambda _, body: "count_only" in body, lambda: etcd.call("lease/revoke", ID=7))
        refused(["39 keys in place of 40", "lease"], "export", caller, etcd)
        assert move("export", caller, etcd)["leases_left_ms"] > 1500000
        assert etcd.contents() == caller.contents()
        assert etcd.leases() == caller.leases()
        assert "compacted" in str(etcd.ask("kv/range", key=encode(b"k1"), revision=seen + 1))


def shared_etcd():
    """A user of two prefixes moves, while another program writes and compacts all the time."""
    with Etcd() as etcd:
        for lease, ttl in {1: 3000, 2: 3000, 3: 3000, 4: 3000, 5: 600}.items():
            etcd.grant(lease, ttl)
        etcd.fill(b"/a/", 100)
        for key, lease in {b"/b/\xff\0!": 1, b"/b/x": 2, b"/c": 2, b"/b0": 3, b"/a/z": 5}.items():
            etcd.put(key, lease=lease)
        etcd.add_user("root")
        etcd.add_user("reader", "READ", b"/a/", b"/b/")
        etcd.call("auth/enable")
        until("a lease has aged", lambda: int(etcd.call("lease/timetolive", ID=5)["TTL"]) < 595)
        etcd.before = lambda path, request: etcd.call(
            "kv/compaction", revision=etcd.put(b"/other")["header"]["revision"]
        )
        caller = Caller()
        refused(["--prefix"], "import", caller, etcd, user="reader")
        prefixes = ["--prefix=/b/", "--prefix=/a/0", "--prefix=/a/", "--ttl=1s"]
        result = move("import", caller, etcd, *prefixes, user="reader")
        assert (result["keys"], result["shared_leases"]) == (103, 1), result
        assert caller.contents() == etcd.contents(b"/a/", b"/b/")
        assert caller.leases() == {1: 3000, 2: 3000, 5: 600}
        left = [int(store.call("lease/timetolive", ID=5)["TTL"]) for store in (caller, etcd)]
        assert left[0] >= left[1] + 4, f"the lease did not get its whole TTL: {left}"
        refused(["not empty"], "import", caller, etcd, "--prefix=/a/", user="reader")
        refused(["begins with '/d'"], "import", caller, etcd, "--prefix=/d", user="root")
        move("import", caller, etcd, "--prefix=/c", user="root")
        assert caller.count() == 104

        etcd.before = lambda path, request: None
        etcd.raise_above(caller)
        refused(["not empty", "may not write"], "export", caller, etcd, prefixes[0], user="reader")
        etcd.call("kv/deleterange", **below(b"/b/"))
        etcd.add_user("writer", "READWRITE", b"/b/")
        if etcd.hides_keys_of_leases():
            refused(["lease 2"], "export", caller, etcd, "--prefix=/b/", "--dry-run", user="writer")
        etcd.delete(b"/c")
        result = move("export", caller, etcd, "--prefix=/b/", user="writer")
        assert (result["keys"], result["leases"], result["shared_leases"]) == (2, 2, 1), result
        assert caller.contents(b"/b/") == etcd.contents(b"/b/")


def tokens_end():
    """A token ends before the first request of each kind, in both directions."""
    key = f"{WORK}/jwt.pem"
    subprocess.run(["openssl", "genrsa", "-traditional", "-out", key], check=True)
    jwt = f"--auth-token=jwt,priv-key={key},sign-method=RS256,ttl=2s"
    for option in ["--auth-token-ttl=1", jwt]:
        with Etcd(option) as etcd:
            etcd.grant(7, 3000)
            etcd.put(b"key", lease=7)
            etcd.add_user("root")
            etcd.call("auth/enable")
            caller, seen = Caller(), []

            def before(path, request, seen=seen):
                if path not in seen and "/kv/" in path:
                    time.sleep(3.1)
                seen.append(path)

            etcd.before = before
            move("import", caller, etcd, "--ttl=10m", user="root")
            etcd.call("lease/revoke", ID=7)
            etcd.raise_above(caller)
            move("export", caller, etcd, user="root")
            assert seen.count("/v3/auth/authenticate") >= 4, seen
            assert etcd.contents() == caller.contents() == [(b"key", "dg==", "7")]


def interrupted_import():
    with Etcd() as etcd:
        etcd.grant(1, 3000)
        etcd.put(b"lock", lease=1)
        etcd.fill(b"k", 6000, size=1000, together=100)
        caller, killed = Caller(), threading.Event()
        etcd.once(is_last_check(caller), killed.wait)
        command = start("import", caller, etcd)
        until("the first keys have arrived", lambda: caller.count() or command.poll())
        command.kill()
        command.communicate()
        killed.set()
        etcd.before = lambda path, request: None

        refused(["unfinished import"], "export", caller, etcd, "--dry-run")
        refused(["other prefixes"], "import", caller, etcd, "--prefix=k")
        etcd.put(b"k05999", b"changed")
        etcd.delete(b"k05998")
        etcd.once(lambda *_: caller.count() == 6000 and has_changed(), lambda: etcd.put(b"late"))

        def has_changed():
            return caller.contents(b"k05999")[0][1] == encode(b"changed")

        refused(["late has changed in etcd"], "import", caller, etcd)
        caller.put(b"stranger")
        refused(["something else", "stranger"], "import", caller, etcd)
        caller.delete(b"stranger")
        assert move("import", caller, etcd)["kept_keys"] == 6000
        assert caller.contents() == etcd.contents()
        assert caller.leases() == {1: 3000}


def interrupted_export():
    caller = Caller()
    caller.grant(-5, 3000)
    caller.grant(6, 2000)
    caller.put(b"\0\xff ~", b"", lease=-5)
    caller.fill(b"k", 40)
    caller.fill(b"t", 256, together=128)
    with Etcd() as etcd:
        commands = []
        etcd.raise_above(caller)
        etcd.once(is_write(20), lambda: commands[0].kill())
        commands.append(start("export", caller, etcd))
        commands[0].communicate()
        until("the last request is through", lambda: etcd.count(b"k") == 19)
        assert etcd.count(MARK) == 1
        etcd.put(b"k00039", b"of a stranger")
        refused(["something else", "k00039"], "export", caller, etcd)
        etcd.delete(b"k00039")

        etcd.once(is_write(5), lambda: caller.put(b"k00001", b"changed"))
        refused(["k00001 has changed in the caller"], "export", caller, etcd)
        caller.delete(b"k00002")
        etcd.once(is_write(1), lambda: (etcd.stop(), threading.Timer(1, etcd.start).start()))
        result = move("export", caller, etcd)
        assert result["kept_keys"] == 295, result
        assert etcd.contents() == caller.contents()
        assert etcd.leases() == {-5: 3000, 6: 2000}
        refused(["not empty"], "export", caller, etcd)


def large_values():
    """They go there and back, and a dry run finds the etcds that are too small for them."""
    caller = Caller()
    with Etcd() as etcd:
        for i, size in enumerate([1570000, 0, 40000, 65000, 65400, 65536, 1400000, 1400000, 1]):
            etcd.put(b"%d" % (9 - i) + b"\xff" * 500, os.urandom(size))
        move("import", caller, etcd)
        etcd.has_large = caller.has_large = True
        contents = etcd.contents()
    assert caller.contents() == contents
    small = ["--quota-backend-bytes=3000000", "--max-request-bytes=99999", "--max-txn-ops=9"]
    with Etcd(*small) as etcd:
        etcd.put(b"old")
        words = ["not empty", "--quota-backend-bytes", "--max-request-bytes", "--max-txn-ops"]
        refused(words, "export", caller, etcd, "--dry-run")
        refused(words, "export", caller, etcd)
        assert etcd.count() == 1
    with Etcd() as etcd:
        assert move("export", caller, etcd, "--dry-run")["bump_revision"] > 1000000
        assert etcd.count() == 0
        etcd.raise_above(caller)
        move("export", caller, etcd)
        etcd.has_large = True
        assert etcd.contents() == contents


def all_obstacles():
    """One dry run names them all."""
    with Etcd("--max-request-bytes=3000000") as etcd:
        etcd.put(b"long" * 500)
        etcd.put(b"large1", b"x" * 1600000)
        etcd.put(b"large2", b"x" * 1600000)
        etcd.grant(0xABC, 400 * 86400)
        etcd.grant(0xDEF, 3000)
        caller = Caller("--leases-max=5")
        caller.put(b"present")
        caller.grant(0xDEF, 2000)
        words = ["longlong", "large1", "large2", "lease abc", "id def", "present", "--leases-max"]
        refused(words, "import", caller, etcd, "--dry-run")
        assert caller.count() == 1


SCENARIOS = [
    incomplete_export,
    shared_etcd,
    tokens_end,
    interrupted_import,
    interrupted_export,
    large_values,
    all_obstacles,
]

pathlib.Path(WORK).mkdir(exist_ok=True)
for scenario in SCENARIOS:
    if scenario.__name__ in sys.argv[7:] or not sys.argv[7:]:
        began = time.monotonic()
        scenario()
        print(f"{scenario.__name__}_s={time.monotonic() - began:.0f}", flush=True)
