"""Observations of several tenants, under the newest rules."""

import os
import threading
from concurrent.futures import ThreadPoolExecutor

import apm2
import tenancy
from observations import command, configure, exchange
from tenancy import COUNTER


class Tenants(tenancy.Tenancy):
    def test_1_removals_of_nothing_leave_room_for_others(self):
        greedy, quiet = self.tenant("junk"), self.tenant("kept")
        configure("author_share: 1MiB")
        self.addCleanup(configure, "")
        self.until(lambda: greedy.put("junk/real", "State", 1, copies=4).nodes, 4)
        with self.assertRaisesRegex(apm2.Error, "share"):
            for n in range(30):
                ids = [f"junk/{n}/{i}/".ljust(500, "x") for i in range(100)]
                greedy.report([{"op": "remove", "id": name} for name in ids], timeout=5)
        quiet.put("kept/x", "State", 1, copies=4)
        greedy.remove("junk/real")

    def test_a_clean_up_holds_nobody_up(self):
        self.clean_up_beside(self.tenant("big"), "big/", self.tenant("small"), "small/x")

    def test_totals_and_request_ids_outlast_more_rotations_than_the_ledger_remembers(self):
        seen = self.tenant("r")
        for n in range(9):
            seen.put("r/total", COUNTER, 100 + n, instance="w", copies=4)
            seen.add("r/sum", COUNTER, 5 + n, request_id="batch", copies=4)
            self.assertEqual([value.value for value in seen.list("r/")], [5, 100 + n])
            seen = self.rotate("r" + "r" * n, "rr" + "r" * n)
        delegate = self.grant("delegate", "--key", "r" * 10 + ".pem")
        delegate.put("r/total", COUNTER, 1, instance="w")
        self.anchor()
        self.shows(seen, "r/total", COUNTER, 109)

    def test_the_other_validators_endorse_what_one_node_has_accepted(self):
        self.tenant("lone").put("lone/total", COUNTER, 100, instance="w", copies=4)
        seen = self.rotate("lone", "lone2")
        exchange("stop", "n2", "n3", "n4")
        self.assertEqual(seen.put("lone/total", COUNTER, 110, instance="w", copies=1).nodes, 1)
        self.assertEqual(seen.get("lone/total", COUNTER, copies=1).value, 110)
        exchange("start", "n2", "n3", "n4")
        self.shows(seen, "lone/total", COUNTER, 110)

    def test_a_watch_gets_the_last_values_beside_sets_of_several_pages(self):
        seen, watched = self.tenant("w"), {}
        members = [{"id": f"w/set{n % 2}", "kind": "set:s", "value": n} for n in range(4000)]
        for at in range(0, len(members), 1000):
            seen.report(members[at : at + 1000])

        def follow():
            for value in self.connect("w").watch(prefix="w/"):
                watched[value.id] = value.value
                if value.id == "w/end":
                    return

        def write(writer):
            for n in range(60):
                step = {"id": f"w/{writer}.{n // 3}", "kind": "State", "value": n % 3}
                seen.report([step, members[writer]], copies=4)

        follower = threading.Thread(target=follow, daemon=True)
        follower.start()
        with ThreadPoolExecutor(6) as pool:
            list(pool.map(write, range(6)))
        self.until(lambda: list(watched.values()).count(2), 120)
        seen.put("w/end", "State", 0)
        follower.join(60)

    def test_no_new_key_gains_room(self):
        self.assertEqual(self.fill(self.tenant("q", "--leases-max", "1"), "q/a"), 5)
        rotated = self.rotate("q", "q2")
        self.assertEqual(self.fill(rotated, "q/b"), 0)
        rotated.put("q/a0", "Log", file=os.urandom(400_000), copies=4)
        self.anchor()  # a node counts it for the capability once it has the new key's confirmations
        self.assertEqual(self.fill(self.grant("q3", "--key", "q2.pem"), "q/c"), 0)
        command("key", "rotate", "--actor", "q2.pem", "--output", "q4.pem")
        imposed = self.connect("q4")
        self.assertEqual(self.fill(imposed, "q/d"), 0)
        imposed.remove("q/a1", copies=4)
        self.shows(imposed, "q/a1", "Log", None)
        self.assertEqual(self.fill(imposed, "q/d"), 1)

    def test_remembered_additions_count_against_the_quota(self):
        seen = self.tenant("adder", "--leases-max", "1")
        additions = [{"op": "add", "id": "adder/n", "kind": COUNTER}] * 1000
        with self.assertRaisesRegex(apm2.Error, "horizon"):
            for n in range(7):
                seen.report(additions, request_id=str(n), copies=4)
        seen.report(additions[:500], request_id="4", copies=4)
        self.shows(seen, "adder/n", COUNTER, 5000)

    def test_an_anchor_changes_no_total(self):
        seen = self.tenant("t")
        for node in ("n1", "n2", "n3", "n4"):
            words = f"--node {node} --key t.pem observe put --id t/{node} --kind {COUNTER}".split()
            command(*words, "--instance", "w", "10")
            seen.remove(f"t/{node}")
            command(*words, "--instance", "w", "8")
            command(*words, "--instance", "w", "5")
        for _ in range(2):
            for node in ("n1", "n2", "n3", "n4"):
                self.shows(seen, f"t/{node}", COUNTER, 8)
            self.anchor()
