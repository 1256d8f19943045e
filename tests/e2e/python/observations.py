"""session.observations, with only the genesis file and a key."""

import concurrent.futures
import os
import subprocess
import time
import unittest

import apm2


def exchange(verb, *nodes):
    for node in nodes:
        words = [os.environ["APM2_BIN"], "--node", node, "service", verb, "anti-entropy"]
        subprocess.run(words, check=True, capture_output=True)


class Observations(unittest.TestCase):
    def connect(self, key=os.environ["APM2_KEY"]):
        return self.enterContext(apm2.connect("genesis.json", key)).observations

    def until(self, seen, name, kind, value):
        end = time.monotonic() + 60
        while getattr(got := seen.get(name, kind), "value", None) != value:
            self.assertLess(time.monotonic(), end, got)
            time.sleep(0.1)

    def refused(self, name, call, *args, **keywords):
        with self.assertRaises(apm2.Error) as caught:
            call(*args, **keywords)
        self.assertEqual(caught.exception.name, name, caught.exception)

    def test_a_worker_stays_within_its_rights_and_quota(self):
        seen, log = self.connect("worker.pem"), os.urandom(900_000)
        seen.put("jobs/ann@example.org", "Load", 0.1, copies=4)
        self.assertEqual(seen.get("jobs/ann@example.org", "Load").value, 0.1)
        seen.put("jobs/1", "Log", file=log, copies=4)
        self.assertEqual(seen.file("jobs/1"), log)
        self.refused("DENIED", seen.put, "other", "Load", 1)
        self.refused("DENIED", seen.remove, "jobs/1")
        seen.put("jobs/2", "Log", file=log[1:], copies=4)
        self.refused("QUOTA", seen.put, "jobs/3", "Log", file=log[2:])

    def test_many_clients_count_exactly_through_restarts(self):
        def count(seen):
            for _ in range(50):
                seen.add("many", "counter:rows")

        clients = [self.connect() for _ in range(16)]
        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            results = pool.map(count, clients)
            exchange("restart", "n1", "n2")
            list(results)
        self.until(clients[0], "many", "counter:rows", 800)

    def test_a_total_and_a_watch_outlast_a_failover(self):
        seen = self.connect()
        self.addCleanup(exchange, "start", "n1")
        exchange("stop", "n2", "n3", "n4")
        self.assertEqual(seen.put("total", "counter:rows", 100, instance="w").nodes, 1)
        watch = seen.watch("total")
        self.assertEqual(next(watch).value, 100)
        exchange("start", "n2", "n3", "n4")
        exchange("stop", "n1")
        seen.put("total", "counter:rows", 101, instance="w")
        self.assertEqual(next(row.value for row in watch if row.value not in (100, None)), 101)

    def test_pages_and_removals(self):
        seen = self.connect()
        for part in range(3):
            names = [f"page/{part}{i:0300}" for i in range(1000)]
            seen.report([{"id": name, "kind": "N", "value": 1} for name in names], copies=4)
        for member in "ab":
            seen.put("tags", "set:tags", member)
        seen.remove("tags", "set:tags", "a")
        seen.remove(names[0], copies=4)
        self.until(seen, "tags", "set:tags", ["b"])
        self.until(seen, names[0], "N", None)
        self.assertEqual(len({row.id for row in seen.list("page/")}), 2999)
