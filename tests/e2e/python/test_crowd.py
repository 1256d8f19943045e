"""More clients and more calls than a cluster takes, and what each is told."""

import asyncio
import collections
import concurrent.futures
import functools
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

import apm2
import apm2.aio
from support import BRIEF_TTL_S, Case, command

CLUSTER = Path(os.environ["APM2_CLUSTER"])
PIDS = [int(pid) for pid in os.environ["CONSENSUS_PIDS"].split()]


def fetch(path):
    """From the consensus service of n1. A status other than success raises an error."""
    with urllib.request.urlopen(os.environ["CONSENSUS_URL"] + path, timeout=60) as answer:
        return answer.read().decode()


class Crowd(Case):
    def setUp(self):
        super().setUp()
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.genesis = shutil.copy(CLUSTER / "genesis.json", self.home)

    def set_limit(self, limit, n_nodes=3):
        for number, pid in enumerate(PIDS[:n_nodes], 1):
            node = CLUSTER / f"n{number}"
            log = node / "log/consensus.log"
            n = log.read_text().count("event=reloaded")
            (node / "conf.d").mkdir(exist_ok=True)
            (node / "conf.d/limit.yaml").write_text(f"client_connections_max: {limit}\n")
            os.kill(pid, signal.SIGHUP)
            self.until(lambda f=log, n=n: f.read_text().count("event=reloaded") > n, "a reload")

    def client(self, name):
        key = shutil.copy(os.environ["APM2_KEY"], self.home / name)
        return self.enterContext(apm2.connect(key=key, ttl=BRIEF_TTL_S))

    def remote(self, user, *words):
        """Runs a command as from another host. Each user remembers its own grants."""
        argv = [os.environ["APM2_BIN"], "--json", "--cluster", self.genesis, *words]
        env = {**os.environ, "XDG_STATE_HOME": str(self.home / user)}
        done = subprocess.run(argv, capture_output=True, text=True, timeout=120, env=env)
        self.assertEqual(done.returncode, 0, done)
        return json.loads(done.stdout)

    def remote_error(self, *words):
        argv = [os.environ["APM2_BIN"], "--json", "--cluster", self.genesis, *words]
        done = subprocess.run(argv, capture_output=True, text=True, timeout=120)
        self.assertNotEqual(done.returncode, 0, done)
        return json.loads(done.stderr)["message"]

    def test_holders_keep_their_leases_past_the_limit_of_connections(self):
        command("dev", "down", "n4")  # a client needs only three nodes, so it would have room
        leases = [self.client(f"holder{i}").lease(f"{self.name}/{i}") for i in range(20)]
        command("lease", "issue", self.name, "--holder", "script", "--ttl", "1h")
        self.addCleanup(self.set_limit, 512)
        self.set_limit(8)
        newcomers = [self.client(f"new{i}") for i in range(60)]

        def put(session):
            with self.assertRaises(apm2.Error) as caught:
                session.objects.put(self.name, "1", timeout=BRIEF_TTL_S + 4)
            text = str(caught.exception)
            return caught.exception.name, "client_connections_max" in text or text

        with concurrent.futures.ThreadPoolExecutor(len(newcomers)) as pool:
            told = dict(zip(newcomers, pool.map(put, newcomers), strict=True))
            # On a slow machine, a few finish no handshake before the rest of the crowd gives up.
            unanswered = [each for each in told if told[each][0] in ("TIMED_OUT", "UNREACHABLE")]
            self.assertLessEqual(len(unanswered), len(newcomers) // 4)
            told.update(zip(unanswered, pool.map(put, unanswered), strict=True))
        self.assertEqual(set(told.values()), {("BUSY", True)}, set(told.values()))
        self.assertIn("client_connections_max", self.remote_error("object", "put", self.name, "1"))
        log = (CLUSTER / "n1/log/consensus.log").read_text()
        self.assertRegex(log, r"event=client_refused .* actor=[0-9a-f]{64}")
        command("lease", "renew", self.name, "--ttl", "1h", "--timeout", "30s")
        for lease in leases:
            lease.check()
        self.set_limit(512)
        self.assertIsNone(newcomers[0].objects.get(self.name))
        newcomers[1].objects.put(self.name, "1")

    def fill_nodes(self):
        """Returns sessions that take all places of n1 to n3, and their reserve for renewals."""
        command("dev", "down", "n4")  # a client needs only three nodes, so it would have room
        sessions = [self.client(f"filler{i}") for i in range(20)]
        for i, session in enumerate(sessions):
            session.lease(f"{self.name}/filler{i}")
        self.addCleanup(self.set_limit, 512)
        self.set_limit(8)
        return sessions

    def test_full_nodes_serve_a_holder(self):
        grants = {}
        for option in ("holder", "token", "lease_id"):
            for user in ("issuer", "other"):
                words = ("lease", "issue", f"{self.name}/{option}/{user}", "--holder", "script")
                grants[option, user] = self.remote("issuer", *words, "--ttl", "1h")
        self.fill_nodes()
        for (option, user), grant in grants.items():
            with self.subTest(option=option, user=user):
                named = (grant["resource"], "--" + option.replace("_", "-"), str(grant[option]))
                renewed = self.remote(user, "lease", "renew", *named, "--ttl", "2h")
                self.assertGreater(renewed["expires_ms"], grant["expires_ms"])
                self.remote(user, "lease", "release", *named)
                get = ("lease", "get", grant["resource"])
                if user == "issuer":
                    self.assertIn("is not leased", self.remote_error(*get))
                else:  # a recall, which keeps the resource for a while
                    [keeper] = self.remote(user, *get)["leases"]
                    self.assertNotEqual(keeper["id"], grant["lease_id"])
        issue = ("lease", "issue", self.name, "--holder", "new", "--ttl", "1h", "--timeout", "3s")
        self.assertIn("client_connections_max", self.remote_error(*issue))

    def test_full_nodes_make_a_report_wait(self):
        self.fill_nodes()
        self.set_limit(512, n_nodes=1)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            seen = self.client("reporter").observations
            writing = pool.submit(seen.put, self.name, "N", 1, timeout=120)
            self.assertFalse(concurrent.futures.wait([writing], 8).done, "one copy was enough")
            self.set_limit(512)
            self.assertGreaterEqual(writing.result().nodes, 2)

    def test_full_nodes_say_so_and_recover(self):
        def says_full():
            argv = [os.environ["APM2_BIN"], "--json", "--node", "n1", "consensus", "status"]
            done = subprocess.run(argv, capture_output=True, text=True, timeout=120)
            return "client_connections_max" in str(json.loads(done.stdout)["reasons"])

        def places_left():
            found = re.findall(r"(?m)^apm2_consensus_client_(conn\w+)\S* (\d+)", fetch("/metrics"))
            gauges = {name: int(value) for name, value in found}
            return gauges["connections_max"] - gauges["connections"]

        self.assertFalse(says_full())
        sessions = self.fill_nodes()
        self.assertTrue(says_full())
        self.until(lambda: places_left() <= 0, "gauges at the limit")
        fetch("/readyz")
        self.set_limit(512)
        self.assertFalse(says_full())
        self.set_limit(8)
        self.assertTrue(says_full())
        for session in sessions:
            session.close()
        self.until(lambda: not says_full() and places_left() > 0, "free places")

    def test_a_backlog_waits_in_the_client(self):
        self.flood_without_quorum(lambda i: {"request_id": f"b{i}", "timeout": 3}, 199)

    def test_a_backlog_of_full_bundles_waits_in_the_client(self):
        """The first window has 16 places of 25 events. The last bundle may overfill it.
        All calls end at the same time, so that none takes the place of another."""
        end_s = functools.cache(lambda: time.monotonic() + 6)
        self.flood_without_quorum(lambda i: {"timeout": end_s() - time.monotonic()}, 500)

    def flood_without_quorum(self, options_of, n_undecided_max):
        async def put(session, i):
            try:
                await session.objects.put(f"{self.name}/{i}", "", **options_of(i))
            except apm2.Error as error:
                return error.name
            return "OK"

        async def flood():
            async with apm2.aio.connect(ttl=60) as session:
                await session.objects.put(self.name, "")
                for pid in PIDS[2:]:
                    os.kill(pid, signal.SIGSTOP)
                try:
                    return await asyncio.gather(*(put(session, i) for i in range(2000)))
                finally:
                    for pid in PIDS[2:]:
                        os.kill(pid, signal.SIGCONT)

        results = asyncio.run(flood())
        counts = collections.Counter(results)
        self.assertLessEqual(counts["UNDECIDED"], n_undecided_max, counts)
        self.assertEqual(set(counts) - {"BUSY", "TIMED_OUT"}, {"UNDECIDED"})
        self.other.objects.put(self.name, "after")
        written = [each.name.rsplit("/", 1)[1] for each in self.other.objects.list(self.name + "/")]
        self.assertEqual({results[int(i)] for i in written}, {"UNDECIDED"})

    def test_an_error_says_what_was_seen_of_a_node(self):
        ask = ("--node", "n4", "lease", "get", self.name, "--timeout", "3s")
        os.kill(PIDS[3], signal.SIGSTOP)
        try:
            self.assertIn("handshake not finished", self.remote_error(*ask))
        finally:
            os.kill(PIDS[3], signal.SIGCONT)
        command("dev", "down", "n4")
        self.assertIn("connection refused", self.remote_error(*ask))
