"""`apm2 login` in jobs that have nothing but a token. DOOMED is a gateway that a test kills."""

import concurrent.futures
import json
import os
import pathlib
import re
import signal
import sys

from gateway_client import GATEWAYS, PATIENCE_S, ROOT, Client, Refused, command
from job_case import GITHUB, ISSUER, MAIN, MAIN_CLAIMS, JobCase, read
from login_client import add_issuer, await_token, consent_to

T0_KEYS = sorted(pathlib.Path(os.environ["APM2_CLUSTER"]).glob("t0/t0-[123].pem"))
PROGRAM = """
import apm2
with apm2.lease("jobs/report", "job") as lease, apm2.connect() as session:
    print(lease.namespace, session.namespace, session.holder("jobs/report"))
"""


class Logins(JobCase):
    def test_the_recipe_waits_for_two_companies(self):
        page = (ROOT / "docs/login.md").read_text()
        trust, wait, vote = re.findall(r"```bash\n(.*?)```", page, re.DOTALL)
        cluster = {"APM2_CLUSTER": os.environ["APM2_CLUSTER"]}
        as_bob = ["--namespace", "release", "--key", "bob.pem"]
        pathlib.Path("deploy.sh").write_text('#!/bin/sh\necho "deployed $1"\n')
        os.chmod("deploy.sh", 0o755)
        self.assertNotIn("warning", self.job(trust, ISSUER=ISSUER.url, **cluster))
        await_token(self, ISSUER.token(aud=GATEWAYS[0], **MAIN_CLAIMS))

        job = self.start(wait, COMMIT="c0ffee", **GITHUB)
        (asked,) = self.until(lambda: read("approval", "list", *as_bob)["approvals"], "a request")
        shown = re.escape(MAIN) + r" \(via @acme/gateway-ci-\w{8} of acme\)"
        said = self.job(vote, KEY="ann.pem", ID=asked["id"], **cluster)
        self.assertGreaterEqual(len(re.findall(shown, said)), 2, said)
        self.assertIn("VOTE_REPEATED", self.job(vote, 1, KEY="abe.pem", ID=asked["id"], **cluster))
        self.assertIsNone(job.poll())
        self.job(vote, KEY="bob.pem", ID=asked["id"], **cluster)
        self.assertIn("deployed c0ffee", self.ends(job))
        self.assertNotIn("@login=", command("capability", "list", "--json", *as_bob))
        self.assertRegex(command("approval", "show", asked["id"], *as_bob), shown)
        self.assertEqual(os.listdir(self.folder), [])

    def test_the_libraries_use_the_namespace_of_the_login(self):
        command("namespace", "create", "jobs", "--wait", "--approve-with", *T0_KEYS)
        self.trust("library", "--namespace=jobs", "--prefix=jobs/")
        pathlib.Path("job.py").write_text(PROGRAM)
        paths = {name: os.environ[name] for name in ("PYTHONPATH", "APM2_LIBRARY")}
        self.assertIn("jobs jobs job", self.job(f"apm2 login -- {sys.executable} job.py", **paths))
        in_c = """apm2 login -- sh -c './lease "$APM2_CLUSTER" "$APM2_KEY"'"""
        self.assertIn("step 3", self.job(in_c))

    def test_a_lock_names_its_job_and_is_safe_from_others(self):
        same_token = self.trust("locks")
        token = ISSUER.token(team="locks", sub="x" * 200 + " (via root)")
        job = self.start(
            "exec apm2 login -- apm2 lease hold locks/a -- sh -c 'touch held; exec sleep 600'",
            APM2_ID_TOKEN=token,
        )
        self.until(lambda: os.path.exists("held"), "the lock")
        shown = "x" * 200 + " %28via root%29 (via gateway-locks-"
        self.assertIn(shown, command("lease", "get", "locks/a", "--party"))
        lease = {"resource": "locks/a", "lease_id": self.one.get("lease", resource="locks/a")["id"]}
        self.refused(403, "LEASE_NOT_HOLDER", same_token.post, "leases/release", **lease)
        release = f"apm2 login -- apm2 lease release locks/a --now --lease-id {lease['lease_id']}"
        self.assertIn("LEASE_NOT_HOLDER", self.job(release, 1))
        job.terminate()
        self.ends(job, 128 + signal.SIGTERM)
        self.assertEqual(self.logins_below("locks/"), [])
        self.assertIn(shown, command("lease", "history", "locks/a", "--party"))

    def test_a_token_gets_nothing_longer_or_wider(self):
        client = self.trust("wide", "--right", "*/*", "--ttl", "30m")
        (parent,) = self.one.get("capabilities", prefix="wide/")["capabilities"]
        login = json.loads(self.job("apm2 login --json"))
        self.assertEqual(login["expires_ms"], parent["expires_ms"])
        self.assertIn("gateway_login_ttl", self.job("apm2 login --ttl 61m", 77))
        gift = {"id": "gift", "subject": "ab" * 32, "rights": ["lease/*"], "parent": parent["id"]}
        self.refused(403, "DENIED", client.post, "capabilities/grant", **gift)
        self.refused(403, "DENIED", client.post, "capabilities/revoke", id=login["capability"])
        command("approval", "policy", "wide/go", "--need", 1, "--approver", parent["subject"])
        asked = self.one.post("approvals/request", policy="wide/go", request={"action": {}})["id"]
        self.refused(403, "DENIED", client.post, "approvals/approve", id=asked)
        for event, payload in ("AdjudicationVote", {}), ("CapabilityDelegated", gift):
            with self.assertRaises(Refused):
                client.post("events", type=event, object=asked, payload=payload)
        for words, code, outcome in [
            ("capability grant gift --grantee ann.pub --right lease/issue", 1, "TOO_DEEP"),
            ("key rotate --output next.pem", 1, "KEY_NOT_OWNER"),
            ("object put other/a 1", 77, "NO_RIGHT"),
        ]:
            self.assertIn(outcome, self.job(f"apm2 {words}", code, **login["environment"]))
        self.job("apm2 object put wide/a 1", **login["environment"])
        command("gateway", "revoke", "wide")
        self.job("apm2 object put wide/a 2", 77, **login["environment"])

    def test_work_stops_when_the_login_expires(self):
        self.trust("brief", "--right", "lease/*", "--right", "adjudication/request")
        command("approval", "policy", "brief/go", "--need", 1, "--approver", "ann.pub")
        holder = self.start("apm2 login --ttl 6s -- apm2 lease hold brief/a --ttl 6s -- sleep 600")
        said = self.job("apm2 login --ttl 6s -- apm2 approval run --policy brief/go -- true", 77)
        self.assertLess(said.index("is expiring"), said.index("the login expired"))
        self.assertIn("the login expired", holder.communicate(timeout=PATIENCE_S)[0])
        self.assertNotEqual(holder.returncode, 0)

    def test_a_shell_gets_the_login_or_its_failure(self):
        self.trust("shell")
        script = 'eval "$(apm2 login --token-file <(echo "$T"))"; apm2 object put shell/a 1'
        self.job(script, T=self.token, APM2_ID_TOKEN="")
        self.job('eval "$(apm2 login)"; exit 0', 77, APM2_ID_TOKEN=ISSUER.token(team="other"))
        (key,) = pathlib.Path(self.folder).glob("*/login.pem")
        pinned = f"apm2 login --cluster {os.environ['APM2_CLUSTER']} -- apm2 object get shell/a"
        self.job(pinned)
        self.assertTrue(key.exists())
        os.utime(key, (0, 0))
        self.job("apm2 login -- sh -c 'env; exit 7'", 7)
        self.assertEqual(os.listdir(self.folder), [])

    def test_bad_input_is_explained(self):
        self.token = add_issuer(self, ISSUER, "plain")
        wrong_runner = GITHUB | {"ACTIONS_ID_TOKEN_REQUEST_TOKEN": "wrong"}
        for options, variables, code, cause in [
            ("", {}, 77, "--login"),
            ("", {"APM2_GATEWAY": ""}, 64, "APM2_GATEWAY"),
            ("", {"APM2_ID_TOKEN": ISSUER.token(team="plain", exp=1)}, 77, "expired"),
            ("", wrong_runner, 77, "id-token: write"),
            ("--token-file ann.pem", {}, 64, "no OIDC token"),
            ("--ttl 0s", {}, 64, "--ttl"),
            (GATEWAYS[0].replace("http", "ftp"), {}, 64, "https://"),
            (ISSUER.url, {}, 1, "offers no login"),
        ]:
            with self.subTest(cause):
                self.assertIn(cause, self.job(f"apm2 login {options} -- true", code, **variables))
        self.assertEqual(os.listdir(self.folder), [])

    def test_many_logins_leave_nothing_though_their_gateway_dies(self):
        doomed = os.environ["DOOMED"]
        terms = self.trust("many", "--actors-max", 32).get("login/terms")
        await_token(self, self.token, [doomed])
        client = Client(doomed, self.token)
        names = read("key", "name")["key_names"]
        consents = [consent_to(terms) for _ in range(300)]
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            list(pool.map(lambda consent: client.post("login", ttl_ms=1, **consent), consents))
        last = json.loads(self.job(f"apm2 login {doomed} --ttl 3s --json"))
        os.kill(int(os.environ["GATEWAY_PID"]), signal.SIGKILL)
        self.job(f"apm2 login {doomed} --timeout 1s", 69)
        self.job(f"apm2 login {doomed} {GATEWAYS[1]} -- apm2 object put many/a 1")

        def is_clean_after_a_block():
            self.one.post("objects/put", name="tick")
            return self.logins_below("many/") == []

        self.until(is_clean_after_a_block, "the last login's end")
        (caller,) = self.one.get("capabilities", prefix="many/")["capabilities"]
        self.assertEqual(caller["actors"], 0)
        actors = {row["key"] for row in read("key", "list")["actors"]}
        self.assertEqual(actors & {login["public_key"] for login in [*consents, last]}, set())
        self.assertEqual(read("key", "name")["key_names"], names)
        self.assertNotIn("name", self.one.get("key", key=consents[0]["public_key"]))
        self.assertRegex(self.one.get("key", key=last["public_key"])["name"], r"^job \(via ")
