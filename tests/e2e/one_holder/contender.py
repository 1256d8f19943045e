"""The contenders that are written in Python: contender.py KIND. README.md has their protocol."""

import contextlib
import http.client
import json
import os
import select
import signal
import sys
import threading
import time
import uuid
lazy import asyncio
lazy import concurrent.futures

from client import Client, b64, prefix, revision, unb64
lazy import apm2

NAME, LOCK, TTL_S = os.environ["CONTENDER"], os.environ["LOCK"], int(os.environ["TTL_S"])
now = time.monotonic


def report(event, **facts):
    os.write(1, f"{json.dumps({'name': NAME, 'event': event, **facts})}\n".encode())


def next_order(timeout_s):
    """One letter, or "r" if none comes in time."""
    return (os.read(0, 1).decode() or "q") if select.select([0], [], [], timeout_s)[0] else "r"


class Lost(Exception):
    pass


class NoAnswer(Exception):
    pass


# ---- the library ----


@contextlib.contextmanager
def library_errors():
    try:
        yield
    except apm2.Error as error:
        raise (Lost if error.name == "LEASE_LOST" else NoAnswer)(error) from error


class Threads:
    """One thread takes the lease, and another one uses it."""

    def take(self):
        self.session = apm2.connect(ttl=TTL_S)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            self.lease = pool.submit(self.session.lease, LOCK, NAME, wait=None).result()
        return self.lease.token, NAME

    def renew(self):
        with library_errors():
            self.lease.check(timeout=TTL_S / 3)
        return now() + self.lease.seconds_left

    def release(self):
        with library_errors(), self.session:
            self.lease.release(timeout=TTL_S)


class Asyncio:
    def take(self):
        async def enter():
            session = await self.stack.enter_async_context(apm2.aio.connect(ttl=TTL_S))
            return await self.stack.enter_async_context(session.lease(LOCK, NAME, wait=None))

        self.run, self.stack = asyncio.Runner().run, contextlib.AsyncExitStack()
        self.lease = self.run(enter())
        return self.lease.token, NAME

    def renew(self):
        with library_errors():
            self.run(self.lease.check(timeout=TTL_S / 3))
        return now() + self.lease.seconds_left

    def release(self):
        with library_errors():
            self.run(self.stack.aclose())


# ---- through a gateway ----


def connect(timeout_s):
    headers = {"Authorization": f"Bearer {os.environ['ETCDCTL_USER'].split(':')[1]}"}
    return Client(os.environ["GATEWAY"], timeout_s, headers)


@contextlib.contextmanager
def connection_errors():
    try:
        yield
    except (OSError, http.client.HTTPException) as error:
        raise NoAnswer(repr(error)) from error


def post(client, path, **body):
    with connection_errors():
        status, text = client.text("POST", path, body)
    if status != 200:
        # etcd's services for locks and elections give all their errors the status 500.
        is_lost = status in (404, 409) or "requested lease not found" in text
        raise (Lost if is_lost else NoAnswer)(f"{path}: {status} {text}")
    return json.loads(text)


def persist(attempt):
    """Repeats a request without an answer, as the manual says. The drill knows if it may happen."""
    while True:
        try:
            return attempt()
        except NoAnswer as error:
            report("setback", why=str(error)[:300])
            time.sleep(0.2)


class Kept:
    """A contender whose session needs renewals while it waits."""

    def take(self):
        self.client, has_ended = connect(TTL_S / 3), threading.Event()
        self.open()
        threading.Thread(target=self.keep, args=[has_ended], daemon=True).start()
        try:
            return self.wait()
        finally:
            has_ended.set()

    def keep(self, has_ended):
        client = connect(TTL_S / 3)
        while not has_ended.wait(TTL_S / 5):
            with contextlib.suppress(NoAnswer, Lost):
                self.renew(client)


def write_once(path, **body):
    client = connect(None)
    client.headers["Idempotency-Key"] = str(uuid.uuid4())
    return persist(lambda: post(client, path, **body))


def acquire(**options):
    return write_once("/v1/leases/acquire", resource=LOCK, holder=NAME, wait_ms=600_000, **options)


class Http:
    def take(self):
        lease = acquire(ttl_ms=TTL_S * 1000)
        self.client, self.grant = connect(TTL_S / 3), lease["lease_id"]
        return lease["token"], NAME

    def renew(self):
        sent, body = now(), {"resource": LOCK, "lease_id": self.grant, "ttl_ms": TTL_S * 1000}
        return sent + post(self.client, "/v1/leases/renew", **body)["left_ms"] / 1000

    def release(self):
        post(connect(TTL_S), "/v1/leases/release", resource=LOCK, lease_id=self.grant)


class Session(Kept):
    def open(self):
        self.session = write_once("/v1/sessions/open", ttl_ms=TTL_S * 1000)["session"]

    def wait(self):
        return acquire(session=self.session)["token"], NAME

    def renew(self, client=None):
        sent, body = now(), {"session": self.session, "ttl_ms": TTL_S * 1000}
        return sent + post(client or self.client, "/v1/sessions/renew", **body)["left_ms"] / 1000

    def release(self):
        post(connect(TTL_S), "/v1/sessions/close", session=self.session)


class Etcd(Kept):
    name = os.environ["ETCD_LOCK"]

    def open(self):
        self.lease = persist(lambda: post(self.client, "/v3/lease/grant", TTL=TTL_S))["ID"]
        self.key = b64(f"{self.name}/{int(self.lease):x}")

    def wait(self):
        client = connect(None)
        return persist(lambda: self.contend(client)), f"etcd:{int(self.lease):x}"

    def own_revision(self, client):
        if not (found := post(client, "/v3/kv/range", key=self.key).get("kvs")):
            raise Lost("the key is gone")
        return int(found[0]["create_revision"])

    def renew(self, client=None):
        sent = now()
        answer = post(client or self.client, "/v3/lease/keepalive", ID=self.lease)
        if "result" not in answer:
            raise NoAnswer(answer)
        if "TTL" not in answer["result"]:
            raise Lost("the lease is gone")
        return sent + int(answer["result"]["TTL"])

    def release(self):
        client = connect(TTL_S)
        self.leave(client)
        post(client, "/v3/lease/revoke", ID=self.lease)


class LockService(Etcd):
    def contend(self, client):
        self.key = post(client, "/v3/lock/lock", name=b64(self.name), lease=self.lease)["key"]
        return self.own_revision(client)

    def leave(self, client):
        post(client, "/v3/lock/unlock", key=self.key)


class ElectionService(Etcd):
    def contend(self, client):
        asked = {"name": b64(self.name), "lease": self.lease, "value": b64(NAME)}
        self.leader = post(client, "/v3/election/campaign", **asked)["leader"]
        return int(self.leader["rev"])

    def leave(self, client):
        post(client, "/v3/election/resign", leader=self.leader)


class Recipe(Etcd):
    """The requests of Go's concurrency.Mutex, for a machine without Go."""

    def contend(self, client):
        queue = {**prefix(f"{self.name}/"), "sort_target": "CREATE", "limit": 1}
        first = {"request_range": {**queue, "sort_order": "ASCEND"}}
        entered = post(
            client,
            "/v3/kv/txn",
            compare=[{"key": self.key, "target": "CREATE", "create_revision": 0}],
            success=[{"request_put": {"key": self.key, "lease": self.lease}}, first],
            failure=[{"request_range": {"key": self.key}}, first],
        )
        found = [each.get("response_range", {}).get("kvs") for each in entered["responses"]]
        own = revision(entered) if entered.get("succeeded") else int(found[0][0]["create_revision"])
        if not found[1] or int(found[1][0]["create_revision"]) == own:
            return own
        before = {**queue, "sort_order": "DESCEND", "max_create_revision": own - 1}
        while "kvs" in (last := post(client, "/v3/kv/range", **before)):
            self.await_delete(client, last["kvs"][0]["key"], revision(last))
        self.own_revision(client)
        return own

    def await_delete(self, client, key, since):
        asked = {"create_request": {"key": key, "start_revision": since}}
        with connection_errors(), contextlib.closing(client.begin("watch", asked)) as watch:
            while message := watch.next():
                if any(event.get("type") == "DELETE" for event in message.get("events", [])):
                    return
        raise NoAnswer(f"the watch of {unb64(key)} has ended")

    def leave(self, client):
        post(client, "/v3/kv/deleterange", key=self.key)


# ---- the protocol ----


def contend(contender):
    report("asking")
    token, holder = contender.take()
    report("granted", at=now(), token=token, holder=holder)
    is_renewing = True
    while (order := next_order(TTL_S / 4 if is_renewing else None)) != "q":
        if not (is_renewing := order == "r"):
            continue
        sent = now()
        try:
            report("renewed", at=sent, until=contender.renew())
        except Lost:
            report("lost", at=sent, told=now())
        except NoAnswer as error:
            report("unsure", at=sent, why=str(error)[:300])
    with contextlib.suppress(Lost, NoAnswer):
        contender.release()


def work():
    """The job of `lease hold`, which counts as holding the lock for as long as it runs."""
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    report("granted", at=now(), token=int(os.environ["APM2_LEASE_TOKEN"]), holder=NAME)
    while next_order(0.05) != "q":
        report("running", at=now(), until=now())


CONTENDERS = {
    "threads": Threads,
    "asyncio": Asyncio,
    "http": Http,
    "session": Session,
    "lock-service": LockService,
    "election-service": ElectionService,
    "recipe": Recipe,
}

if __name__ == "__main__":
    if sys.argv[1] == "command":
        work()
    else:
        contend(CONTENDERS[sys.argv[1]]())
