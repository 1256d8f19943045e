"""Callers with several prefixes, and tokens that match several callers or none."""

import json
import os
import pathlib

import issuer
from gateway_client import GATEWAYS, Client, Refused, command
from job_case import ISSUER, JobCase, read
from login_client import add_issuer, await_token, is_known

AS_ACME = "--namespace release --key acme.pem"
TRUST = f"--issuer {ISSUER.url} --audience apm2"


class Operator(JobCase):
    def operate(self, line, code=0, **variables):
        return self.job(f"apm2 {line}", code, APM2_CLUSTER=os.environ["APM2_CLUSTER"], **variables)

    def live(self, name, *where):
        rows = read("capability", "list", *where)["capabilities"]
        return [row for row in rows if name in row["id"] and row["state"] == "live"]


class Prefixes(Operator):
    def test_each_prefix_has_its_own_rights(self):
        rights = "--prefix p/obj/ --right 'object/*' --ttl 1h"
        rights += " --and-prefix p/lock/ --right 'lease/*'"
        said = self.operate(f"gateway add two {rights} --json")
        self.assertNotIn("more than once", said)
        client = Client(GATEWAYS[0], json.loads(said)["token"])
        await_token(self, client.token)
        self.assertEqual(client.get("caller")["prefixes"], ["p/obj/", "p/lock/"])
        session = client.post("sessions/open", ttl_ms=600000)["session"]
        client.post("leases/acquire", resource="p/lock/a", session=session)
        client.post("objects/put", name="p/obj/a")
        self.one.post("objects/put", name="p/secret")
        self.refused(403, "NO_RIGHT", client.post, "objects/put", name="p/lock/a")
        self.refused(403, "NO_RIGHT", client.post, "leases/acquire", resource="p/obj/a")
        self.refused(403, "DENIED", client.get, "object", name="p/secret")
        self.refused(403, "DENIED", client.get, "objects", prefix="p/s")
        self.assertIn("p/lock/", self.refused(400, "BAD_INPUT", client.get, "objects")["message"])
        self.assertEqual(client.get("objects", prefix="p/o")["count"], 1)
        self.assertEqual(client.get("leases", prefix="p/lock/a")["count"], 1)
        self.assertRegex(command("gateway", "list"), r"two .* p/obj/ +object/.*\ntwo .* p/lock/")

        before = self.live("gateway-two-")
        command("gateway", "renew", "two", "--ttl", "2h")
        after = self.live("gateway-two-")
        self.assertEqual(len(after), 2)
        old_end_ms = max(row["expires_ms"] for row in before)
        self.assertGreater(min(row["expires_ms"] for row in after), old_end_ms)
        command("gateway", "revoke", "two")
        self.assertEqual(self.live("gateway-two-"), [])

    def test_an_expired_caller_gets_all_prefixes_back(self):
        line = "gateway add late --prefix q/a/ --and-prefix q/b/ --ttl 4s --json"
        client = Client(GATEWAYS[0], json.loads(self.operate(line))["token"])
        self.until(lambda: self.one.post("objects/put", name="t") and not self.live("late-"), "end")
        reason = self.refused(403, "DENIED", client.get, "object", name="q/a/1")["message"]
        self.assertRegex(reason, "caller late has ended.*gateway renew late")
        with self.assertRaisesRegex(Refused, "gateway renew"):
            client.post("objects/put", name="q/a/1")
        command("gateway", "renew", "late", "--ttl", "1h")
        for name in "q/a/1", "q/b/1":
            client.post("objects/put", name=name)

    def test_a_login_asks_for_an_approval_and_takes_a_lock(self):
        wish = "--prefix locks/ --and-prefix deploy/ --right 'lease/*'"
        wish += " --right adjudication/request"
        trust = f"{TRUST} --claim team=both --login-max 1h"
        said = self.operate(f"gateway add both --login {wish} {AS_ACME} {trust}")
        self.assertRegex(said, r"locks/\nrights +lease/\*\n(.*\n)+.*deploy/\nrights +adj\S+\n")
        self.assertIn('"locks/" does not get adjudication/request', said)
        self.token = ISSUER.token(team="both")
        await_token(self, self.token)
        job = self.start(
            "apm2 login -- apm2 approval run --policy deploy -- apm2 lease hold locks/a -- echo ran"
        )
        as_bob = ["--namespace", "release", "--key", "bob.pem"]
        (asked,) = self.until(lambda: read("approval", "list", *as_bob)["approvals"], "a request")
        shown = command("approval", "show", asked["id"], *as_bob)
        self.assertIn("job (via @acme/gateway-both", shown)
        self.assertEqual(len(self.live("@login=", *AS_ACME.split())), 2)
        command("approval", "approve", asked["id"], *as_bob)
        self.assertIn("ran\n", self.ends(job))
        self.assertIn("job (via", command("approval", "show", asked["id"], *as_bob))
        self.job("apm2 login -- apm2 object get bolt/secret", 77)
        self.job("! apm2 login -- apm2 lease issue locks/b --holder job --ttl 2m")
        self.job(f"apm2 login {GATEWAYS[1]} -- apm2 lease hold locks/c -- sleep 8")
        self.assertEqual(self.live("@login=", *AS_ACME.split()), [])

    def test_a_login_that_is_refused_halfway_leaves_nothing(self):
        self.trust("half", "--prefix", "half/a/", "--and-prefix", "half/b/")
        second = [row for row in self.live("-half-") if row["resource_prefix"] == "half/b/"]
        command("capability", "revoke", second[0]["id"])
        self.job("apm2 login -- true", 1)
        self.assertEqual(self.logins_below("half/"), [])

    def test_the_report_has_what_was_granted(self):
        said = self.operate(f"gateway add all --all --right 'object/*' {AS_ACME}")
        self.assertRegex(said, r"prefix +acme/\n")
        self.assertNotIn("all names", said)
        self.assertRegex(command("gateway", "list"), r"all .* acme/ +object/")
        said = self.operate(f"gateway add part --prefix acme/ --and-prefix bolt/ {AS_ACME}", 1)
        self.assertIn('the prefix "bolt/"', said)
        self.assertEqual(self.live("gateway-part-", *AS_ACME.split()), [])
        self.assertNotIn("part", [row["name"] for row in read("gateway", "list")["callers"]])


