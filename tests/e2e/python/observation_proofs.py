"""Reads and proofs at their limits. PROOF_VECTORS names a folder for the vectors of the manual."""

import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import apm2
import apm2_proof
from observations import Case, command, exchange

# Each takes almost 64 KiB on a node, and far more as JSON or in memory.
AWKWARD = {
    "del": "\x7f" * 65000,
    "controls": "\0\x01" * 32500,
    "hidden": "\u00ad" * 32500,
    "flags": [False] * 65000,
    "objects": [{}] * 65000,
    "reals": [-0.1e-100] * 7200,
}


def by_t0(*words):
    keys = [f"{os.environ['APM2_CLUSTER']}/t0/t0-{i}.pem" for i in (1, 2, 3)]
    command(*words, "--wait", "--timeout=60s", "--approve-with", *keys)


def keep_as_vector(name, text):
    if folder := os.environ.get("PROOF_VECTORS"):
        Path(folder, "genesis.json").write_text(Path("genesis.json").read_text())
        Path(folder, f"{name}.json").write_text(text)


class Proofs(Case):
    def setUp(self):
        self.seen = self.connect()

    def tenant(self, name, *options):
        command("key", "new", f"--output={name}.pem")
        command("capability", "grant", name, f"--grantee={name}.pem", "--right=observe/*", *options)
        return self.connect(f"{name}.pem")

    def verified(self, text):
        Path("proof.json").write_text(text)
        in_c = command("proof", "verify", "proof.json", "--genesis=genesis.json", "--json")
        report = apm2_proof.verify(text, apm2_proof.Genesis.read("genesis.json"))
        self.assertTrue(json.loads(in_c) == report, "the verifiers differ")
        return report

    def values(self, text):
        return [one["value"] for one in self.verified(text)["observations"]]

    def test_a_large_set_is_proved_from_one_anchor(self):
        for first in range(0, 3000, 1000):
            member = {"id": "fleet", "kind": "set:s"}
            self.seen.report((member | {"value": first + i} for i in range(1000)), copies=4)
        command("--timeout=60s", "observe", "anchor")
        with ThreadPoolExecutor(1) as pool:
            proving = pool.submit(self.seen.prove, "fleet", timeout=120)
            for i in range(3):
                self.seen.put("tick", "N", i)
                command("--timeout=60s", "observe", "anchor")
        self.assertEqual(json.loads(proving.result())["format"], "apm2-observation-proof/2")
        self.assertEqual(sorted(self.values(proving.result())), list(range(3000)))
        self.seen.remove("fleet", "set:s", 7, copies=4)
        end = time.monotonic() + 60
        while 7 in self.seen.get("fleet", "set:s", copies=4).value:
            self.assertLess(time.monotonic(), end)
        whole = self.seen.prove("fleet", "set:s", timeout=120)
        self.assertEqual(self.verified(whole)["members"], 2999)
        self.refused("NOT_FOUND", self.seen.prove, "fleet", "set:s", member=7)

    def test_a_set_beyond_a_file_is_proved_by_member(self):
        for first in range(0, 210, 15):
            member = {"id": "huge", "kind": "set:s"}
            self.seen.report(member | {"value": f"{first + i:64000}"} for i in range(15))
        self.seen.put("huge", "set:s", {"a": 1, "b": 2}, copies=4)
        command("--timeout=60s", "observe", "anchor")
        with self.assertRaisesRegex(apm2.Error, "16 MiB.*--member"):
            self.seen.prove("huge", "set:s", timeout=120)
        words = "--observation=huge", "--kind=set:s", '--member={"b": 2, "a": 1}'
        self.assertEqual(self.values(text := command("proof", "get", *words)), [{"a": 1, "b": 2}])
        keep_as_vector("set-member", text)

    def test_a_total_is_complete_and_a_shared_sum_has_no_author(self):
        self.seen.add("bill", "counter:rows", 1000, copies=4)
        self.tenant("small").add("bill", "counter:rows", 1, copies=4)
        self.seen.add("bill", "counter:rows", -300, copies=4)
        self.seen.put("bill", "counter:rows", 20, instance="w", copies=4)
        text = command("proof", "get", "--observation=bill", "--kind=counter:rows")
        report = self.verified(text)
        self.assertEqual(report["total"], 721)
        has_author = {one["value"]: one["author"] != "" for one in report["observations"]}
        self.assertEqual(has_author, {1001: False, -300: False, 20: True})
        self.assertEqual(self.verified(self.seen.prove("bill", complete=True))["total"], 721)
        self.seen.put("bill", "Note", 1, copies=4)
        self.refused("BAD_INPUT", self.seen.prove, "bill")
        keep_as_vector("total-complete", text)

    def test_awkward_values_are_listed_watched_and_proved(self):
        written = {(f"odd/{name}", kind): AWKWARD[name] for name in AWKWARD for kind in "ABC"}
        for name, value in written.items():
            self.seen.put(*name, value, copies=4)
        for rows in self.seen.list("odd/"), self.seen.watch(prefix="odd/"):
            read = {(row.id, row.kind): row.value for _, row in zip(written, rows, strict=False)}
            self.assertTrue(read == written)
        for name, value in AWKWARD.items():
            state = command("observe", "state", f"odd/{name}", "--kind=A", "--json")
            self.assertTrue(json.loads(state)["state"][0]["value"] == value)
            self.assertNotIn("\x7f", state)
            self.assertTrue(self.values(self.seen.prove(f"odd/{name}", "A")) == [value], name)

    def test_awkward_values_may_conflict(self):
        nodes = "n1", "n2", "n3", "n4"
        self.addCleanup(exchange, "start", *nodes)
        authors = {node: self.tenant(f"at-{node}") for node in nodes[:3]}
        exchange("stop", *nodes)
        for node, author in authors.items():
            exchange("start", node)
            items = [{"kind": kind, "value": node + "\1" * 64000} for kind in ("N", "once:n")]
            items += [{"kind": "once:many", "value": f"{node} {i}"} for i in range(900)]
            author.report((item | {"id": "split"} for item in items), copies=1)
            exchange("stop", node)
        exchange("start", *nodes)
        command("--timeout=60s", "observe", "anchor")
        self.until(self.seen, "split", "N", "n3" + "\1" * 64000)
        self.assertLessEqual({"N", "once:n"}, {row["kind"] for row in self.seen.conflicts("split")})
        self.assertEqual(sum(bool(row.defects) for row in self.seen.list("split")), 2)
        self.assertEqual(len(self.values(self.seen.prove("split"))), 3)

    def test_the_tenant_of_a_closed_namespace_gets_its_proof(self):
        by_t0("governance", "set-parameter", "reads_open=0")
        by_t0("namespace", "create", "closed")
        seen = self.tenant("inside", "--namespace=closed")
        seen.put("own", "N", 5, namespace="closed", copies=4)
        text = seen.prove("own", namespace="closed")
        self.assertEqual(self.values(text), [5])
        self.refused("DENIED", seen.prove, "bill")
        lease = json.loads(command("lease", "issue", "secret", "--holder=a", "--ttl=1m", "--json"))
        with apm2.connect("genesis.json", "inside.pem") as session:
            self.refused("DENIED", session.prove_record, lease["token"])
