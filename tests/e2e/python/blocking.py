"""Arguments, errors, loss and elections, with threads."""

import concurrent.futures
import contextlib
import copy
import datetime
import math
import os
import pickle
import queue
import threading

import apm2
from support import BRIEF_TTL_S, PATIENCE_S, Case, command


class Refused(apm2.Error):
    def __init__(self, reason):
        super().__init__("REFUSED", reason)


class Blocking(Case):
    def setUp(self):
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        super().setUp()

    def test_durations(self):
        minute = datetime.timedelta(minutes=1)
        for wait in None, math.inf, minute, datetime.timedelta.max, "1m", -1, 0.5:
            with apm2.lease(self.name, wait=wait, ttl=minute, timeout=minute) as lease:
                self.assertTrue(10 < lease.seconds_left <= 60, lease)
                lease.check(timeout=minute)
                self.assertFalse(lease.wait_lost(datetime.timedelta(milliseconds=1)))
        self.assertRaises(ValueError, apm2.lease, self.name, wait=math.nan)
        self.assertRaises(TypeError, apm2.lease, self.name, wait=[1])
        self.assertRaises(TypeError, apm2.lease, self.name, on_lost="later")
        for ttl in 0, -1, math.inf:
            self.assertRaises(ValueError, apm2.connect, ttl=ttl)

    def test_errors_survive_pickling_and_copying(self):
        self.other.close()
        with self.assertRaises(apm2.Error) as closed:
            self.other.holder(self.name)
        for error in apm2.Error("BUSY", "later"), Refused("no"), closed.exception:
            error.job = 7
            for twin in pickle.loads(pickle.dumps(error)), copy.copy(error), copy.deepcopy(error):
                self.assertIs(type(twin), type(error))
                self.assertEqual((str(twin), twin.name, twin.job), (str(error), error.name, 7))

    def test_a_lease_has_no_copies(self):
        with self.other.lease(self.name) as lease:
            self.assertRaisesRegex(TypeError, "token", copy.copy, lease)
            self.assertRaises(TypeError, pickle.dumps, self.other)
            lease.check()

    def test_namespaces(self):
        t0 = [f"{os.environ['APM2_CLUSTER']}/t0/t0-{i}.pem" for i in (1, 2, 3)]
        grantee = ["--grantee", os.environ["APM2_KEY"]]
        command("namespace", "create", "team", *grantee, "--wait", "-y", "--approve-with", *t0)
        with apm2.connect(namespace="team") as team, apm2.lease(self.name, "in-kernel"):
            with team.lease(self.name, "in-team", wait=0) as lease:
                lease.check()
                self.assertEqual(team.holder(self.name), "in-team")
                self.assertEqual(team.holder(self.name, namespace="kernel"), "in-kernel")
                self.assertIn("in-team", [row["holder"] for row in team.ask("leases")["leases"]])
                record = next(team.follow(lease.token))
                self.assertEqual(record["event"]["payload"]["holder"], "in-team")
                self.assert_fails("LEASE_CONFLICT", apm2.lease, self.name, wait=0, namespace="team")
            team.apply("LeaseIssued", resource=self.name, holder="applied", ttl_ms=600_000)
            self.assertEqual(self.other.holder(self.name, namespace="team"), "applied")

    def test_close_ends_a_wait_without_limit(self):
        with self.other.lease(self.name), apm2.connect() as session:
            waiter = self.pool.submit(session.lease, self.name, wait=None)
            self.until_waiters(1)
            session.close()
            self.assert_fails("CLOSED", waiter.result, PATIENCE_S)
            self.until_waiters(0)

    def test_on_lost_tells_of_a_loss_and_of_nothing_else(self):
        told = queue.Queue()
        with apm2.connect(ttl=BRIEF_TTL_S) as session:
            session.lease(f"{self.name}/released", on_lost=told.put).release()
            with apm2.connect() as closed:
                kept = closed.lease(f"{self.name}/closed", on_lost=told.put)
            lease = session.lease(self.name, on_lost=told.put)
            self.take_away()
            self.assertTrue(lease.wait_lost(PATIENCE_S))
            self.assertIs(told.get(timeout=PATIENCE_S), lease)
            self.assertEqual((lease.seconds_left, kept.seconds_left), (0, 0))
        self.until(lambda: not any("apm2" in t.name for t in threading.enumerate()), "no thread")
        self.assertTrue(told.empty())

    def test_candidates_lead_in_turn(self):
        first, second = (self.other.election(self.name, name) for name in ("first", "second"))
        self.assertIsNone(first.leader())
        first.campaign()
        running = self.pool.submit(second.run, lambda _: (second.is_leader, first.leader()))
        self.until_waiters(1)
        self.assertEqual((first.is_leader, second.is_leader), (True, False))
        first.resign()
        self.assertEqual(running.result(PATIENCE_S), (True, "second"))
        self.assertIsNone(first.leader())

    def test_a_leader_that_campaigns_keeps_its_lease(self):
        told = queue.Queue()
        with apm2.connect(ttl=BRIEF_TTL_S) as session:
            election = session.election(self.name)
            lease = election.campaign()
            self.assertIs(election.campaign(on_lost=lambda _: told.put("replaced")), lease)
            self.assertIs(election.campaign(on_lost=told.put), lease)
            self.take_away()
            self.assertIs(told.get(timeout=PATIENCE_S), lease)
            self.assertGreater(election.campaign().token, lease.token)
        self.assertTrue(told.empty())

    def test_async_functions_are_refused(self):
        async def work(lease):
            pass

        election = self.other.election(self.name)
        for call in (
            lambda: self.other.lease(self.name, on_lost=work),
            lambda: election.campaign(on_lost=work),
            lambda: election.run(work),
            lambda: election.run(lambda lease: work(lease)),
        ):
            self.assertRaisesRegex(TypeError, "apm2.aio", call)
        self.until_free()

    def test_the_end_of_a_block_names_its_lost_lease(self):
        with self.assertRaisesRegex(apm2.Error, f"^LEASE_LOST: .*{self.name}"):
            with self.other.lease(self.name):
                self.take_away()

    def test_a_ttl_that_is_too_short_is_no_conflict(self):
        for ttl in 0.001, 0.01, 0.03:
            try:
                lease = apm2.lease(f"{self.name}/{ttl}", ttl=ttl, wait=1, timeout=PATIENCE_S)
            except apm2.Error as error:
                self.assertIn("longer ttl", error.text)
            else:  # a fast machine
                with contextlib.suppress(apm2.Error):
                    lease.release()

    def test_a_deposed_leader_campaigns_again(self):
        tokens = []

        def work(lease):
            tokens.append(lease.token)
            if len(tokens) == 1:
                self.take_away()
            lease.check()
            return "finished"

        with apm2.connect(ttl=BRIEF_TTL_S) as session:
            self.assertEqual(session.election(self.name).run(work), "finished")
        self.assertLess(*tokens)