class Choice(Operator):
    def trust(self, name, *claims):
        return self.operate(f"gateway add {name} --login {TRUST} {' '.join(claims)}")

    def acts_as(self, token):
        return (is_known(GATEWAYS[0], token) or {}).get("name")

    def test_the_older_caller_keeps_a_token_unless_the_job_names_another(self):
        self.trust("main", "--claim repo=7 --claim ref=main")
        self.assertIn("acts as main", self.trust("any", "--claim repo=7"))
        self.token = ISSUER.token(repo=7, ref="main")
        await_token(self, f"any:{self.token}")
        names = [self.acts_as(each + self.token) for each in ("", "any:", "main:", "", "x:")]
        self.assertEqual(names, ["main", "any", "main", "main", None])
        self.job("apm2 login --caller any -- apm2 object put any/a 1")
        self.job("apm2 login -- apm2 object put any/a 2", APM2_CALLER="any")
        said = self.job("apm2 login -- apm2 object put any/a 3", 77)
        self.assertIn('through the caller main, with the prefix "main/"', said)
        self.job("apm2 login --caller 'a b' -- true", 64)
        curl = f"curl -s --noproxy '*' {GATEWAYS[0]}"
        for user, name in ("any", "any"), ("whoever", "main"):
            said = self.job(f'{curl}/v1/caller -u "{user}:$APM2_ID_TOKEN"')
            self.assertEqual(json.loads(said)["name"], name)
        body = json.dumps({"name": "any", "password": self.token})
        pathlib.Path("sign-in").write_text(body)
        self.job(f"{curl}/v3/auth/authenticate -d @sign-in -o signed-in")
        signed_in = json.loads(pathlib.Path("signed-in").read_text())
        self.assertEqual(self.acts_as(signed_in["token"]), "any")
        said = self.operate("gateway match")
        self.assertRegex(said, r"acts as +main\nmain matches\nany matches\n")

    def test_the_command_and_the_log_name_the_claim_that_differs(self):
        for n in range(10):
            self.trust(f"s{n}", f"--claim project=10{n} --claim ref=main")
        await_token(self, ISSUER.token(project=109, ref="main"))
        for claims, cause in [
            ({"ref": "fix"}, 's9 refuses the claim ref: it wants "main", and the token has "fix"'),
            ({"aud": "x"}, 's9 refuses the claim aud: it wants "apm2", and the token has "x"'),
        ]:
            self.token = ISSUER.token(**{"project": 109, "ref": "main"} | claims)
            said = self.operate("gateway match", 77)
            self.assertIn(cause, said)
            self.assertNotRegex(said, "as root|gateway's log")
            self.refused(401, "DENIED", Client(GATEWAYS[1], self.token).get, "caller")
            log = pathlib.Path("brief.log")
            self.until(lambda c=cause, log=log: json.dumps(c)[1:-1] in log.read_text(), cause)
            self.assertNotIn(self.token[-30:], log.read_text())
        self.assertIn('for the audience "x"', self.job("apm2 login -- true", 77))
        for line in 'gateway match "$T"', 'gateway list "$T"', 'gateway match --token-file "$T"':
            said = self.job(f"! apm2 {line}", T=self.token)
            self.assertNotIn(self.token[:20], said)
        head, body, _ = ISSUER.token(project=109, ref="main").split(".")
        self.token = f"{head}.{body}.{self.token.split('.')[2]}"
        self.assertIn("signature is wrong", self.operate("gateway match", 77))
        self.token = ISSUER.token(project=109, ref="main", exp=1)
        self.assertRegex(self.operate("gateway match", 77), r"s9 matches(.*\n)+.*expired")

    def test_the_hints_lead_to_a_caller_with_logins(self):
        self.token = add_issuer(self, ISSUER, "later")
        self.assertIn("revoked and added again with --login", self.job("apm2 login -- true", 77))
        again = f"gateway add later --login {TRUST} --claim team=later"
        self.assertIn("gateway revoke later", self.operate(again, 1))
        command("gateway", "revoke", "later")
        self.operate(again)
        self.until(lambda: self.start("apm2 login -- true").wait() == 0, "a login")

    def test_a_bad_token_file_is_named(self):
        pathlib.Path("empty").write_text("\n")
        pathlib.Path("header").write_text(f"Bearer {ISSUER.token()}")
        for name, cause in ("nofile", "cannot open"), ("empty", "is empty"), ("header", "Bearer"):
            said = self.job(f"! apm2 login --token-file {name} -- true")
            self.assertRegex(said, f"--token-file {name}.*{cause}")

    def test_a_caller_moves_to_another_issuer(self):
        former, later = issuer.Issuer(), issuer.Issuer()
        old, new = add_issuer(self, former, "moves"), later.token(team="moves")
        trust = ["--issuer", later.url, "--audience", "apm2", "--claim", "team=moves"]
        watch = Client(GATEWAYS[0], old).watch("watch/objects")
        watch.line()
        command("gateway", "rotate", "moves", *trust, "--overlap", "8s")
        await_token(self, new)
        Client(GATEWAYS[0], old).post("objects/put", name="moves/a")
        with watch:
            self.until(lambda: "moves/a" in json.dumps(watch.item()), "the write")
        self.until(lambda: self.acts_as(old) is None, "the end of the overlap")
        self.assertEqual(self.acts_as(new), "moves")
