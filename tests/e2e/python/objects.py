"""Objects, with threads and with asyncio. The type of docs/examples/order.json governs orders/."""

import asyncio
import itertools
import os
import time

import apm2
import apm2_proof
from support import BRIEF_TTL_S, PATIENCE_S, TTL_S, Case

ORDER = {"sku": "ABC-1234", "cents": 5}


def brief(item):
    return item["change"], item.get("name")


class Objects(Case):
    def setUp(self):
        super().setUp()
        self.objects = self.other.objects

    def test_any_bytes_come_back(self):
        for value in b"", b"\0", b"\xff\xfe", "grün".encode(), bytes(range(256)) * 128:
            revision = self.objects.put(self.name, value)
            found = self.objects.get(self.name)
            self.assertEqual((found.value, found.revision), (value, revision))
        self.assertEqual(found.changes, 5)
        self.assert_fails("TOO_LARGE", self.objects.put, self.name, bytes(1572865))
        self.assert_fails("BAD_INPUT", self.objects.put, "a b", b"")
        self.assert_fails("BAD_INPUT", self.objects.put, self.name, b"", if_revision=-1)
        self.assertRaises(TypeError, self.objects.put, self.name, 7)
        self.assertRaises(TypeError, self.objects.step, self.name, "shop.Placed", "{}")
        self.assertGreater(self.objects.delete(self.name), revision)
        self.assertIsNone(self.objects.get(self.name))

    def test_a_transaction_changes_all_or_nothing(self):
        values = {f"{self.name}/{i:02}": str(i) for i in range(16)}
        revision = self.objects.change(expect=dict.fromkeys(values, 0), put=values)
        guards = {f"{self.name}/guard/{i}": 0 for i in range(16)}
        revision = self.objects.change(expect=guards, put=values)
        expect = dict.fromkeys(values, revision) | {f"{self.name}/15": revision + 1}
        self.assert_fails("REVISION_MISMATCH", self.objects.change, expect=expect, delete=values)
        listed = self.objects.list(self.name)
        self.assertEqual({each.name: each.text for each in listed}, values)
        self.assertEqual({each.revision for each in listed}, {revision})
        values = {f"{self.name}/{i:02}": str(i) for i in range(128)}
        self.objects.change(put=values)
        self.assert_fails("TOO_LARGE", self.objects.change, put=values, delete=[self.name])
        large = {f"{self.name}/{i}": bytes(1 << 20) for i in range(2)}
        self.assert_fails("TOO_LARGE", self.objects.change, put=large)

    def test_a_list_of_several_pages_is_in_order_and_of_one_revision(self):
        names = [f"{self.name}/{i:04}" for i in range(1200)]
        for at in range(len(names) - 16, -1, -16):
            revision = self.objects.change(put=dict.fromkeys(names[at : at + 16], bytes(1000)))
        listed = self.objects.list(self.name)
        self.assertEqual([each.name for each in listed], names)
        self.assertGreaterEqual(listed.revision, revision)
        some = self.objects.list(start=names[5], stop=names[1100], limit=3, values=False)
        self.assertEqual(([each.name for each in some], some.total), (names[5:8], 1095))
        self.assertEqual(some[0].value, b"")
        counted = self.objects.list(self.name, limit=0)
        self.assertEqual((counted, counted.total), ([], 1200))
        self.assertEqual(self.objects.list(start=names[9], stop=names[3]), [])
        self.assert_fails("BAD_INPUT", self.objects.list, self.name, start="a")

    def test_a_watch_continues_anywhere_in_a_transaction(self):
        a, b, c = (f"{self.name}/{letter}" for letter in "abc")
        created = self.objects.put(a, "0")
        with self.objects.watch(prefix=self.name) as watch:
            self.assertEqual(next(watch)["object"], self.objects.get(a))
            self.assertEqual(brief(next(watch)), ("listed", None))
            revision = self.objects.change(put={a: "1", "elsewhere": "1", b: "1"}, delete=[c])
            self.objects.delete(a)
            items = list(itertools.islice(watch, 3))
        self.assertEqual(list(map(brief, items)), [("put", a), ("put", b), ("deleted", a)])
        self.assertEqual(items[0]["object"], apm2.Object(a, b"1", revision, created, 2))
        # A cursor inside a transaction repeats it, and never skips its rest.
        for start, first in (items[0]["cursor"], 0), (items[1]["cursor"], 2), (revision, 0):
            with self.objects.watch(prefix=self.name, start=start) as resumed:
                self.assertEqual(next(resumed)["object"], items[first]["object"])
        with self.objects.watch(prefix=self.name, start=revision + 1) as resumed:
            self.assertEqual(next(resumed), items[2])
        history = [each["change"] for each in self.objects.history(a)]
        self.assertEqual(history, ["put", "put", "deleted"])

    def test_a_quiet_watch_is_hurried(self):
        with self.objects.watch(self.name) as watch:
            next(watch)
            end = time.monotonic() + 45  # unhurried, either kind of round takes 2 s
            for _ in range(30):
                self.objects.put(self.name + "-other", "1")
                self.assertEqual(list(self.objects.history(self.name)), [])
                watch.reach(self.objects.put(self.name + "-other", "2"))
                self.assertLess(time.monotonic(), end)
            revision = self.objects.put(self.name, "3")
            watch.reach(revision)
            self.assertEqual(watch.next(0)["object"].revision, revision)
            self.assert_fails("TIMED_OUT", watch.reach, revision + 10**9, timeout=0.2)

    def test_an_object_ends_with_its_lease(self):
        with self.objects.watch(self.name) as watch:
            self.assertEqual(brief(next(watch)), ("absent", self.name))
            with self.other.lease(self.name) as lease:
                self.objects.put(self.name, "address", lease=lease)
                self.assertEqual(self.objects.list(lease=self.name), [next(watch)["object"]])
            self.assertIsNone(self.objects.get(self.name))
            self.assertEqual(brief(next(watch)), ("expired", self.name))
        self.assert_fails("LEASE_LOST", self.objects.put, self.name, "late", lease=lease)
        self.assert_fails("LEASE_LOST", self.objects.put, self.name, "late", lease=self.name)

    def test_the_name_of_a_lease_means_the_sessions_own_grant(self):
        late = self.other.lease(self.name)
        self.objects.put(self.name, "first", lease=self.name)
        self.take_away()
        with apm2.connect(ttl=TTL_S) as session, session.lease(self.name):
            self.assert_fails("LEASE_LOST", self.objects.put, self.name, "late", lease=self.name)
        with self.other.lease(self.name):
            self.assert_fails("LEASE_LOST", self.objects.put, self.name, "whose", lease=self.name)
            self.assert_fails("LEASE_LOST", late.release)
            self.objects.put(self.name, "second", lease=self.name)
        with apm2.connect(ttl=TTL_S) as session, session.lease(self.name):
            self.assert_fails("LEASE_LOST", self.objects.put, self.name, "late", lease=self.name)

    def test_nothing_lingers_on_an_idle_chain(self):
        ttl_ms = 1000 * BRIEF_TTL_S
        put = {"name": self.name, "value": "01", "lease": self.name}
        self.other.apply("LeaseIssued", resource=self.name, holder="gone", ttl_ms=ttl_ms)
        self.other.apply("ObjectsChanged", changes=[put])
        with self.objects.watch(self.name, start="oldest") as watch:
            self.assertEqual(next(watch)["change"], "put")
            self.assertEqual(watch.next(PATIENCE_S)["change"], "expired")
        self.other.apply("LeaseIssued", resource=self.name, holder="gone", ttl_ms=ttl_ms)
        self.other.apply("ObjectsChanged", changes=[put])
        self.until(lambda: self.objects.get(self.name) is None, "the object's end")

    def test_steps_are_read_and_watched_with_their_state(self):
        name = "orders/python"
        placed = self.objects.step(name, "shop.Placed", ORDER, if_revision=0)
        self.assert_fails("REVISION_MISMATCH", self.objects.step, name, "shop.Paid", if_revision=1)
        self.other.apply("shop.Paid", resource=name, if_revision=placed)
        found = self.objects.get(name)
        self.assertEqual((found.type, found.state, found.data), ("shop.order", "paid", ORDER))
        states = [each["object"].state for each in self.objects.history(name)]
        self.assertEqual(states, ["open", "paid"])
        with self.assertRaisesRegex(apm2.Error, "STEP_WRONG_STATE.*paid"):
            self.objects.step(name, "shop.Paid")
        with self.assertRaisesRegex(apm2.Error, "sku"):
            self.objects.step("orders/other", "shop.Placed", ORDER | {"sku": "abc"})

    def test_a_proof_shows_the_value(self):
        revision = self.objects.put(self.name, "proven")
        genesis = apm2_proof.Genesis.read(os.path.join(os.environ["APM2_CLUSTER"], "genesis.json"))
        report = apm2_proof.verify(self.objects.prove(self.name, 7), genesis, nonce=7)
        self.assertEqual(report["content"]["value"], "proven")
        self.assertEqual(report["object"]["revision"], revision)

    def test_concurrent_writers_each_learn_their_own_revision(self):
        async def write_all():
            async with apm2.aio.connect() as session:
                names = [f"{self.name}/{i:03}" for i in range(200)]
                for _ in "created", "replaced":
                    puts = (session.objects.put(name, name) for name in names)
                    revisions = await asyncio.gather(*puts)
                    listed = await session.objects.list(self.name)
                    self.assertEqual([each.revision for each in listed], revisions)
                async with session.objects.watch(names[0]) as watch:
                    self.assertEqual((await anext(watch))["object"], listed[0])

        asyncio.run(write_all())
