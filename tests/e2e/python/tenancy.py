"""What the tests of observations with several tenants share."""

import os
import time
import unittest

import apm2
from observations import command

COUNTER = "counter:rows"


class Tenancy(unittest.TestCase):
    def connect(self, name):
        return self.enterContext(apm2.connect("genesis.json", f"{name}.pem")).observations

    def grant(self, name, *more):
        command("key", "new", "--output", f"{name}.pem")
        command("capability", "grant", name, "--grantee", f"{name}.pem", "--right", "*/*", *more)
        return self.connect(name)

    def tenant(self, name, *more):
        return self.grant(name, "--prefix", f"{name}/", *more)

    def rotate(self, old, new):
        command("key", "rotate", "--key", f"{old}.pem", "--output", f"{new}.pem")
        return self.connect(new)

    def until(self, question, expected):
        end = time.monotonic() + 60
        while True:
            try:
                got = question()
            except apm2.Error as error:
                got = error
            if got == expected:
                return
            self.assertLess(time.monotonic(), end, f"{got} instead of {expected}")
            time.sleep(0.1)

    def shows(self, seen, name, kind, value):
        """On all four nodes."""
        self.until(lambda: getattr(seen.get(name, kind, copies=4), "value", None), value)

    def fill(self, seen, prefix):
        """Returns how many files of 400 kB fit the quota."""
        for n in range(20):
            try:
                seen.put(f"{prefix}{n}", "Log", file=os.urandom(400_000), copies=4)
            except apm2.Error as error:
                self.assertEqual(error.name, "QUOTA", error)
                return n
        return self.fail("the quota does not bind")

    def anchor(self):
        self.until(lambda: bool(command("observe", "anchor", "--timeout", "60s")), True)

    def clean_up_beside(self, greedy, prefix, quiet, quiet_id):
        """Removes a large set again and again, and then many ids. The other tenant goes on."""
        members = [{"id": f"{prefix}seen", "kind": "set:ids", "value": i} for i in range(8000)]
        again = [{"op": "remove", "id": f"{prefix}seen"}] * 2000
        many = [{"op": "remove", "id": f"{prefix}{i}"} for i in range(8000)]
        items = members + again + many
        for at in range(0, len(items), 1000):
            greedy.report(items[at : at + 1000], timeout=60)
            quiet.put(quiet_id, "State", at, copies=4, timeout=20)
            self.assertEqual(quiet.get(quiet_id, "State", copies=4, timeout=20).value, at)
        self.shows(greedy, f"{prefix}seen", "set:ids", None)
        self.anchor()
        self.shows(greedy, f"{prefix}seen", "set:ids", None)
