"""The native API while gateways die and the quorum is away. GATEWAYS are all to be killed in turn,
but the last; GATEWAY_PIDS are their processes."""

import concurrent.futures
import http.client
import itertools
import os
import signal
import uuid

from gateway_client import GATEWAYS, Case, Client, Refused, command, grant_name

INCREMENTS = int(os.environ.get("HTTP_INCREMENTS", "40"))
WRITERS = 6


def persist(call):
    """Repeats at one gateway after the other, until it has a yes or a no."""
    for url in itertools.cycle(GATEWAYS):
        try:
            return call(Client(url))
        except Refused as refusal:
            if refusal.status != 503:
                raise
        except (OSError, http.client.HTTPException):
            pass


class Outage(Case):
    def test_1_no_quorum_is_never_a_no(self):
        grant = self.acquire()
        put = {"name": self.name, "value": "x", "if_revision": 0}
        waiter = self.one.start("leases/acquire", resource=self.name, holder="b", wait_ms=15000)
        self.until_waiters("b")
        watch = self.enterContext(self.one.watch("watch/object", name=self.name))
        self.assertEqual(watch.item()["change"], "absent")
        for node in "n3", "n4":
            command("dev", "down", node)

        writes = [
            self.one.start("objects/put", self.name, **put),
            self.one.start("leases/acquire", resource=self.name),
            self.one.start("leases/renew", **grant_name(grant), ttl_ms=1000),
            waiter,
        ]
        reads = [
            self.one.send("GET", "lease", {"resource": "free"}),
            self.one.send("GET", "object", {"name": "absent"}),
            self.one.send("GET", "leases"),
            self.one.send("GET", "proofs/lease", {"resource": "free"}),
            self.one.send("GET", "watch/lease", {"resource": "free"}),
        ]
        for request in writes:
            self.assertIn("Idempotency-Key", self.refused(503, "UNDECIDED", request.answer)["hint"])
        for request in reads:
            with self.assertRaises(Refused, msg=request.path) as caught:
                request.answer()
            self.assertEqual(caught.exception.status, 503, caught.exception)
        self.until(lambda: watch.line()["silent_ms"] > 5000, "the watch to tell of the silence")

        command("dev", "up")
        written = persist(lambda _: self.two.post("objects/put", self.name, **put))
        self.assertEqual(watch.item()["revision"], written["revision"])
        self.assertEqual(self.one.get("object", name=self.name)["changes"], 1)
        self.until_waiters()

    def increment(self):
        stored = persist(lambda client: client.get("object", name=self.name))
        key = str(uuid.uuid4())
        put = {"value": str(int(stored["value"]) + 1), "if_revision": stored["revision"]}
        try:
            return persist(lambda client: client.post("objects/put", key, name=self.name, **put))
        except Refused as refusal:
            self.assertEqual(refusal.body["code"], "REVISION_MISMATCH")
            return None

    def count_up(self):
        for _ in range(INCREMENTS):
            self.until(self.increment, "an increment")

    def value(self):
        return int(Client(GATEWAYS[-1]).get("object", name=self.name)["value"])

    def test_2_killed_gateways_lose_and_double_nothing(self):
        self.one.post("objects/put", name=self.name, value="0")
        grant = self.acquire()
        wish = {"resource": self.name, "holder": "b", "wait_ms": 3600000}
        pids = os.environ["GATEWAY_PIDS"].split()[:-1]
        with concurrent.futures.ThreadPoolExecutor(WRITERS + 1) as pool:
            waiter = pool.submit(persist, lambda c: c.post("leases/acquire", self.name, **wish))
            self.until_waiters("b")
            place = self.one.get("lease", resource=self.name)["queue"][0]["lease_id"]
            writers = [pool.submit(self.count_up) for _ in range(WRITERS)]
            for i, pid in enumerate(pids, 1):
                due = i * WRITERS * INCREMENTS // (len(pids) + 1)
                self.until(lambda due=due: self.value() >= due, f"{due} increments")
                os.kill(int(pid), signal.SIGKILL)
            persist(lambda client: client.post("leases/release", "free", **grant_name(grant)))
            for writer in writers:
                writer.result()
        self.assertEqual(waiter.result()["lease_id"], place)
        self.assertEqual(self.value(), WRITERS * INCREMENTS)
