"""What the observe commands tell a person. Sizes follow docs/observations.md, "Quotas"."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

import apm2_proof
import tenancy
from observation_proofs import by_t0
from observations import command, exchange
from tenancy import COUNTER

REMOTE = "--cluster=genesis.json"


def run(*words):
    program = os.environ["APM2_BIN"]
    return subprocess.run([program, *words], capture_output=True, text=True, check=False)


def public(name):
    return json.loads(command("key", "public", f"{name}.pem", "--json"))["public_key"]


def usage(*options):
    return json.loads(command("observe", "usage", "--json", *options))["usage"]


class Commands(tenancy.Tenancy):
    def test_1_usage_is_grouped_by_tenant_and_sorted(self):
        self.tenant("a").put("a/1", "Log", file=bytes(20_000), copies=4)
        self.rotate("a", "a2").put("a/2", "Log", file=bytes(30_000), copies=4)
        self.grant("a3", "--key=a2.pem").put("a/3", "Log", file=bytes(10_000), copies=4)
        other = self.tenant("b")
        other.put("b/1", "Log", file=bytes(50_000), copies=4)
        command("key", "name", "b.pem", "Bea")
        expected = [("a2", "a", 3, 6), ("a", "a", 2, 6), ("a3", "a3", 1, 6), ("b", "b", 5, 5)]
        self.grant("auditor")
        self.assertEqual(run("observe", "usage", REMOTE, "--key=b.pem").returncode, 77)
        for reader in ["--node=n2"], [REMOTE, "--key=auditor.pem"]:
            self.assertEqual(
                [
                    (row["key"], row["origin"], row["bytes"] // 10**4, row["tenant_bytes"] // 10**4)
                    for row in usage(*reader)
                ],
                [(public(key), public(origin), *sizes) for key, origin, *sizes in expected],
            )
        self.assertRegex(command("observe", "usage"), "(?s)successor of.*former key.*Bea")
        other.remove("b/1", copies=4)
        self.until(lambda: len(usage()), 3)

    def test_a_new_namespace_takes_writes_at_once(self):
        for space, *signer in ("signed", "--copies=4"), ("unsigned",):
            by_t0("namespace", "create", space)
            command("observe", "put", f"--namespace={space}", "--id=x", "--kind=N", "1", *signer)
        self.assertEqual(len(usage("--namespace=signed")), 1)
        self.assertEqual(usage("--namespace=unsigned"), [])

    def test_a_rotated_key_is_told_so(self):
        self.tenant("old")
        self.rotate("old", "new").put("old/x", "N", 1, copies=4)
        done = run("observe", "add", "--key=old.pem", "--id=old/n", f"--kind={COUNTER}")
        self.assertIn("has been rotated", done.stderr)

    def test_a_file_is_read_while_it_is_replaced(self):
        writer, reader = self.tenant("f"), self.connect("f")
        files = [os.urandom(1_000_000) for _ in range(7)]
        writer.put("f/log", "Log", file=files[0], copies=4)
        with ThreadPoolExecutor(1) as pool:
            puts = [pool.submit(writer.put, "f/log", "Log", file=one, copies=4) for one in files]
            while not puts[-1].done():
                self.assertTrue(reader.file("f/log") in files)
        self.assertEqual(puts[-1].result().nodes, 4)

    def test_a_proof_names_its_member_and_is_never_outdated_unasked(self):
        seen = self.tenant("p")
        seen.put("p/s", "set:s", "host\u00ad17", copies=4)
        seen.add("p/n", COUNTER, 5, copies=4)
        self.anchor()
        member = "--observation=p/s", "--kind=set:s", r'--member="host\u00ad17"'
        said = command("proof", "get", *member, "--output=member.json")
        self.assertIn(r'the member "host\u00AD17"', said)
        genesis = apm2_proof.Genesis.read("genesis.json")
        self.assertIn(
            apm2_proof.verify(command("proof", "get", *member), genesis)["sentence"], said
        )
        words = f"proof get --observation=p/n --kind={COUNTER} --complete -o total.json".split()
        self.assertEqual(run(*words).stderr, "")
        self.addCleanup(exchange, "start", "n3", "n4")
        exchange("stop", "n3", "n4")
        seen.add("p/n", COUNTER, 1, copies=2)
        self.assertEqual(run(*words).returncode, 3)
        self.assertIn("had the total 5", command(*words, "--stale"))

    def test_usage_of_more_keys_than_a_page(self):
        for i in range(66):
            self.tenant(f"k{i}").put(f"k{i}/x", "N", 1, copies=4)
            self.doCleanups()
        used = {row["key"]: row["bytes"] for row in usage()}
        self.assertEqual({used.get(public(f"k{i}"), 0) // 100 for i in range(66)}, {4})

    def test_without_a_quorum_reads_are_quiet_and_have_names(self):
        seen = self.tenant("q")
        command("key", "name", "q.pem", "Quinn")
        seen.add("q/n", COUNTER, 10, copies=4)
        seen.add("q/n", COUNTER, -3, copies=4)
        seen.put("q/n", "N", 1, copies=4)
        for node in "n3", "n4":
            self.addCleanup(command, "--node", node, "service", "start", "consensus")
            command("--node", node, "service", "stop", "consensus")
        for reader in [], [REMOTE, "--key=q.pem"]:
            done = run("observe", "get", "q/n", *reader)
            self.assertEqual(done.stderr, "")
            self.assertIn("Quinn", done.stdout)
            self.assertIn("7 (+10, -3)", done.stdout)
