"""Clean-ups and falling counts, with the command and with both sessions."""

import asyncio
import json
import os
import re
import subprocess
import time
from pathlib import Path

import apm2.aio
from observations import Case, command, configure, exchange

MANUAL = Path(__file__).parents[3] / "docs/observations.md"


def age_of(moment):
    """The age in ms that separates what was written 3 s before this moment from what came later."""
    return f"{int((time.time() - moment + 2.9) * 1000)}ms"


class Cleanup(Case):
    def setUp(self):
        self.seen = self.connect()

    def fill(self, prefix, n):
        for first in range(0, n, 1000):
            names = [f"{prefix}{i:04}" for i in range(first, min(n, first + 1000))]
            self.seen.report([{"id": name, "kind": "N", "value": 1} for name in names], copies=4)
        self.only(prefix, *(f"{i:04}" for i in range(n)))

    def only(self, prefix, *ends):
        """Waits until all nodes list exactly these ids."""
        end, names = time.monotonic() + 60, {prefix + name for name in ends}
        while (got := {row.id for row in self.seen.list(prefix, copies=4)}) != names:
            self.assertLess(time.monotonic(), end, sorted(got ^ names)[:9])
            time.sleep(0.2)

    def test_a_prefix_is_removed_page_by_page_and_can_be_resumed(self):
        self.fill("pages/", 1500)
        self.seen.put("pages0", "N", 1)
        dry = json.loads(command("observe", "remove", "--prefix=pages/", "--dry-run", "--json"))
        self.assertEqual(dry["values"], [{"id": f"pages/{i:04}", "kind": "N"} for i in range(1500)])

        def interrupt(done):
            raise InterruptedError(done)

        with self.assertRaises(InterruptedError) as caught:
            self.seen.cleanup("pages/", progress=interrupt)
        (first,) = caught.exception.args
        self.seen.put("pages/0000", "N", 2)
        rest = command("observe", "remove", "--prefix=pages/", "--after", first.next, "--json")
        self.assertEqual(first.removed + json.loads(rest)["removed"], 1500)
        self.only("pages", "/0000", "0")

    def test_an_unset_variable_removes_nothing(self):
        self.fill("unset/", 1)
        for empty in "--prefix=", "--older-than=1ms", "--all --kind=", "--all --older-than=":
            with self.assertRaises(subprocess.CalledProcessError):
                command("observe", "remove", *empty.split())
        for wrong in {}, {"all": True, "kind": ""}, {"prefix": "unset/", "older_than": 0}:
            self.refused("BAD_INPUT", self.seen.cleanup, **wrong)
        self.seen.put("unset/other", "Rare", 1)
        self.assertEqual(command("observe", "remove", "--all", "--kind=Rare").split()[1], "1")
        self.only("unset/", "0000")

    def test_the_nightly_clean_up_goes_by_the_last_write(self):
        section = MANUAL.read_text().partition("### A nightly clean-up")[2]
        grant, nightly = re.findall("```sh\n(.*?)```", section, re.S)[:2]
        path = f"{Path(os.environ['APM2_BIN']).parent}:{os.environ['PATH']}"
        subprocess.run(["bash", "-ec", grant], env=os.environ | {"PATH": path}, check=True)
        for name in "jobs/idle", "jobs/busy", "jobs-of-others":
            self.seen.add(f"{name}/n", "counter:n")
            self.seen.put(f"{name}/last", "N", 1)
            member = {"id": f"{name}/set", "kind": "set:s"}
            self.seen.report(member | {"value": f"{i:9000}"} for i in range(50))  # several pages
        time.sleep(3)
        moment = time.time()
        self.seen.add("jobs/busy/n", "counter:n")
        self.seen.put("jobs/busy/last", "N", 1)
        self.seen.put("jobs/busy/set", "set:s", "new")
        env = os.environ | {"PATH": path, "KEEP": age_of(moment)}
        said = subprocess.check_output(["bash", "-ec", nightly], env=env, text=True)
        self.assertEqual(said, "removed 3 of 6 values\n")
        kept = [f"{name}/{end}" for name in ("/busy", "-of-others") for end in ("n", "last", "set")]
        self.only("jobs", *kept)
        self.assertEqual(self.seen.get("jobs/busy/n", "counter:n").value, 2)
        self.assertEqual(len(self.seen.get("jobs/busy/set", "set:s").value), 51)

    def test_a_write_that_the_listing_missed_survives(self):
        self.fill("missed/", 2)
        time.sleep(3)
        moment = time.time()
        self.addCleanup(exchange, "start", "n1", "n2", "n3", "n4")
        exchange("stop", "n1", "n2", "n3")
        self.seen.put("missed/0000", "N", 2, copies=1)
        exchange("stop", "n4")
        exchange("start", "n1", "n2", "n3")
        self.assertEqual(self.seen.cleanup("missed/", older_than=age_of(moment)).removed, 2)
        exchange("start", "n4")
        self.only("missed/", "0000")

    def test_an_age_may_exceed_the_horizon(self):
        self.addCleanup(configure, "")
        configure("observation_horizon: 3s")
        self.fill("horizon/", 1)
        time.sleep(8)
        command("--timeout=60s", "observe", "anchor")
        self.assertEqual(self.seen.cleanup("horizon/", older_than=8).removed, 1)
        self.only("horizon/")

    def test_asyncio_cleans_up_too(self):
        async def work():
            async with apm2.aio.connect("genesis.json") as session:
                return await session.observations.cleanup("aio/")

        self.fill("aio/", 2)
        self.assertEqual(asyncio.run(work()).page, (("aio/0000", "N"), ("aio/0001", "N")))
        self.only("aio/")

    def test_a_count_goes_down(self):
        self.seen.add("stock", "counter:n", 5)
        for _ in range(2):
            self.seen.add("stock", "counter:n", -4, request_id="sale")
        for key in [], ["--key", os.environ["APM2_KEY"]]:
            command("observe", "add", "--id=stock", "--kind=counter:n", "-3", *key)
        self.until(self.seen, "stock", "counter:n", -5)
        shown = self.seen.get("stock", "counter:n", copies=4)
        self.assertEqual((shown.increases, shown.decreases), (5, 10))
        self.assertIn("subtract", command("observe", "list", "--reports", "--id=stock", "--json"))

    def test_tables_show_the_names_of_keys(self):
        command("key", "new", "--output=mara.pem")
        grant = "--grantee=mara.pem", "--right=observe/put", "--name=Mara Lind"
        command("capability", "grant", "mara", *grant)
        self.connect("mara.pem").put("named", "N", 1, copies=4)
        self.refused("DENIED", self.connect("mara.pem").cleanup, "named")
        remote = "get named --cluster=genesis.json --key=mara.pem"
        for words in remote, "state named", "watch named --limit=1", "list --reports --id=named":
            self.assertIn("Mara Lind (", command("observe", *words.split()))
