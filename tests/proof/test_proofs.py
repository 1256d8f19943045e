#!/usr/bin/env -S python3 -B
"""Both verifiers of proofs say the same, and the right thing."""

import collections
import functools
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PYTHON = ROOT / "services/libapm2/python"
sys.path.insert(0, str(PYTHON))

import anchors  # noqa: E402
import apm2_proof  # noqa: E402
import mutations  # noqa: E402
import workshop  # noqa: E402
from apm2_proof import _binary, _ed25519, _evidence, _outcomes, _verdicts  # noqa: E402

PIPE = os.environ.get("VERIFY_PIPE", ROOT / "build/tests/proof/verify_pipe")
VECTORS = ROOT / "docs/proof-vectors"
PAGE = ROOT / "docs/reference/proof-format.md"
GUIDE = ROOT / "docs/proofs.md"

# Most mutations leave the signatures as they were.
_ed25519.verify = functools.lru_cache(4096)(_ed25519.verify)


class Verifiers(unittest.TestCase):
    @classmethod
    def open(cls, path):
        cls.genesis = apm2_proof.Genesis.read(path)
        cls.pipe = cls.enterClassContext(
            subprocess.Popen([PIPE, path], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        )

    def in_c(self, text, nonce=None, min_epoch=0):
        self.pipe.stdin.write(f"{len(text)} {min_epoch} {nonce or ''}\n".encode() + text)
        self.pipe.stdin.flush()
        return json.loads(self.pipe.stdout.readline() or self.fail(f"it crashed on {text!r}"))

    def report(self, proof, **demands):
        text = proof if isinstance(proof, bytes) else json.dumps(proof, indent=2).encode()
        in_c = self.in_c(text, **demands)
        try:
            in_python = apm2_proof.verify(text, self.genesis, **demands)
        except apm2_proof.NotValid as error:
            in_python = {"valid": False, "sentence": str(error), "cause": error.cause}
        if in_c.get("cause") == "MALFORMED":
            self.assertRegex(in_c["sentence"], "^not valid: it is malformed: [ -~]+$")
            in_python["sentence"] = in_c["sentence"]
        self.assertEqual(in_c, in_python, text)
        return in_c

    def expect(self, cause, proof, **demands):
        report = self.report(proof, **demands)
        self.assertEqual(report.get("cause", "VALID"), cause, report["sentence"])


class ObservationVectors(Verifiers):
    """Proofs of a real cluster."""

    folder = VECTORS / "observations"

    @classmethod
    def setUpClass(cls):
        cls.open(cls.folder / "genesis.json")

    def test_each_has_the_listed_result(self):
        listed = json.loads((self.folder / "expected.json").read_text())
        for row in listed:
            demands = {name: row[name] for name in ("nonce", "min_epoch") if name in row}
            report = self.report((self.folder / row["file"]).read_bytes(), **demands)
            self.assertEqual(report["sentence"], row["sentence"], row["file"])
        files = {path.name for path in self.folder.glob("*.*")} - {"genesis.json", "expected.json"}
        self.assertEqual({row["file"] for row in listed}, files)


class Vectors(ObservationVectors):
    """Those of another cluster, with all other claims."""

    folder = VECTORS

    def test_the_page_shows_a_vector_and_what_was_signed(self):
        page, text = PAGE.read_text(), (VECTORS / "lease-held.json").read_text()
        proof = json.loads(text)
        self.assertIn(text, page)
        self.assertIn(_evidence.statement(proof, proof["signatures"][0])[-32:].hex(), page)
        self.assertIn(self.report(proof)["sentence"], " ".join(GUIDE.read_text().split()))

    def test_the_page_lists_every_cause_and_record(self):
        page = PAGE.read_text()
        causes = re.findall(r"^\| `([A-Z_]+)` \|", page.partition("## Checks")[2], re.M)
        self.assertEqual(causes, list(_verdicts.CAUSES))
        for name, (number, layout) in _binary.RECORDS.items():
            self.assertIn(f"| `{name}` | {number:#x} | `{layout}` |", page)

    def test_every_character_counts(self):
        for name in ("lease-held", "record-certified", "bundle-signed", "lease-after-recovery"):
            text = json.dumps(json.loads((VECTORS / f"{name}.json").read_text())).encode()
            self.assertTrue(self.in_c(text)["valid"])
            for at in range(0, len(text), 1 if len(text) < 3000 else 13):
                changed = text[:at] + bytes([text[at] ^ 1]) + text[at + 1 :]
                self.assertFalse(self.in_c(changed)["valid"], changed)

    def test_layout_and_encoding_do_not_count(self):
        text = (VECTORS / "record-certified.json").read_text()
        layouts = [
            text.replace("\n", "\r\n"),
            text.replace("\n", "\r"),
            text.replace("  ", "\t"),
            json.dumps(json.loads(text), sort_keys=True, separators=(",", ":")),
        ]
        for layout in layouts:
            for encoding in ("utf-8", "utf-8-sig"):
                self.expect("VALID", layout.encode(encoding))
        for encoding in ("utf-16", "utf-16-be"):
            self.expect("MALFORMED", text.encode(encoding))

    def test_files_that_would_fill_the_memory_are_refused(self):
        dense = b"[" + b"{}," * 100_000 + b"{}]"
        self.assertRegex(self.report(dense)["sentence"], "too many JSON values")
        with self.assertRaisesRegex(apm2_proof.NotValid, "too many values"):
            apm2_proof.verify(dense, self.genesis)
        with self.assertRaisesRegex(apm2_proof.GenesisError, "more than 4 MiB"):
            apm2_proof.Genesis.read("/dev/zero")

    def test_the_module_runs_without_the_library_or_any_package(self):
        def run(*arguments, genesis=VECTORS / "genesis.json"):
            command = [sys.executable, "-SB", "-m", "apm2_proof", *arguments, "--genesis", genesis]
            environment = {"PYTHONPATH": PYTHON, "APM2_LIBRARY": "/nonexistent"}
            return subprocess.run(command, env=environment, capture_output=True, text=True)

        lease = VECTORS / "lease-held.json"
        done = run(lease, "--json")
        self.assertEqual(json.loads(done.stdout), self.in_c(lease.read_bytes()))
        self.assertEqual(done.returncode, 0)
        self.assertEqual(run(lease, "--min-epoch", "2").returncode, 1)
        part = ObservationVectors.folder / "total-part.json"
        self.assertIn("valid as a part", run(part, genesis=part.with_name("genesis.json")).stdout)
        self.assertEqual(run(lease, genesis=lease).returncode, 78)

    def test_an_edited_genesis_is_refused(self):
        document = json.loads((VECTORS / "genesis.json").read_text())
        document["validators"][0]["key"] = workshop.FOUNDERS["n1"].public.hex()
        with self.assertRaisesRegex(apm2_proof.GenesisError, "T0 signatures"):
            apm2_proof.Genesis(json.dumps(document))

    def test_python_knows_the_outcomes_of_the_table(self):
        rows = re.findall(r"X\((\d+), (\w+),", (ROOT / "schemas/outcomes.def").read_text())
        self.assertEqual(_outcomes.CODES, {name: int(code) for code, name in rows})


class MadeUp(Verifiers):
    """Proofs whose signers sign anything."""

    @classmethod
    def setUpClass(cls):
        path = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()), "genesis.json")
        path.write_text(workshop.make_genesis(json.loads((VECTORS / "genesis.json").read_text())))
        cls.open(path)

    def cluster(self, seed=0, oddness=0.0):
        return workshop.Cluster(self.genesis.chain, random.Random(seed), oddness)

    def test_signers(self):
        cluster = self.cluster()
        self.expect("VALID", cluster.lease(signers=["n4", "n1", "n2"]))
        self.expect("TOO_FEW_SIGNERS", cluster.lease(signers=["n1"]))
        self.expect("TOO_FEW_SIGNERS", cluster.lease(signers=[]))
        self.expect("REPEATED_SIGNER", cluster.lease(signers=["n1", "n1"]))
        self.expect("FOREIGN_SIGNER", cluster.lease(signers=["n1", "n2", "n5"]))
        cluster.change(workshop.FOUNDERS | {f"n{i}": workshop.Key(f"{i}") for i in (5, 6, 7)})
        self.expect("TOO_FEW_SIGNERS", cluster.lease(signers=["n1", "n2"]))
        self.expect("VALID", cluster.lease(signers=["n1", "n2", "n5"]))

    def test_a_signature_counts_only_in_its_epoch(self):
        cluster = self.cluster()
        lease, record = cluster.lease(), cluster.records("record", True, False)
        cluster.change(dict(workshop.FOUNDERS))
        later = {"epoch": 2, "epochs": cluster.epochs}
        self.expect("BAD_SIGNATURE", lease | later)
        self.expect("FOREIGN_SIGNER", record | later)
        self.expect("BAD_EPOCHS", lease | {"epochs": cluster.epochs})
        self.expect("BAD_EPOCHS", cluster.lease() | {"epochs": []})
        self.expect("BAD_EPOCHS", cluster.lease() | {"epochs": cluster.epochs * 2})

    def test_a_recovery_needs_the_t0_keys_in_force(self):
        for uses_new_keys, cause in ((True, "VALID"), (False, "BAD_EPOCHS")):
            cluster = self.cluster()
            cluster.change(dict(workshop.FOUNDERS), t0=[workshop.Key("a"), workshop.Key("b")])
            cluster.t0 = cluster.t0 if uses_new_keys else workshop.FIRST_T0[:2]
            cluster.change({"n9": workshop.Key("n9")}, is_recovery=True)
            self.expect(cause, cluster.lease())

    def test_demands(self):
        cluster = self.cluster()
        self.expect("VALID", cluster.lease(), nonce="4711", min_epoch=1)
        self.expect("WRONG_NONCE", cluster.lease(), nonce="471")
        self.expect("WRONG_NONCE", cluster.records("record", False, False), nonce="4711")
        self.expect("EPOCH_TOO_OLD", cluster.lease(), min_epoch=2)
        self.expect("OTHER_CHAIN", (VECTORS / "lease-held.json").read_bytes())

    def test_the_times_must_fit_the_state(self):
        self.expect("CONTRADICTION", self.cluster().lease("held", left_ms=-1))
        self.expect("CONTRADICTION", self.cluster().lease("ending", left_ms=1))

    def test_a_certificate_cannot_hide_a_bundles_last_outcome(self):
        self.expect("VALID", self.cluster().records("bundle", True, True))
        self.expect("OTHER_CONTENT", self.cluster().records("bundle", True, True, n_listed=2))
        self.expect("OTHER_CONTENT", self.cluster().records("bundle", True, False, n_listed=2))

    def test_a_typed_objects_data_is_shown_if_it_is_plain(self):
        def shown(data):
            proof = self.cluster().object(workshop.pack(data), type="a.b", state="c")
            return self.report(proof)["content"].get("data")

        data = {"action": {"command": ["rm", "a b", ""]}, "n": 1}
        self.assertEqual(shown(data), data)
        self.assertEqual(shown({"a": "\x1bé"}), {"a": "\x1bé"})
        self.assertIsNone(shown({"a\0": 1}))
        self.assertTrue(any([shown(odd) for odd in workshop.ODD_DATA]))

    def test_both_verifiers_have_the_same_limit_of_content(self):
        self.expect("VALID", self.cluster().object(b"x" * 1793 * 1024))
        self.expect("MALFORMED", self.cluster().object(b"x" * (1793 * 1024 + 1)))

    def test_an_objects_value_and_revision_are_covered(self):
        cluster = self.cluster()
        proof = cluster.object()
        report = self.report(proof, nonce="4711")
        self.assertIn('had revision 9 and the value "10.0.0.5" at', report["sentence"])
        self.assertIn("did not exist", self.report(cluster.object(None))["sentence"])
        self.assertEqual(self.report(cluster.object(b""))["content"]["value"], "")
        self.assertEqual(self.report(cluster.object(b"\xff"))["content"], {"value_base64": "/w=="})
        self.expect("WRONG_NONCE", proof, nonce="1")
        self.expect("OTHER_CONTENT", proof | {"content": "/w=="})
        self.expect("OTHER_CONTENT", cluster.object(None) | {"content": "/w=="})
        for change in {"revision": 10}, {"changes": 3}, {"state": "paid"}, {"name": "db"}:
            self.expect("BAD_SIGNATURE", proof | {"object": proof["object"] | change})
        for change in {"revision": 0}, {"lease": "db/primary"}, {"lease_id": "ab" * 32}:
            self.expect("MALFORMED", proof | {"object": proof["object"] | change})
        del proof["content"]
        self.assertIn("a value with the digest", self.report(proof)["sentence"])

    def test_the_party_of_a_lease_is_covered(self):
        proof = self.cluster().lease(issuer="cd" * 32, member="bolt")
        self.assertIn(f"by the key {'cd' * 32} of the member bolt", self.report(proof)["sentence"])
        for cause, form, edit in (
            ("BAD_SIGNATURE", 2, {"issuer": "ce" * 32}),
            ("BAD_SIGNATURE", 2, {"member": "acme"}),
            ("BAD_SIGNATURE", 2, {"member": None}),
            ("BAD_SIGNATURE", 1, {"issuer": None, "member": None}),
            ("MALFORMED", 1, {}),
            ("MALFORMED", 1, {"issuer": None}),
            ("MALFORMED", 1, {"issuer": "00" * 32}),
            ("MALFORMED", 2, {"issuer": "00" * 32}),
            ("MALFORMED", 2, {"issuer": None, "member": None}),
        ):
            claim = {k: v for k, v in (proof["lease"] | edit).items() if v is not None}
            self.expect(cause, proof | {"format": f"apm2-proof/{form}", "lease": claim})

    def test_the_parties_of_an_approval_are_covered(self):
        job = {"member": "acme", "key": "cd" * 32, "login": 'repo:"é\u202e'}
        bob, t0 = {"member": "bolt", "key": "ce" * 32}, {"member": "t0", "signers": ["ab" * 32]}
        votes = {"requester": job["key"], "need": 1, "yes": ["ef" * 32], "no": []}
        proof = self.cluster().object(party=job, yes_parties=[bob], no_parties=[], **votes)
        sentence = self.report(proof)["sentence"]
        self.assertIn(f'by key {"cd" * 32} of member acme, login "repo:\\"é\\u202', sentence)
        self.assertIn(f"yes from key {'ce' * 32} of member bolt", sentence)
        for cause, form, edit in (
            ("BAD_SIGNATURE", 3, {"party": job | {"member": "bolt"}}),
            ("BAD_SIGNATURE", 3, {"party": job | {"login": "x" * 512}}),
            ("BAD_SIGNATURE", 3, {"party": t0}),
            ("BAD_SIGNATURE", 3, {"yes_parties": [bob | {"member": "core"}]}),
            ("BAD_SIGNATURE", 3, {"yes_parties": [{"key": bob["key"]}]}),
            ("BAD_SIGNATURE", 1, {"party": None, "yes_parties": None, "no_parties": None}),
            ("MALFORMED", 1, {}),
            ("MALFORMED", 3, {"party": None}),
            ("MALFORMED", 3, {"party": {}}),
            ("MALFORMED", 3, {"party": job | {"login": "é" * 257}}),
            ("MALFORMED", 3, {"party": job | {"login": ""}}),
            ("MALFORMED", 3, {"party": job | {"member": "t0"}}),
            ("MALFORMED", 3, {"party": job | {"key": "CD" * 32}}),
            ("MALFORMED", 3, {"party": {"key": "ff" * 32}}),
            ("MALFORMED", 3, {"party": job | {"signers": t0["signers"]}}),
            ("MALFORMED", 3, {"party": t0 | {"signers": []}}),
            ("MALFORMED", 3, {"party": t0 | {"signers": ["ab" * 32] * 65}}),
            ("MALFORMED", 3, {"yes_parties": []}),
            ("MALFORMED", 3, {"yes_parties": [job]}),
            ("MALFORMED", 3, {"yes_parties": [t0]}),
        ):
            claim = {k: v for k, v in (proof["object"] | edit).items() if v is not None}
            self.expect(cause, proof | {"format": f"apm2-proof/{form}", "object": claim})

    def test_a_certificate_proves_no_party(self):
        proof = self.cluster().records("record", True, True)
        record = proof["record"] | {"party": {"member": "acme", "key": "cd" * 32}}
        self.expect("MALFORMED", proof | {"format": "apm2-proof/3", "record": record})

    def test_only_an_applied_approval_proves_acts_of_t0(self):
        seen = set()
        for seed, kind in enumerate(["bundle", "bundle", "record"] * 5):
            proof = self.cluster(seed).records(kind, False, True, first="RootActsApproved")
            is_proven = bool(re.match(r"\d APPLIED", proof[kind].get("outcomes", "")))
            report = self.report(proof)
            self.assertEqual(report["content"]["acts_for" if is_proven else "submitted_for"], "t0")
            self.assertIn("T0 and delivered by actor", report["sentence"])
            seen.add((kind, is_proven))
        self.assertEqual(len(seen), 3)

    def test_members_that_nothing_covers(self):
        text = json.dumps(self.cluster().lease()).encode()
        for member in (b'"note": "x", ', b'"holder": "b", '):
            self.expect("MALFORMED", text.replace(b'"holder"', member + b'"holder"'))
        self.expect("MALFORMED", text.replace(b'"token": 5', b'"token": 18446744073709551621'))
        self.expect("MALFORMED", text.replace(b"abab", b"ABAB"))
        self.expect("MALFORMED", text + text)

    def test_a_lease_proof_with_the_longest_names_has_2_kb(self):
        names = {"namespace": "n" * 64, "resource": "r" * 256, "nonce": "1" * 128}
        cluster = self.cluster()
        cluster.validators = {name * 32: key for name, key in workshop.FOUNDERS.items()}
        self.assertLess(len(json.dumps(cluster.lease(holder="h" * 128, **names), indent=2)), 2000)

    def verdict_with(self, key, nonce="1"):
        cluster = self.cluster()
        cluster.change({"odd": key})
        return self.report(cluster.lease(nonce=nonce)).get("cause", "VALID")

    def test_edge_cases_of_ed25519(self):
        small, none, odd_key = workshop.torsion(), _ed25519.NEUTRAL, workshop.OddKey
        self.assertEqual(self.verdict_with(odd_key(5, none, 7, none)), "VALID")
        unreduced = [(_ed25519.PRIME + y | sign << 255) for y in (0, 1, 3) for sign in (0, 1)]
        refused = [
            odd_key(5, none, 7, none, excess=_ed25519.ORDER),
            odd_key(5, none, 7, none, public=(2).to_bytes(32, "little")),
            odd_key(0, none, 7, none, public=(1 | 1 << 255).to_bytes(32, "little")),
            odd_key(5, none, 7, small[4]),
            *(odd_key(0, part, 7, none) for part in small),
            *(odd_key(5, none, 0, part) for part in small),
            *(odd_key(0, none, 7, none, public=y.to_bytes(32, "little")) for y in unreduced),
        ]
        for key in refused:
            self.assertEqual(self.verdict_with(key), "BAD_SIGNATURE")
        # Without the cofactor, these hold for some messages only.
        for mixed in (odd_key(5, small[4], 7, none), odd_key(5, small[4], 7, small[4])):
            verdicts = {self.verdict_with(mixed, str(nonce)) for nonce in range(12)}
            self.assertEqual(verdicts, {"VALID", "BAD_SIGNATURE"})

    def anchored(self):
        state = anchors.State(self.cluster()).last("Note", 1)
        state.members("set:s", "a", "b", "c").members("set:t", "a", "b", "d")
        state.counter("counter:n", 1001, 2000, 5, 7).counter("counter:top", 2**63 - 1, 3, 9)
        return state.anchored()

    def test_a_complete_proof_states_the_total(self):
        state = self.anchored()
        report = self.report(state.proof("counter:n", True))
        facts = [report[name] for name in ("complete", "total", "increases", "decreases")]
        self.assertEqual(facts, [True, -987, 1013, 2000])
        self.assertIn("had the total -987 at anchor 7", report["sentence"])
        self.assertEqual(report["observations"][0]["author"], "")
        self.assertEqual(self.report(state.proof("counter:top", True))["total"], 2**63 - 4)
        self.assertEqual(self.report(state.proof("set:s", True))["members"], 3)

    def test_another_proof_of_a_set_or_a_total_may_be_a_part(self):
        state = self.anchored()
        for kind, complete in ("set:s", False), ("counter:n", False), ("Note", None):
            report = self.report(state.proof(kind, False))
            self.assertIs(report.get("complete"), complete)
            self.assertEqual(report["sentence"].startswith("valid as a part"), complete is False)
            self.assertNotIn("total", report)

    def test_under_rules_7_a_proof_without_its_size_is_refused(self):
        cluster = self.cluster()
        cluster.change(cluster.validators, rules=7)
        cluster.change(cluster.validators)
        state = anchors.State(cluster).last("Note", 1).members("set:s", "a", "b")
        state = state.counter("counter:n", 1001, 2000, 5, 7).anchored()
        for kind in "set:s", "counter:n":
            self.expect("VALID", state.proof(kind, True))
            self.expect("INCOMPLETE", state.proof(kind, False))
        for kind, cause in ("set:s", "VALID"), ("counter:n", "INCOMPLETE"), ("Note", "VALID"):
            proof = state.proof(kind, False)
            self.expect(cause, proof | {"entries": proof["entries"][:1]})

    def test_no_entry_of_a_complete_proof_can_be_deleted_repeated_or_swapped(self):
        state = self.anchored()
        other = state.proof("set:t", True)
        earlier = anchors.State(self.cluster()).members("set:s", "a", "b").anchored()
        for kind in "set:s", "counter:n":
            proof = state.proof(kind, True)
            entries = proof["entries"]
            for i in range(len(entries)):
                rest = entries[:i] + entries[i + 1 :]
                self.expect("INCOMPLETE", proof | {"entries": rest})
                self.expect("MALFORMED", proof | {"entries": rest + rest[-1:]})
                self.expect("INCOMPLETE", proof | {"entries": rest + other["entries"][:1]})
            self.expect("MALFORMED", proof | {"entries": entries[::-1]})
            self.expect("MALFORMED", proof | {"entries": []})
            self.expect("INCOMPLETE", proof | {"size": other["size"]})
            self.expect("OTHER_CONTENT", proof | {"size": entries[0]})
            self.expect("NOT_INCLUDED", proof | {"size": earlier.proof("set:s", True)["size"]})
            self.expect("MALFORMED", state.proof(kind, False) | {"format": proof["format"]})

    def test_both_verifiers_show_any_observed_value_alike(self):
        state = anchors.State(self.cluster()).members("set:s", *anchors.VALUES).anchored()
        self.expect("VALID", state.proof("set:s", True))
        state = anchors.State(self.cluster()).members("set:s", {"a\0": 1}, 2**64 - 1).anchored()
        proven = self.report(state.proof("set:s", False))["observations"]
        self.assertEqual([one["value"] for one in proven], [None, None])

    def test_fuzzed_against_each_other(self):
        first = int(os.environ.get("PROOF_SEED", 0))
        n_cases = int(os.environ.get("PROOF_CASES", 40))
        causes = collections.Counter()
        for seed in range(first, first + n_cases):
            with self.subTest(seed=seed):
                self.fuzz(seed, causes)
        print(dict(causes), file=sys.stderr)
        self.assertGreaterEqual(len(causes), 8)

    def fuzz(self, seed, causes):
        make = anchors.any_proof if seed % 4 == 3 else workshop.Cluster.any_proof
        for oddness in (0.02, 0.1):
            odd = make(self.cluster(f"{seed} {oddness}", oddness))
            causes[self.report(odd).get("cause", "VALID")] += 1
        cluster = self.cluster(seed)
        proof = make(cluster)
        sound = self.report(proof)
        self.assertTrue(sound["valid"], sound)
        for _ in range(25):
            text = mutations.mutated(cluster.random, proof)
            report = self.report(text)
            causes[report.get("cause", "VALID")] += 1
            if report.get("complete"):
                self.assertEqual(report["observations"], sound["observations"], text)
            for member in ("chain", "epoch", "lease", "object", "record", "bundle", "content"):
                if report["valid"] and member in report:
                    self.assertEqual(report[member], sound[member], text)


if __name__ == "__main__":
    unittest.main()
