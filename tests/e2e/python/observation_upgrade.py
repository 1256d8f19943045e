"""A cluster with observations moves from the rules 4 to the rules 5."""

import json

import apm2
import tenancy
from observations import command
from tenancy import COUNTER


def move_to_rules_5():
    command("governance", "set-parameter", "rules_version=5")
    (proposal,) = json.loads(command("governance", "list", "--json"))["proposals"]
    for node in ("n1", "n2", "n3"):
        command("--node", node, "governance", "approve", proposal["id"], "--yes")


class Upgrade(tenancy.Tenancy):
    def report(self, seen, when):
        seen.put(f"u/{when}", COUNTER, 100, instance="w", copies=4)
        seen.add(f"u/{when}", COUNTER, 5, request_id="batch", copies=4)
        seen.put(f"u/{when}", "once:result", "done", copies=4)
        seen.put(f"u/{when}", "set:hosts", "h", copies=4)

    def check(self, seen):
        for when in ("anchored", "live"):
            for kind, value in ((COUNTER, 105), ("once:result", "done"), ("set:hosts", ["h"])):
                self.shows(seen, f"u/{when}", kind, value)

    def test_values_request_ids_and_quotas_stay(self):
        seen = self.tenant("u", "--leases-max", "1")
        self.report(seen, "anchored")
        self.report(seen, "anchored")
        self.assertEqual(self.fill(seen, "u/file"), 5)
        (used,) = json.loads(command("observe", "usage", "--json"))["usage"]
        self.assertEqual((used["bytes"] // 400_000, "tenant" in used), (5, False))
        self.clean_up_beside(self.tenant("big"), "big/", seen, "u/x")
        self.report(seen, "live")
        with self.assertRaisesRegex(apm2.Error, "rules are too old"):
            seen.add("u/down", COUNTER, -1)
        move_to_rules_5()
        self.until(lambda: seen.add("u/down", COUNTER, -1, request_id="one", copies=4).nodes, 4)
        self.check(seen)
        seen = self.rotate("u", "u2")
        self.report(seen, "anchored")
        self.report(seen, "live")
        self.check(seen)
        self.assertEqual(self.fill(seen, "u/more"), 0)
        self.assertEqual(self.fill(self.grant("u3", "--key", "u2.pem"), "u/more"), 0)
        self.anchor()
        self.check(seen)
        self.shows(seen, "u/down", COUNTER, -1)
        seen.report([{"op": "remove", "id": f"u/file{n}"} for n in range(5)], copies=4)
        self.shows(seen, "u/file4", "Log", None)
        self.assertEqual(self.fill(seen, "u/more"), 5)
        rows = json.loads(command("observe", "usage", "--json"))["usage"]
        self.assertEqual({"tenant" in row for row in rows}, {True, False})
        self.assertEqual((rows[0]["bytes"] // 400_000, rows[0]["origin"]), (5, used["key"]))
