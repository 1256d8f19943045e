"""asyncio and gevent: a waiter lets the holder run, and cancelling it takes its request back."""

import asyncio
import functools
import itertools
import os

import apm2
from support import BRIEF_TTL_S, PATIENCE_S, Case

GREENLETS = """
import gevent

def job(number):
    with apm2.lease(name, wait=30):
        order.append(number)
        gevent.sleep(0.05)
        order.append(number)

order = []
with apm2.lease(name):
    jobs = [gevent.spawn(job, number) for number in range(3)]
    with gevent.Timeout(0.1, False):
        apm2.lease(name, wait=None)
        raise SystemExit("the lease was given twice")
    jobs.pop().kill()
job(9)  # the main greenlet waits, too
gevent.joinall(jobs, raise_error=True)
assert order[::2] == order[1::2] and sorted(order[::2]) == [0, 1, 9], order
"""


def in_loop(test):
    @functools.wraps(test)
    def run(self):
        asyncio.run(asyncio.wait_for(test(self), PATIENCE_S))

    return run


class Gevent(Case):
    def test_without_patching(self):
        self.assertEqual(self.program(f"import apm2\n{GREENLETS}"), "")

    def test_patched_before_the_import(self):
        patch = "from gevent import monkey; monkey.patch_all()"
        self.assertEqual(self.program(f"{patch}\nimport apm2\n{GREENLETS}"), "")

    def test_patched_after_the_import(self):
        patch = "from gevent import monkey; monkey.patch_all()"
        self.assertEqual(self.program(f"import apm2\n{patch}\n{GREENLETS}"), "")


class Asyncio(Case):
    @in_loop
    async def test_tasks_take_turns(self):
        tokens = []

        async def job():
            async with apm2.aio.lease(self.name, wait=None) as lease:
                tokens.append(lease.token)
                await lease.check()
                self.assertEqual(tokens[-1], lease.token)

        await asyncio.gather(*(job() for _ in range(10)))
        self.assertEqual(tokens, sorted(set(tokens)))

    @in_loop
    async def test_every_call_of_a_session(self):
        async with apm2.aio.connect(ttl=600) as session:
            lease = await asyncio.create_task(session.lease(self.name, "task"))
            self.assertEqual(await session.holder(self.name), "task")
            record = await anext(session.follow(lease.token))
            self.assertEqual(record["event"]["payload"]["holder"], "task")
            await session.apply("LeaseIssued", resource=f"{self.name}/2", holder="h", ttl_ms=1000)
            waiter = asyncio.create_task(session.lease(self.name, wait=None))
            await asyncio.to_thread(self.until_waiters, 1)
        with self.assertRaisesRegex(apm2.Error, "CLOSED"):
            await waiter
        self.until_free()

    @in_loop
    async def test_cancelling_at_any_moment_leaves_nothing(self):
        async def job(session):
            async with session.lease(self.name, wait=None):
                pass

        async with apm2.aio.connect(ttl=600) as session:
            await job(session)
            for delay_ms in range(0, 24, 2):
                task = asyncio.create_task(job(session))
                await asyncio.sleep(delay_ms / 1000)
                task.cancel()
                await asyncio.wait([task])
                await (await apm2.aio.lease(self.name, wait=20)).release()

    @in_loop
    async def test_a_cancellation_that_meets_the_grant_leaves_nothing(self):
        async def limited(request):
            return await asyncio.wait_for(request, PATIENCE_S)

        async with apm2.aio.connect(ttl=600) as session:
            for wrap, n_turns in itertools.product((lambda request: request, limited), range(6)):
                with self.other.lease(self.name, wait=20):
                    task = asyncio.create_task(wrap(session.lease(self.name, "task", wait=None)))
                    await asyncio.to_thread(self.until_waiters, 1)
                # The grant arrives while the loop is blocked.
                self.until(lambda: self.other.holder(self.name) == "task", "the grant")
                for _ in range(n_turns):
                    await asyncio.sleep(0)
                task.cancel()
                await asyncio.wait([task])
                if not task.cancelled():
                    await task.result().release()
            self.until_free()

    @in_loop
    async def test_a_leading_task_that_campaigns_keeps_its_lease(self):
        told = asyncio.Queue()
        async with apm2.aio.connect(ttl=BRIEF_TTL_S) as session:
            election = session.election(self.name)
            lease = await election.campaign(on_lost=lambda _: told.put("replaced"))
            self.assertIs(await election.campaign(on_lost=told.put), lease)
            self.assertIs(await election.campaign(), lease)
            self.take_away()
            self.assertIs(await told.get(), lease)
            self.assertGreater((await election.campaign()).token, lease.token)
        self.assertTrue(told.empty())

    def test_a_plain_with_points_to_async_with(self):
        for refused in apm2.aio.lease(self.name), apm2.aio.connect():
            with self.assertRaisesRegex(TypeError, "async with"), refused:
                pass

    @in_loop
    async def test_a_cancelled_waiter_leaves_the_queue(self):
        async with apm2.aio.lease(self.name):
            descriptors = len(os.listdir("/proc/self/fd"))
            waiters = [asyncio.create_task(apm2.aio.lease(self.name, wait=None)) for _ in range(20)]
            await asyncio.to_thread(self.until_waiters, 20)
            self.assertLess(len(os.listdir("/proc/self/fd")), descriptors + 10)
            for waiter in waiters:
                waiter.cancel()
            await asyncio.to_thread(self.until_waiters, 0)

    @in_loop
    async def test_on_lost_may_be_a_coroutine(self):
        told = asyncio.Queue()
        lease = await apm2.aio.lease(self.name, ttl=BRIEF_TTL_S, on_lost=told.put)
        self.take_away()
        self.assertIs(await told.get(), lease)

    @in_loop
    async def test_a_loss_cancels_the_leaders_work(self):
        steps = []

        async def work(lease):
            steps.append("begins")
            if len(steps) > 1:
                return await election.leader()
            self.take_away()
            try:
                await asyncio.Event().wait()
            finally:
                steps.append("ends")

        async with apm2.aio.connect(ttl=BRIEF_TTL_S) as session:
            election = session.election(self.name, "candidate")
            self.assertEqual(await election.run(work), "candidate")
            self.assertIsNone(await election.leader())
        self.assertEqual(steps, ["begins", "ends", "begins"])

    @in_loop
    async def test_the_blocking_call_points_to_aio(self):
        with self.assertRaisesRegex(TypeError, "apm2.aio"):
            async with apm2.lease(self.name):
                pass
        self.until_free()
