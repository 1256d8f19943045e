"""An interrupted call leaves no lease behind, and a call that returned keeps its lease."""

import asyncio
import gc
import itertools
import json
import os
import signal
import sys
import threading
import warnings

import apm2
import apm2.aio
from support import BRIEF_TTL_S, Case, command

PACKAGE = os.path.dirname(apm2.__file__)


class Limit(BaseException):
    pass


class Strike:
    """Raises Limit at the n-th place in the package where a signal handler could run: the start of
    a Python function, or the return of a built-in one. Repeats of a place do not count.

    Python runs no clean-up for an exception at the very start of `__enter__` or `__exit__`, with
    any context manager. The program has the lease then, which lasts until its session closes."""

    def __init__(self, n):
        self.n = n
        self.places = set()
        self.has_struck = False

    def __call__(self, frame, event, _):
        if event not in ("call", "c_return") or not frame.f_code.co_filename.startswith(PACKAGE):
            return
        if event == "call" and frame.f_code.co_qualname in ("Lease.__enter__", "Lease.__exit__"):
            return
        callers = itertools.islice(self.stack(frame), 4)
        self.places.add(tuple((caller.f_code, caller.f_lasti) for caller in callers))
        if len(self.places) > self.n:
            self.has_struck = True
            raise Limit()

    @staticmethod
    def stack(frame):
        while frame is not None:
            yield frame
            frame = frame.f_back


class Interruptions(Case):
    def strike_everywhere(self, take):
        hook, sys.unraisablehook = sys.unraisablehook, lambda _: None  # a strike in a finalizer
        self.addCleanup(setattr, sys, "unraisablehook", hook)
        self.enterContext(warnings.catch_warnings(action="ignore"))
        for n in itertools.count():
            strike = Strike(n)
            try:
                sys.setprofile(strike)
                with take(f"{self.name}/{n}"):
                    pass
            except Limit:
                pass
            finally:
                sys.setprofile(None)
            if not strike.has_struck:
                break
        self.assertGreater(n, 40)
        listing = "lease", "list", "--prefix", f"{self.name}/", "--json"
        self.until(lambda: not json.loads(command(*listing))["leases"], "the end of all leases")

    def test_an_exception_at_any_step_of_a_session(self):
        with apm2.connect(ttl=600) as session:
            self.strike_everywhere(session.lease)

    def test_an_exception_at_any_step_of_apm2_lease(self):
        with apm2.lease(self.name, ttl=600):  # keeps the shared session open
            self.strike_everywhere(lambda name: apm2.lease(name, ttl=600))

    def test_a_signal_ends_a_wait_and_takes_the_place_back(self):
        def interrupt():
            try:
                self.until_waiters(1)
            finally:
                os.kill(os.getpid(), signal.SIGINT)

        before = signal.signal(signal.SIGINT, signal.default_int_handler)
        self.addCleanup(signal.signal, signal.SIGINT, before)
        with self.other.lease(self.name), apm2.connect() as session:
            threading.Thread(target=interrupt).start()
            self.assertRaises(KeyboardInterrupt, session.lease, self.name, wait=None)
            self.until_waiters(0)

    def test_a_signal_handler_may_close_the_session(self):
        with self.other.lease(self.name), apm2.connect() as session:
            before = signal.signal(signal.SIGALRM, lambda *_: session.close())
            self.addCleanup(signal.signal, signal.SIGALRM, before)
            signal.setitimer(signal.ITIMER_REAL, 0.05)
            self.assert_fails("CLOSED", session.lease, self.name, wait=None)

    def test_a_lease_without_a_reference_lasts_as_long_as_its_session(self):
        with apm2.connect() as session:
            token = session.lease(self.name).token
            gc.collect()
            self.other.lease(f"{self.name}/later").release()  # a release would be ordered by now
            self.assertEqual(session.ask("leases", resource=self.name)["leases"][0]["token"], token)
        self.until_free()

    def test_a_lease_without_a_reference_or_a_session_object_lasts_too(self):
        lost = threading.Event()
        apm2.lease(self.name, ttl=BRIEF_TTL_S, on_lost=lambda _: lost.set())
        gc.collect()
        self.assert_fails("LEASE_CONFLICT", self.other.lease, self.name, wait=1, timeout=60)
        held = self.other.ask("leases", resource=self.name)["leases"][0]
        command("lease", "release", self.name, "--lease-id", held["id"], "--now")
        self.until(lost.is_set, "the call of on_lost")

    def test_a_lease_of_asyncio_without_a_reference_lasts_as_long_as_its_session(self):
        names = [f"{self.name}/{way}" for way in ("awaited", "limited", "elected")]

        async def forget():
            async with apm2.aio.connect() as session:
                await session.lease(names[0], "kept")
                await asyncio.wait_for(session.lease(names[1], "kept"), 60)
                await session.election(names[2], "kept").campaign()
                gc.collect()
                await session.lease(self.name)  # a release would be ordered by now
                return [await session.holder(name) for name in names]

        self.assertEqual(asyncio.run(forget()), ["kept"] * 3)
        for name in names:
            self.until_free(name)

    def test_the_exit_releases_a_forgotten_lease_of_asyncio(self):
        source = """
            import asyncio, apm2.aio
            async def main():
                await apm2.aio.lease(name, ttl=600, on_lost=lambda _: main)
            asyncio.run(main())
        """
        self.assertEqual(self.program(source), "")
        self.until_free()

    def test_a_lease_keeps_its_forgotten_session(self):
        with apm2.connect().lease(self.name) as lease:
            gc.collect()
            lease.check()
