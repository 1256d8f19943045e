"""A session promises no time for a recalled lease beyond the moment when others can have it."""

import json
import time

import apm2
from support import BRIEF_TTL_S, Case, command


class Recalls(Case):
    def recall(self, lease):
        """Returns when others can have it, by time.time."""
        words = ["lease", "release", lease.resource, "--token", str(lease.token), "--json"]
        return json.loads(command(*words))["free_ms"] / 1000

    def test_among_a_thousand_leases(self):
        with apm2.connect(ttl=BRIEF_TTL_S) as session:
            leases = [session.lease(f"{self.name}/{i}") for i in range(1000)]
            time.sleep(self.recall(leases[-1]) - time.time())
            self.assertEqual(leases[-1].seconds_left, 0)
            self.assertTrue(all(lease.seconds_left > 0 for lease in leases[:-1]))

    def test_between_a_look_and_a_renewal(self):
        with apm2.connect(ttl=24) as session:
            lease = session.lease(self.name)
            time.sleep(6.2)  # the first look is over, and a renewal is next
            free = self.recall(lease)
            while lease.seconds_left > 0:
                self.assertLess(time.time() + lease.seconds_left, free)
                time.sleep(0.05)
