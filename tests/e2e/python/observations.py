"""session.observations, with only the genesis file and a key."""

import asyncio
import concurrent.futures
import json
import os
import subprocess
import sys
import time
import unittest
from pathlib import Path

import apm2
import apm2.aio


def command(*words):
    done = subprocess.run([os.environ["APM2_BIN"], *words], check=False, capture_output=True)
    sys.stderr.write(done.stderr.decode() if done.returncode != 0 else "")
    done.check_returncode()
    return done.stdout.decode()


def exchange(verb, *nodes):
    for node in nodes:
        command("--node", node, "service", verb, "anti-entropy")


def configure(line):
    """Replaces the line that the last call added, on every node."""
    for path in Path(os.environ["APM2_CLUSTER"]).glob("n?/apm2.yaml"):
        path.write_text(path.read_text().split("# test")[0] + f"# test\n{line}\n")
        exchange("restart", path.parent.name)


class Case(unittest.TestCase):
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


class Observations(Case):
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
        self.assertEqual(seen.put("total", "counter:rows", 100, instance="w", copies=1).nodes, 1)
        watch = seen.watch("total")
        self.assertEqual(next(watch).value, 100)
        exchange("start", "n2", "n3", "n4")
        exchange("stop", "n1")
        seen.put("total", "counter:rows", 101, instance="w")
        self.assertEqual(next(row.value for row in watch if row.value not in (100, None)), 101)

    def test_a_stopping_service_sends_its_clients_on(self):
        """A watch that got no answer would wait for 6 s before it asked another node."""
        seen = self.connect()
        self.addCleanup(exchange, "start", "n1")
        exchange("stop", "n2", "n3", "n4")
        seen.put("moving", "State", 1, copies=1)
        watch = seen.watch("moving")
        self.assertEqual(next(watch).value, 1)
        exchange("start", "n2", "n3", "n4")
        self.until(seen, "moving", "State", 1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            began = time.monotonic()
            news = pool.submit(next, (row for row in watch if row.value == 2))
            time.sleep(0.2)
            exchange("stop", "n1")
            seen.put("moving", "State", 2, copies=3)
            news.result(60)
        self.assertLess(time.monotonic() - began, 5.5)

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

    def test_asyncio_has_the_same_calls(self):
        async def work():
            async with apm2.aio.connect("genesis.json") as session:
                seen = session.observations
                await asyncio.gather(*(seen.add("aio/n", "counter:n", copies=4) for _ in range(99)))
                await seen.put("aio/log", "Log", file=b"text", copies=4)
                self.assertEqual((await seen.get("aio/n", "counter:n")).value, 99)
                self.assertEqual(await seen.file("aio/log"), b"text")
                self.assertEqual([row.id async for row in seen.list("aio/")], ["aio/log", "aio/n"])
                watch = seen.watch("aio/n")
                self.assertEqual((await anext(watch)).value, 99)
                await seen.remove("aio/n")
                self.assertTrue((await anext(watch)).removed)

        asyncio.run(asyncio.wait_for(work(), 120))

    def test_retention_by_size_does_not_wait_for_the_anchor_interval(self):
        self.addCleanup(configure, "")
        configure("observation_retention: 1MiB")
        seen = self.connect()
        seen.put("first", "Note", 1, copies=4)
        for i in range(30):
            seen.put("filler", "Note", f"{i:50000}", copies=4)
        end = time.monotonic() + 90
        words = [os.environ["APM2_BIN"], "observe", "list", "--reports", "--id", "first", "--json"]
        while True:
            listed = subprocess.run(words, capture_output=True, text=True, check=False)
            if listed.returncode != 0:  # the history went between two pages
                self.assertIn("HISTORY_CUT", listed.stdout + listed.stderr)
            elif not json.loads(listed.stdout)["observations"]:
                break
            self.assertLess(time.monotonic(), end, listed)
            time.sleep(1)
        self.assertEqual(seen.get("first", "Note").value, 1)

    def test_the_author_learns_of_a_write_that_came_too_late(self):
        self.addCleanup(configure, "")
        configure("observation_horizon: 3s")
        seen = self.connect("worker.pem")
        command("observe", "put", "--kind", "Tick", "1")
        command("--timeout", "60s", "observe", "anchor")
        exchange("stop", "n1", "n2", "n3")
        seen.add("jobs/late", "counter:n", copies=1)
        exchange("stop", "n4")
        exchange("start", "n1", "n2", "n3")
        time.sleep(6)
        command("--node", "n1", "--timeout", "60s", "observe", "put", "--kind", "Tick", "2")
        command("--node", "n1", "--timeout", "60s", "observe", "anchor")
        exchange("start", "n4")
        end = time.monotonic() + 90
        while "jobs/late" not in command("--node", "n1", "observe", "late"):
            self.assertLess(time.monotonic(), end, "the write is not listed")
            time.sleep(0.5)
        self.until(seen, "jobs/late", "counter:n", None)
        with self.assertWarnsRegex(RuntimeWarning, "too late"):
            self.assertEqual(seen.put("jobs/next", "Load", 1, copies=4).late, 1)
