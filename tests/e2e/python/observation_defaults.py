"""What observations do without any option: copies, wrong clocks, and keys with prefixes."""

import json
import os
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import apm2
import tenancy
from observation_proofs import by_t0
from observations import command, exchange
from tenancy import COUNTER

PROGRAM = Path(os.environ["APM2_BIN"])


def run(line, clock_ms=0):
    Path("clock").write_text(str(clock_ms))
    shim = PROGRAM.parents[2] / "tests/e2e/libwrong_clock.so"
    environment = os.environ | {"WRONG_CLOCK": "clock", "LD_PRELOAD": str(shim)}
    argv = [PROGRAM, *line.split()] if isinstance(line, str) else line
    return subprocess.run(argv, env=environment, capture_output=True, text=True, check=False)


class Clocks(tenancy.Tenancy):
    def must(self, line, clock_ms=0):
        done = run(line, clock_ms)
        self.assertEqual((done.returncode, done.stderr), (0, ""), line)
        return done.stdout

    def test_a_write_from_a_slow_clock_counts_after_a_removal(self):
        seen = self.tenant("slow")
        seen.remove("slow/n")
        self.must(f"--key slow.pem observe add --id slow/n --kind {COUNTER} 7", -60000)
        for value in range(4):
            self.must(f"--key slow.pem observe put --id slow/n --kind N {value}", -60000)
            self.shows(seen, "slow/n", "N", value)
        self.shows(seen, "slow/n", COUNTER, 7)
        self.assertEqual(list(seen.late("slow/")), [])

    def test_a_slow_program_keeps_its_order_and_adds_once(self):
        seen = self.tenant("batch")
        seen.put("batch/x", "N", 0)
        seen.remove("batch/gone")
        script = (
            "import apm2\n"
            "seen = apm2.connect('genesis.json', 'batch.pem').observations\n"
            "seen.remove('batch/x')\n"
            "seen.put('batch/x', 'N', 1)\n"
            "add = {'op': 'add', 'kind': 'counter:rows', 'amount': 5}\n"
            "seen.report([add | {'id': 'batch/gone'}, add | {'id': 'batch/other'}])"
        )
        self.must([sys.executable, "-W", "error", "-c", script], -60000)
        self.anchor()
        self.shows(seen, "batch/x", "N", 1)
        self.shows(seen, "batch/gone", COUNTER, 5)
        self.shows(seen, "batch/other", COUNTER, 5)

    def test_a_write_counts_after_a_removal_from_a_fast_clock(self):
        seen = self.tenant("fast")
        for name, signer in ("fast/signed", "--key fast.pem"), ("fast/keyless", ""):
            self.must(f"--key fast.pem observe remove {name}", 3000)
            self.must(f"observe put {signer} --id {name} --kind N 1")
            self.shows(seen, name, "N", 1)

    def test_a_removal_from_a_slow_clock_takes_what_was_written(self):
        seen = self.tenant("stay")
        values = {"State": 1, "set:s": 2, COUNTER: 3}
        for words, kinds in (
            ("stay/x", values),
            (f"stay/x --kind {COUNTER}", [COUNTER]),
            ("stay/x 2 --kind set:s", ["set:s"]),
            ("--prefix stay/", values),
        ):
            seen.report(
                [{"id": "stay/x", "kind": kind, "value": one} for kind, one in values.items()],
                copies=4,
            )
            said = self.must(f"--key stay.pem observe remove --json {words}", -60000)
            self.assertEqual(json.loads(said)["newer"], 0, words)
            for kind in kinds:
                self.shows(seen, "stay/x", kind, None)


