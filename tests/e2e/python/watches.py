"""Watches, with threads and with asyncio."""

import asyncio
import concurrent.futures
import itertools
import pickle

import apm2
from support import PATIENCE_S, Case


def brief(item):
    return item["change"], item["holder"]


class Watches(Case):
    def test_present_holder_then_each_change(self):
        with self.other.watch(self.name) as watch:
            self.assertEqual(brief(next(watch)), ("free", None))
            self.assertIsNone(watch.next(timeout=0.05))
            with self.other.lease(self.name, "a") as lease:
                granted = next(watch)
                self.assertEqual(brief(granted), ("granted", "a"))
                self.assertEqual((granted["token"], granted["confirmed"]), (lease.token, True))
                with self.other.watch(self.name) as second:
                    self.assertEqual(next(second)["token"], lease.token)
            self.assertIsNone(next(watch)["holder"])
            self.assertLess(watch.seconds_silent, PATIENCE_S)
        self.assertEqual(list(watch), [])
        with self.other.watch(self.name, start=granted["cursor"]) as resumed:
            self.assertIsNone(next(resumed)["holder"])
        self.assertRaises(TypeError, pickle.dumps, watch)

    def test_many_watches_get_only_their_own_changes(self):
        names = [f"{self.name}/{i}" for i in range(450)]  # more than one filter holds
        watches = [self.other.watch(name) for name in names]
        for watch in watches:
            self.assertEqual(brief(next(watch)), ("free", None))
        for i in 1, 449, 10:
            self.other.apply("LeaseIssued", resource=names[i], holder=str(i), ttl_ms=600_000)
            self.assertEqual(brief(next(watches[i])), ("granted", str(i)))
        self.assertEqual([watch.next(timeout=0) for watch in watches], [None] * len(watches))

    def test_records_and_history_agree_with_follow(self):
        with self.other.lease(self.name, "a") as lease:
            record = next(self.other.follow(lease.token))
        self.assertTrue(record["confirmed"])
        self.assertIn(record, list(self.other.history(self.name)))
        grants = self.other.records(lease.token, types="LeaseIssued", follow=False)
        self.assertEqual(next(grants), record)
        self.assertEqual({each["type"] for each in grants} - {"LeaseIssued"}, set())
        first = itertools.islice(self.other.records(0), lease.token + 1)
        self.assertEqual([each["seq"] for each in first], list(range(lease.token + 1)))

    def test_closing_ends_a_wait_in_another_thread(self):
        with concurrent.futures.ThreadPoolExecutor() as pool, apm2.connect() as session:
            watch, orphan = session.watch(self.name), session.watch(self.name)
            self.assertEqual(next(watch)["change"], next(orphan)["change"])
            rest, failing = pool.submit(list, watch), pool.submit(next, orphan)
            watch.close()
            self.assertEqual(rest.result(PATIENCE_S), [])
            session.close()
            self.assert_fails("CLOSED", failing.result, PATIENCE_S)
            self.assertRegex(orphan.cursor, r"^\d+-\d+-")

    def test_bad_input(self):
        self.assertRaises(TypeError, self.other.watch)
        self.assertRaises(TypeError, self.other.watch, "a", prefix="b")
        self.assertRaises(TypeError, self.other.records, 1.5)
        self.assert_fails("BAD_INPUT", self.other.watch, "a b")
        self.assert_fails("BAD_INPUT", self.other.records, -1)
        self.assert_fails("BAD_INPUT", self.other.records, types=["LeaseIssued", "Lease"])
        self.assert_fails("NOT_FOUND", next, self.other.watch("a", namespace="none"))
        self.assert_fails("NOT_FOUND", next, self.other.records(0, namespace="none"))

    def test_asyncio_loses_nothing_to_cancellation(self):
        async def main():
            async with apm2.aio.connect() as session, session.watch(prefix=self.name) as watch:
                self.assertEqual((await anext(watch))["change"], "listed")
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(anext(watch), 0.05)
                await session.apply("LeaseIssued", resource=self.name, holder="a", ttl_ms=1)
                changes = [brief(await anext(watch)) for _ in range(2)]
                self.assertEqual(changes, [("granted", "a"), ("expired", None)])
                types = [record["type"] async for record in session.history(self.name)]
                self.assertEqual(types, ["LeaseIssued", "LeaseExpired"])

        asyncio.run(main())
