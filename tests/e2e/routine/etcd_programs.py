"""The drill's etcd client. Like etcd's own, it spreads its calls over the gateways."""

import concurrent.futures
import contextlib
import time

import grpc
from client import b64, prefix, revision, unb64
from consortium import PATIENCE_S, Failure, require
from grpc_client import GrpcClient
from program import Program

UNAVAILABLE = 14
N_KEYS, PAGE = 12, 5


class BalancedClient(GrpcClient):
    def __init__(self, gateways):
        self.gateways = gateways
        super().__init__("", 10 * PATIENCE_S)

    def connect(self):
        options = {
            "grpc.lb_policy_name": "round_robin",
            "grpc.enable_http_proxy": 0,
            "grpc.enable_retries": 0,
            "grpc.initial_reconnect_backoff_ms": 100,
            "grpc.max_reconnect_backoff_ms": 200,
            "grpc.use_local_subchannel_pool": 1,
        }
        places = ",".join(url.split("//")[1] for url in self.gateways.urls)
        return grpc.insecure_channel(f"ipv4:{places}", list(options.items()))

    def metadata(self):
        return [("token", self.gateways.store_token)]


class EtcdProgram(Program):
    def connect(self):
        self.client = BalancedClient(self.drill.gateways)

    def retry_or_fail(self, n_failures, what, answer):
        """Only a gateway's restart may cost a retry. In an outage, the client keeps trying."""
        is_transient = answer.get("code") == UNAVAILABLE
        if is_transient and self.drill.is_in_outage:
            time.sleep(0.2)
        elif not (is_transient and self.drill.is_restarting_gateways and n_failures <= 1):
            raise Failure(f"{what} fails{' again' * (n_failures > 1)}: {answer}")

    def call(self, path, **body):
        with self.timed(path):
            n_failures = 0
            while (result := self.client.send(path, body))[0] != 200:
                n_failures += 1
                self.retry_or_fail(n_failures, path, result[1])
        return result[1]


class EtcdLease(EtcdProgram):
    """It keeps a lease alive, and the key on that lease stays."""

    name = "the etcd lease"
    pause_s = 1
    after_recovery = "the lease is gone"

    def begin(self):
        self.connect()
        self.key = b64(self.site.unique("members/"))
        self.lease = self.call("lease/grant", TTL=self.drill.ttl_s)["ID"]
        self.call("kv/put", key=self.key, lease=self.lease)

    def round(self):
        renewed = self.call("lease/keepalive", ID=self.lease)["result"]
        require(int(renewed.get("TTL", 0)) > 0, "the gateway says that the lease is gone")
        kvs = self.call("kv/range", key=self.key).get("kvs", [])
        require([kv["lease"] for kv in kvs] == [self.lease], f"the lease's key is {kvs}")

    def end(self):
        self.call("lease/revoke", ID=self.lease)
        self.client.close()


class Watch:
    """It continues a broken stream after the last revision that it has seen."""

    def __init__(self, program, seen):
        self.program, self.seen, self.stream = program, seen, None
        self.reader = concurrent.futures.ThreadPoolExecutor(1)

    def next_message(self):
        if self.stream is None:
            wish = prefix(self.program.folder) | {"prev_kv": True, "start_revision": self.seen + 1}
            self.stream = self.program.client.begin("watch", {"create_request": wish})
        try:
            return self.reader.submit(self.stream.next).result(2 * PATIENCE_S)
        except concurrent.futures.TimeoutError:
            raise Failure(f"the watch reports nothing after revision {self.seen}") from None

    def next_events(self):
        # After the end of an open stream, the next one is a new call with a retry of its own.
        n_failures = -1 if self.stream else 0
        with self.program.timed("an event"):
            while "events" not in (message := self.next_message() or {"code": UNAVAILABLE}):
                if "code" in message or message.get("canceled"):
                    self.close()
                    n_failures += 1
                    self.program.retry_or_fail(n_failures, "the watch", message)
        self.seen = int(message["events"][-1]["kv"]["mod_revision"])
        return message["events"]

    def close(self):
        if self.stream:
            self.stream.close()
        self.stream = None


class EtcdKeys(EtcdProgram):
    """It writes a key in the middle of each paged list, and watches with `prev_kv`.

    The list shows the keys as they were before the write. The watch reports each write once, in
    order, and with the value that it replaced.
    """

    name = "the etcd watch and lists"

    def begin(self):
        self.connect()
        self.folder = self.site.unique("keys") + "/"
        names = [f"{self.folder}{i:02}" for i in range(N_KEYS)]
        puts = [{"request_put": {"key": b64(key), "value": b64("0")}} for key in names]
        created = revision(self.call("kv/txn", success=puts))
        self.keys = dict.fromkeys(names, ("0", created))
        self.n_writes = 0
        self.watch, self.slow_reader = Watch(self, created), None

    @staticmethod
    def entry(kv):
        return unb64(kv["key"]).decode(), (unb64(kv["value"]).decode(), int(kv["mod_revision"]))

    def page(self, after="", **more):
        keys = prefix(self.folder) | {"key": b64(after + "\0" if after else self.folder)}
        return self.call("kv/range", **keys, limit=PAGE, **more)

    def write(self, key):
        """The comparison makes a retry safe."""
        value = str(self.n_writes)
        answer = self.call(
            "kv/txn",
            compare=[{"key": b64(key), "target": "MOD", "mod_revision": self.keys[key][1]}],
            success=[{"request_put": {"key": b64(key), "value": b64(value)}}],
            failure=[{"request_range": {"key": b64(key)}}],
        )
        if answer.get("succeeded"):
            return value, revision(answer)
        _, found = self.entry(answer["responses"][0]["response_range"]["kvs"][0])
        require(found[0] == value, f"{key} is {found}, which nobody wrote")
        return found

    def check_rest(self, page, at, keys):
        """Continues a list at this revision."""
        listed = list(map(self.entry, page["kvs"]))
        while page.get("more"):
            page = self.page(listed[-1][0], revision=at)
            listed += map(self.entry, page["kvs"])
        require(listed == sorted(keys.items()), f"it lists {listed}, not {keys}")

    def check_events(self, events, due):
        seen = [[self.entry(each[part]) for part in ("prev_kv", "kv")] for each in events]
        require(seen == [due], f"the watch reports {seen}, not {due}")

    def round(self):
        self.n_writes += 1
        key = sorted(self.keys)[self.n_writes * 7 % N_KEYS]
        before, first = dict(self.keys), self.page()
        self.keys[key] = self.write(key)
        self.check_rest(first, revision(first), before)
        event = [(key, before[key]), (key, self.keys[key])]
        self.check_events(self.watch.next_events(), event)
        if slow := self.slow_reader:
            self.repeat_slow_reader(*slow)
        self.latest = first, before, event

    @contextlib.contextmanager
    def reading_slowly(self):
        """Meanwhile, each round also continues an earlier list, and watches from its revision."""
        self.slow_reader = self.latest
        yield
        self.slow_reader = None

    def repeat_slow_reader(self, first, keys, event):
        self.check_rest(first, revision(first), keys)
        with contextlib.closing(Watch(self, revision(first))) as watch:
            self.check_events(watch.next_events()[:1], event)

    def end(self):
        self.round()
        self.watch.close()
        self.client.close()