class Copies(tenancy.Tenancy):
    def test_one_node_is_enough_only_by_name(self):
        seen = self.tenant("one")
        for write in "put --kind N 1", f"add --kind {COUNTER}":
            said = command("observe", *write.split(), "--id=one/x", "--json")
            self.assertGreaterEqual(json.loads(said)["nodes"], 2)
        self.addCleanup(exchange, "start", "n2", "n3", "n4")
        exchange("stop", "n3", "n4")
        self.assertEqual(seen.put("one/x", "N", 2).nodes, 2)
        self.assertEqual(run("observe remove --key one.pem one/y --timeout 2s").returncode, 4)
        self.assertEqual(seen.remove("one/y", copies=2).nodes, 2)
        exchange("stop", "n2")
        for line, code in (
            ("put --kind N 3 --id one/x --key one.pem", 4),
            ("put --kind N 3 --id one/x", 4),
            (f"add --kind {COUNTER} --id one/x", 4),
            ("get one/x --key one.pem", 3),
            ("list --key one.pem", 3),
        ):
            done = run(f"observe {line} --timeout 1s")  # runs out
            self.assertEqual(done.returncode, code, (line, done.stderr))
            said = command("observe", *line.split(), "--trust-node", "--json")
            self.assertEqual(json.loads(said)["nodes"], 1, line)

    def test_values_that_never_stand_still_are_confirmed(self):
        reader, is_over = self.tenant("hot"), threading.Event()

        def write(number):
            seen = self.connect("hot")
            while not is_over.is_set():
                add = {"op": "add", "id": "hot/sum", "kind": COUNTER}
                put = {"id": f"hot/{number}", "kind": "N", "value": os.urandom(4).hex()}
                seen.report([add, put])

        with ThreadPoolExecutor() as pool:
            writers = [pool.submit(write, number) for number in range(4)]
            try:
                self.until(lambda: len(list(reader.list("hot/"))), 5)
                for _ in range(10):
                    self.assertGreaterEqual(min(row.nodes for row in reader.list("hot/")), 2)
            finally:
                is_over.set()
            for writer in writers:
                writer.result()


class Prefixes(tenancy.Tenancy):
    def test_a_list_without_a_prefix_has_what_the_key_may_read(self):
        by_t0("namespace", "create", "own")
        by_t0("namespace", "set", "own", "--reads=prefix")
        here = {"namespace": "own"}
        owner = self.enterContext(apm2.connect("genesis.json")).observations
        names = [f"{folder}/{i}" for folder in "abcde" for i in range(2)]
        owner.report([{"id": name, "kind": "N", "value": 1} for name in names], copies=4, **here)
        command("key", "new", "--output=two.pem")

        def grant(folder):
            words = "--grantee=two.pem", "--right=observe/put", f"--prefix={folder}/"
            command("capability", "grant", folder, *words, "--namespace=own")

        grant("b")
        grant("d")
        seen, own = self.connect("two"), ["b/0", "b/1", "d/0", "d/1"]
        self.until(lambda: [row.id for row in seen.list(**here)], own)
        self.assertEqual([*seen.late(**here), *seen.conflicts(**here)], [])
        with self.assertRaisesRegex(apm2.Error, "DENIED|prefix"):
            list(seen.list("c/", **here))
        listed, after = [], []
        while after is not None:
            words = "--key=two.pem", "--namespace=own", "--limit=1", "--json", *after
            page = json.loads(command("observe", "list", *words))
            listed += [row["id"] for row in page["values"]]
            self.assertNotRegex(bytes.fromhex(page.get("next", "")), b"[ace]/")
            after = ["--after", page["next"]] if "next" in page else None
        self.assertEqual(listed, own)

        watch = seen.watch(**here)
        self.assertEqual([next(watch).id for _ in own], own)
        for name in "c/new", "d/new":
            owner.put(name, "N", 1, copies=4, **here)
        self.assertEqual(next(watch).id, "d/new")
        grant("e")
        self.assertEqual([next(watch).id for _ in range(2)], ["e/0", "e/1"])
        command("capability", "revoke", "b", "--namespace=own")
        gone = [next(watch) for _ in range(2)]
        self.assertEqual({(row.id, row.removed) for row in gone}, {("b/0", True), ("b/1", True)})
