"""What the tests of the Python package share. APM2_CLUSTER and APM2_KEY name a running cluster."""

import os
import subprocess
import sys
import textwrap
import time
import unittest

import apm2

PATIENCE_S = int(os.environ.get("E2E_PATIENCE_S", 60))
# In the sets `main` and `ci`, the leases of a session outlast the test.
TTL_S = 3600 if "E2E_PATIENCE_S" in os.environ else None
# Short, so that a loss shows soon, but it outlasts a stall of 5 s.
BRIEF_TTL_S = 8


def command(*words):
    done = subprocess.run(
        [os.environ["APM2_BIN"], *words], capture_output=True, text=True, timeout=2 * PATIENCE_S
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


class Case(unittest.TestCase):
    """`self.name` is a resource of this test alone; `self.other` is a session that looks on."""

    def setUp(self):
        self.name = f"python/{self.id().rsplit('.', 1)[1]}"
        self.other = self.enterContext(apm2.connect(ttl=TTL_S))

    def until(self, condition, what):
        end = time.monotonic() + PATIENCE_S
        while not condition():
            self.assertLess(time.monotonic(), end, f"waited in vain for {what}")
            time.sleep(0.01)

    def until_free(self, name=None):
        name = name or self.name
        self.until(lambda: self.other.holder(name) is None, f"the release of {name}")

    def waiters(self):
        return self.other.ask("leases", resource=self.name, queue=True).get("waiters", 0)

    def until_waiters(self, count):
        self.until(lambda: self.waiters() == count, f"{count} waiters")

    def take_away(self):
        """Ends the lease behind its holder's back."""
        (lease,) = self.other.ask("leases", resource=self.name)["leases"]
        self.other.apply("LeaseReleased", resource=self.name, lease_id=lease["id"])

    def assert_fails(self, name, call, *args, **keywords):
        with self.assertRaises(apm2.Error) as caught:
            call(*args, **keywords)
        self.assertEqual(caught.exception.name, name, caught.exception)

    def program(self, source, status=0):
        """Runs it in a new interpreter, with `name` set. Returns what it wrote to stderr."""
        source = f"name = {self.name!r}\n{textwrap.dedent(source)}"
        done = subprocess.run(
            [sys.executable, "-c", source], capture_output=True, text=True, timeout=2 * PATIENCE_S
        )
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr
