"""Without a quorum, calls keep to their time limits, and holders hear of their loss."""

import asyncio
import concurrent.futures
import threading

import apm2
from support import PATIENCE_S, Case, command


class Outage(Case):
    def test_limits_hold_and_a_standby_takes_over(self):
        is_lost = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool, apm2.connect(ttl=3) as session:
            lease = session.lease(self.name, on_lost=lambda _: is_lost.set())
            standby = pool.submit(session.election(self.name).run, lambda new: new.token)
            self.until_waiters(1)
            command("dev", "down", "n3", "n4")
            try:
                # Each ends well before the 30 s for which a call waits by default.
                for limit in {"wait": 1}, {"wait": None, "timeout": 1}:
                    call = pool.submit(apm2.lease, f"{self.name}/limited", ttl=600, **limit)
                    self.assertIsInstance(call.exception(20), apm2.Error)
                with self.assertRaises(TimeoutError):
                    asyncio.run(asyncio.wait_for(apm2.aio.lease(f"{self.name}/limited"), 1))
                self.assertTrue(is_lost.wait(PATIENCE_S))
            finally:
                command("dev", "restart", "n3", "n4")
            self.assertGreater(standby.result(PATIENCE_S), lease.token)
            session.lease(f"{self.name}/limited", wait=PATIENCE_S).release()
