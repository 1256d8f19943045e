"""The release of docs/parties.md, and who is named for it afterwards."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import apm2
import apm2_proof
import issuer
from gateway_client import GATEWAYS, PATIENCE_S, ROOT, Case, Client, command
from login_client import await_token

CLUSTER = pathlib.Path(os.environ["APM2_CLUSTER"])
PATH = f"{os.path.dirname(os.environ['APM2_BIN'])}:{os.environ['PATH']}"
T0_KEYS = [str(CLUSTER / f"t0/t0-{i}.pem") for i in (1, 2, 3)]
SUBJECT = "repo:acme/shop:ref:refs/heads/main"
PAGE = (ROOT / "docs/parties.md").read_text()


def run(name, *words):
    return command(*words, "--namespace", "release", "--key", f"{name}.pem")


def read(name, *words):
    return json.loads(run(name, *words, "--json"))


def read_lines(name, *words):
    return [json.loads(line) for line in run(name, *words, "--json").splitlines()]


def key_of(file):
    return json.loads(command("key", "public", file, "--json"))["public_key"]


def change_members(edit):
    file = pathlib.Path("release.yaml")
    file.write_text(edit(file.read_text()))
    command("namespace", "plan", str(file), "--approve-with", *T0_KEYS)


class Release(Case):
    def start(self, script, folder=None, **variables):
        job = subprocess.Popen(
            ["bash", "-euo", "pipefail", "-c", script],
            cwd=folder,
            env={"PATH": PATH, "HOME": folder or os.getcwd(), **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.addCleanup(job.kill)
        return job

    def ends(self, job):
        said = job.communicate(timeout=PATIENCE_S)[0]
        self.assertEqual(job.returncode, 0, said)
        return said

    def type(self, script, **variables):
        return self.ends(self.start(script, APM2_CLUSTER=str(CLUSTER), **variables))

    def verified(self, text):
        """Both verifiers give the same report."""
        genesis = CLUSTER / "genesis.json"
        pathlib.Path("proof.json").write_text(text)
        in_c = command("proof", "verify", "proof.json", "--genesis", str(genesis), "--json")
        report = apm2_proof.verify(text, apm2_proof.Genesis.read(genesis))
        self.assertEqual(json.loads(in_c), report)
        return report

    def proven(self, *what):
        return self.verified(run("dyn", "proof", "get", *map(str, what), "--party"))

    def release(self, trust, job, vote):
        source = issuer.Issuer()
        token = source.token(aud=GATEWAYS[0], sub=SUBJECT, repository_id="42")
        pathlib.Path("deploy.sh").write_text('#!/bin/sh\necho "deployed $1"\n')
        os.chmod("deploy.sh", 0o755)
        self.type(trust, ISSUER=source.url, APM2_GATEWAY=GATEWAYS[0])
        await_token(self, token)
        running = self.start(job, COMMIT="c0ffee", APM2_GATEWAY=GATEWAYS[0], APM2_ID_TOKEN=token)
        (asked,) = self.until(lambda: read("bob", "approval", "list")["approvals"], "a request")
        self.assertEqual(asked["requester_party"]["login"], SUBJECT)
        self.assertTrue(asked["waits_for_me"])
        self.assertFalse(read("ann", "approval", "show", asked["id"])["waits_for_me"])
        run("cy", "key", "rotate", "--output", "cy2.pem")
        for voter in ("bob", "cy2"):
            self.assertIn(f"acme: {SUBJECT}", self.type(vote, KEY=f"{voter}.pem", ID=asked["id"]))
        self.assertIn("deployed c0ffee", self.ends(running))
        return asked["id"], Client(GATEWAYS[0], token)

    def audit(self, request, prove, verify):
        self.type(prove, ID=request, NONCE="4711")
        with tempfile.TemporaryDirectory() as office:
            for file in (CLUSTER / "genesis.json", "approval.json", "lock.json"):
                shutil.copy(file, office)
            said = self.ends(self.start(verify, office, NONCE="4711"))
        self.assertEqual(said, re.findall(r"```json\n(.*?)```", PAGE, re.DOTALL)[1])

    def check_histories(self, request):
        shown = read("dyn", "approval", "show", request)
        job = {"member": "acme", "key": shown["requester"], "login": SUBJECT}
        bob = {"member": "bolt", "key": key_of("bob.pem")}
        cy = {"member": "core", "key": key_of("cy2.pem")}
        (listed,) = read("dyn", "approval", "list", "--all")["approvals"]
        for view in (shown, listed):
            self.assertEqual(view["requester_party"], job)
            self.assertEqual([one["party"] for one in view["approvers"] if one["vote"]], [bob, cy])
        steps = read_lines("dyn", "object", "history", request)
        self.assertEqual([step["party"] for step in steps], [job, bob, cy, job])
        for step in steps:
            seq = str(step["seq"])
            self.assertEqual(read("dyn", "event", "get", "--seq", seq)["party"], step["party"])
            self.assertEqual(self.proven("--seq", seq)["record"]["party"], step["party"])
        grants = read_lines("dyn", "lease", "history", "deploy/production", "--type", "LeaseIssued")
        self.assertEqual([grant["party"] for grant in grants], [job])
        self.assertEqual(self.proven("--object", request)["object"]["yes_parties"], [bob, cy])
        return job

    def check_programs(self, request, caller, job):
        self.assertEqual(caller.get("approval", id=request)["requester_party"], job)
        proof = json.dumps(caller.get("proofs/object", name=request, party=True))
        self.assertEqual(self.verified(proof)["object"]["party"], job)
        with apm2.Session(CLUSTER / "genesis.json", "dyn.pem", namespace="release") as session:
            self.assertEqual(session.approvals.get(request)["requester_party"], job)
            proof = session.objects.prove(request, party=True)
        self.assertEqual(self.verified(proof)["object"]["party"], job)

    def check_plain_writes(self, caller):
        def enrol(member):
            rights = ["--right", "object/write", "--prefix", "notes/"]
            run(member, "capability", "grant", f"@{member}/w", "--grantee", "worker.pem", *rights)

        def members():
            changes = read_lines("dyn", "object", "history", "notes/a")
            return [change["party"].get("member") for change in changes]

        notes = "{prefix: notes/, rights: [object/write, capability/*]}, "
        change_members(lambda text: text.replace("shared: [", f"shared: [{notes}"))
        enrol("core")
        run("core", "key", "name", "worker.pub", "acme")
        run("worker", "object", "put", "notes/a", "1")
        self.assertIn("by core: acme (", run("dyn", "object", "history", "notes/a"))
        (first,) = read_lines("dyn", "object", "history", "notes/a")
        self.assertEqual(self.proven("--seq", first["seq"])["record"]["party"], first["party"])
        asked = caller.get("key", key=first["signer"], height=first["height"])
        self.assertEqual(asked["party"], first["party"])
        self.assertNotIn("name", asked)  # the caller may not read another member's names of keys

        run("core", "capability", "revoke", "@core/w")
        enrol("dyn")
        self.assertEqual(self.proven("--object", "notes/a")["object"]["party"], first["party"])
        run("worker", "object", "put", "notes/a", "2")
        self.assertEqual(members(), [None, "dyn"])
        self.assertNotIn("member", self.proven("--seq", first["seq"])["record"]["party"])
        history = run("dyn", "object", "history", "notes/a")
        self.assertRegex(history, r"dyn: acme \(\w+, named by core")
        self.assertIn("acme (named by core)", run("dyn", "capability", "list"))

    def check_changes(self):
        t0 = {"member": "t0", "signers": sorted(map(key_of, T0_KEYS))}
        *_, last = read("dyn", "governance", "list", "--past")["changes"]
        for party in (last["party"], self.proven("--seq", last["seq"] + 2)["record"]["party"]):
            self.assertEqual(party | {"signers": sorted(party["signers"])}, t0)
        shown = command("governance", "show", last["id"][:12])
        self.assertTrue(all(key in shown for key in t0["signers"]), shown)

    def test_the_auditor_learns_who_asked_and_approved(self):
        trust, job, vote, prove, verify = re.findall(r"```bash\n(.*?)```", PAGE, re.DOTALL)
        request, caller = self.release(trust, job, vote)
        self.audit(request, prove, verify)
        self.check_programs(request, caller, self.check_histories(request))
        self.check_plain_writes(caller)

        change_members(lambda text: re.sub(r"(acme|bolt): (\[\w+.pub\]|\w+.pub), ", "", text))
        self.audit(request, prove, verify)
        self.check_histories(request)
        self.check_changes()
