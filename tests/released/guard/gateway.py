"""The gateway as its callers see it: a running one, and the facts of its two APIs."""

import base64
import contextlib
import http.client
import json
import subprocess

from clusters import stop_processes
from harness import PATIENCE_S, Failure, expect, json_documents, wait_until
from interface import json_facts, metric_facts

PORT, HEALTH_PORT = 2379, 9475


class Gateway:
    """One gateway for the callers in the cluster's directory. It runs within a `with` block."""

    def __init__(self, cluster, address, token, bound_to=None):
        self.cluster = cluster
        self.address = address
        self.token = token
        self.bound_to = bound_to
        self.facts = set()

    def __enter__(self):
        work = self.cluster.work
        host = f"{self.bound_to}@{self.address}" if self.bound_to else self.address
        (work.dir / "gateway.yaml").write_text(
            f"run_dir: {work.dir}/gateway\ngenesis: {self.cluster.genesis}\n"
            f"gateway_callers: {self.cluster.dir}/callers\nhealth_address: {self.address}\n"
            f"gateway_listen: http://{host}:{PORT}\ngateway_timeout: {PATIENCE_S}s\n"
        )
        argv = [self.cluster.build.program("gateway", "apm2-gateway"), "-c", "gateway.yaml"]
        with open(work.dir / "gateway.log", "a") as log:
            self.process = subprocess.Popen(argv, env=work.env, cwd=work.dir, stderr=log)
        work.callback(stop_processes, [self.process])
        wait_until(lambda: self.health("/readyz"))
        return self

    def __exit__(self, *_):
        stop_processes([self.process])

    @contextlib.contextmanager
    def answer(self, port, path, body=None):
        connection = http.client.HTTPConnection(self.address, port, timeout=PATIENCE_S)
        try:
            method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
            headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
            connection.request(method, path, text, headers)
            yield connection.getresponse()
        except (OSError, http.client.HTTPException) as error:
            raise Failure(f"the gateway's {path}: {error}") from None
        finally:
            connection.close()

    def health(self, path):
        with self.answer(HEALTH_PORT, path) as answer:
            expect(answer.status == 200, f"the gateway's {path} answers {answer.status}")
            self.facts.add(f"route {HEALTH_PORT} {path} answers 200")
            return answer.read().decode()

    def call(self, path, body=None, status=200, n_lines=None):
        """A POST if there is a body. Of a stream, it reads `n_lines`. Returns the last document."""
        with self.answer(PORT, path, body) as answer:
            is_stream = n_lines is not None and answer.status == 200
            lines = [answer.readline() for _ in range(n_lines)] if is_stream else [answer.read()]
        text = b"".join(lines).decode()
        expect(answer.status == status, f"{path} answers {answer.status}, not {status}: {text}")
        label = path.partition("?")[0] + ("" if status == 200 else f" ({status})")
        self.facts.add(f"route {PORT} {label} answers {answer.headers.get_content_type()}")
        documents = json_documents(text)
        for document in documents:
            self.facts |= json_facts(label, document)
        return documents[-1]


def use_native_api(gateway):
    """The OpenAPI file describes all of it, so this only shows that a caller is served."""
    gateway.call("/v1/caller")
    wish = {"resource": "app/native", "holder": "web", "ttl_ms": 86_400_000}
    gateway.call("/v1/leases/acquire", wish)
    gateway.call("/v1/leases/acquire", wish | {"holder": "rival"}, 409)
    gateway.call("/v1/lease?resource=elsewhere", status=403)
    gateway.call("/v1/lease", status=400)
    gateway.call("/v1/object?name=app/absent", status=404)
    gateway.call("/v1/watch/leases?prefix=app/native", n_lines=1)
    session = gateway.call("/v1/sessions/open", {"ttl_ms": 86_400_000})["session"]
    gateway.call("/v1/objects/put", {"name": "app/member", "value": "web", "session": session})
    return session


def key(text):
    return base64.b64encode(text.encode()).decode()


# How etcd's keys and leases are stored as objects and leases is part of the data.
ETCD_KEY = key("a b!~")
ETCD_LEASE = 4711


def use_etcd_api(gateway):
    def call(path, n_lines=None, status=200, **body):
        return gateway.call(f"/v3/{path}", body, status, n_lines)

    gateway.call("/version")
    gateway.call("/health")
    call("cluster/member/list")
    call("maintenance/status")
    call("auth/authenticate", name="app", password=gateway.token)
    call("lease/grant", ID=ETCD_LEASE, TTL=86_400)
    revision = call("kv/put", key=ETCD_KEY, value=key("one"))["header"]["revision"]
    call("kv/put", key=ETCD_KEY, value=key("two"), lease=ETCD_LEASE, prev_kv=True)
    call("kv/range", key=ETCD_KEY)
    call("watch", 2, create_request={"key": ETCD_KEY, "start_revision": revision})
    absent = {"key": key("txn"), "target": "CREATE", "result": "EQUAL", "create_revision": 0}
    put = {"request_put": {"key": key("txn"), "value": key("x")}}
    call("kv/txn", compare=[absent], success=[put, {"request_range": {"key": ETCD_KEY}}])
    call("kv/deleterange", key=key("txn"), prev_kv=True)
    call("lease/keepalive", ID=ETCD_LEASE)
    call("lease/timetolive", ID=ETCD_LEASE, keys=True)
    call("lease/leases")
    other = call("lease/grant", TTL=86_400)["ID"]
    call("lock/unlock", key=call("lock/lock", name=key("lock"), lease=other)["key"])
    call("lease/revoke", ID=other)
    call("lease/revoke", status=404, ID=other)
    call("kv/lease/revoke", status=404, ID=other)
    call("kv/lease/timetolive", ID=ETCD_LEASE)
    call("kv/lease/leases")
    for version in ("v3alpha", "v3beta"):
        gateway.call(f"/{version}/kv/range", {"key": ETCD_KEY})


def console_and_health(gateway):
    for path in ("/", "/v1/openapi.json"):
        with gateway.answer(PORT, path) as answer:
            if answer.status < 400:
                gateway.facts.add(f"route {PORT} {path} is served")
    gateway.health("/livez")
    gateway.facts |= metric_facts(gateway.health("/metrics"))
