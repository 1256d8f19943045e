"""Callers that show OIDC tokens, as docs/identities.md describes them."""

import concurrent.futures
import contextlib
import hmac
import json
import os
import pathlib
import ssl
import subprocess
import time
import unittest

from client import Client, b64
from grpc_client import GrpcClient
from issuer import ALGORITHMS, Issuer, Key, b64url
from mirrors import CLUSTER, WORK, apm2, wait_for

URL = os.environ["GATEWAY_URL"]
HOST = os.environ["E2E_NET"] + ".50"
LOG = CLUSTER / "n1/log/gateway.log"


def ask(token, scheme="Bearer "):
    with contextlib.closing(Client(URL, headers={"Authorization": scheme + token})) as client:
        status, text = client.text("GET", "/v1/caller")
    answer = json.loads(text)
    return status, answer.get("name") or answer["message"]


class Tokens(unittest.TestCase):
    def setUp(self):
        self.issuer, self.name = Issuer(HOST), self._testMethodName[5:30]

    def words(self, *more, verb="add", name=None):
        trust = ["--issuer", self.issuer.url, "--audience", "apm2"]
        return ["gateway", verb, name or self.name, *trust, *more]

    def add(self, *more, **how):
        apm2(*self.words(*(more or ["--claim", "sub=job"]), **how))

    def cannot_add(self, cause, *more):
        words = [os.environ["APM2_BIN"], *self.words(*more, name="never")]
        result = subprocess.run(words, capture_output=True, text=True, check=False)
        self.assertNotEqual(result.returncode, 0)
        self.assertIn(cause, result.stderr)

    def accepts(self, token):
        self.assertEqual(ask(token), (200, self.name))

    def refuses(self, cause, token):
        status, message = ask(token)
        self.assertEqual(status, 401, cause)
        self.assertIn(cause, message)
        return message

    def test_bad_tokens(self):
        issuer, key, weak = self.issuer, Key("RS256"), Key("RS256", 1024)
        issuer.keys += [weak, key]
        self.add()
        self.add("--claim", "team=both", name="second")
        claims, good = issuer.claims(), issuer.token()
        self.accepts(good)
        self.accepts(issuer.token(team="both"))
        self.assertEqual(ask(b64("any:" + good), "Basic "), (200, self.name))
        for name, status in (self.name, 200), ("mistyped", 400):
            answer = Client(URL).send("auth/authenticate", {"name": name, "password": good})
            self.assertEqual(answer[0], status)
        head, _, signature = good.split(".")
        text = b64url({"alg": "HS256", "kid": key.id}) + "." + b64url(claims)
        keyed = hmac.digest(json.dumps(key.public).encode(), text.encode(), "sha256")
        stranger = Key("RS256")
        for cause, token in [
            ("expired", issuer.token(exp=time.time() - 1)),
            ("not valid yet", issuer.token(nbf=time.time() + 300)),
            ("in seconds", issuer.token(exp=time.time() * 1000)),
            ("needs the claims", issuer.token(exp=None)),
            ("not signed", f"{b64url({'alg': 'none'})}.{b64url(claims)}."),
            ("algorithm", text + "." + b64url(keyed)),
            ("extension", key.sign(claims, crit=["b64"])),
            ("signature is wrong", f"{head}.{b64url(claims | {'x': 1})}.{signature}"),
            ("signature is wrong", stranger.sign(claims, kid=key.id, jwk=stranger.public)),
            ("not among", stranger.sign(claims, jku=issuer.url + "/elsewhere")),
            ("not among", weak.sign(claims)),
            ("issuer", issuer.token(iss=issuer.url + "/")),
            ("another audience", issuer.token(aud=["apm", "apm22"])),
            ("match no caller", issuer.token(sub="job2")),
            ("12 KiB", issuer.token(padding="x" * 10000)),
            ("no credential", key.sign(claims, typ="logout+jwt")),
            ("an event", issuer.token(events={"http://schemas.openid.net/event/x": {}})),
            ("well-formed", good[: good.rindex(".")]),
        ]:
            before = len(LOG.read_text())
            message = self.refuses(cause, token)
            wait_for(lambda message=message, before=before: message in LOG.read_text()[before:])
            self.assertNotIn(token[-30:], LOG.read_text())
        self.assertNotIn("/elsewhere", issuer.requests)

    def doors(self, token):
        """What each way to show a token answers. An empty text means that it is accepted."""
        credentials, basic = {"name": self.name, "password": token}, b64("any:" + token)
        key = {"key": b64("k")}
        for kind in Client, GrpcClient:
            for path, body, headers in [
                ("auth/authenticate", credentials, {}),
                ("kv/range", key, {"Authorization": "Bearer " + token}),
                ("kv/range", key, {"Authorization": "Basic " + basic}),
                ("kv/range", key, {"token" if kind is GrpcClient else "Authorization": token}),
            ]:
                with contextlib.closing(kind(URL, headers=headers)) as client:
                    status, answer = client.send(path, body)
                self.assertEqual(answer.get("token", token), token)
                yield "" if status == 200 else json.dumps(answer)

    def token_of_size(self, size):
        """With roles in many applications, as Keycloak lists them."""
        roles = {f"app-{i}": {"roles": ["user"]} for i in range(250)}
        missing = size - len(self.issuer.token(resource_access=roles, padding=""))
        return self.issuer.token(resource_access=roles, padding="x" * (missing * 3 // 4))

    def test_every_door(self):
        self.issuer.keys = [Key(algorithm) for algorithm in reversed(ALGORITHMS)]
        self.add()
        odd = self.issuer.claims(n=2**70, nul="\0", half="\ud83d")
        for token in [key.sign(odd) for key in self.issuer.keys] + [self.token_of_size(12287)]:
            self.assertEqual(set(self.doors(token)), {""})
        for size in 12292, 17000:
            for answer in self.doors(self.token_of_size(size)):
                self.assertIn("more than 12 KiB", answer)
        for kind in Client, GrpcClient:  # the first use of a new key is a sign-in
            self.issuer.keys.append(Key())
            kind(URL).call("auth/authenticate", name=self.name, password=self.issuer.token())

    def test_rules_and_tokens_of_strangers(self):
        def said(*words):
            words = [os.environ["APM2_BIN"], *words]
            return subprocess.run(words, capture_output=True, text=True, check=False)

        self.add("--claim", "email=bob@x", "--voter", WORK / "bob.pub")
        found = said("doctor").stdout
        for implied in "refuses people's tokens", "refuses tokens that do not mark":
            self.assertIn(f"the caller {self.name} {implied}", found)
        bob = {"sub": "bob", "email": "Bob@x", "email_verified": True}
        self.accepts(self.issuer.token(**bob, azp="apm2"))
        self.refuses("match no caller", self.issuer.token(**bob, azp="wiki"))
        self.refuses("match no caller", self.issuer.token(sub="eve", email="bob@x"))
        self.refuses("match no caller", self.issuer.token(**bob, xms_edov=False))
        safe = self.words("--claim", "sub=bob", "--claim", "azp=wiki", verb="rotate")
        self.assertEqual(said(*safe).stderr, "")
        self.assertNotIn(f"the caller {self.name}", said("doctor").stdout)
        self.accepts(self.issuer.token(**bob, azp="wiki"))
        crowd = said(*self.words("--claim", "azp=apm2", verb="rotate"))
        self.assertEqual(crowd.returncode, 64)
        self.assertIn("admits every account", crowd.stderr)
        self.cannot_add("admits every account", "--claim", "ref=refs/heads/main")
        self.cannot_add("another account", "--claim", "preferred_username=bob")
        deploys = ["--claim", "project_id=77", "--claim", "environment=live"]
        self.cannot_add("any branch", *deploys)
        self.add(*deploys, "--claim", "ref=*", name="deploys")
        for slip in "project_id = 4", "ref!=main", "project_id=5,ref=main", 'project_id="6"':
            self.cannot_add(f"requires `{slip}` literally", "--claim", slip)

        stored = CLUSTER / f"callers/{self.name}.json"
        stored.write_text(stored.read_text().replace("sub=bob", "ref=main"))
        wait_for(lambda: "admits every account" in LOG.read_text())
        self.assertEqual(ask(self.issuer.token(azp="wiki", ref="main"))[0], 401)
        self.assertIn(f"the caller {self.name} admits every account", said("doctor").stdout)
        self.assertIn("leave out --overlap", said(*safe, "--overlap=1h").stderr)

        said(*safe, "--subject-claim", "email")
        self.assertRegex(said(*safe).stdout, "named by +email")
        self.issuer = Issuer(HOST)
        moved = said(*self.words("--claim", "sub=bob", verb="rotate"))
        self.assertNotIn("named by", moved.stdout)
        self.assertIn("--subject-claim email", moved.stderr)

    def test_cookies(self):
        """The sizes are those of oauth2-proxy for a token at the limit."""
        self.add()
        cookies = "; ".join(f"_oauth2_proxy_{i}={'c' * 3900}" for i in range(12))
        headers = {"Cookie": cookies, "X-Forwarded-Groups": "g" * 8000}
        headers["Authorization"] = "Bearer " + self.token_of_size(12287)
        self.accepts(self.issuer.token())
        self.assertEqual(Client(URL, headers=headers).text("GET", "/v1/caller")[0], 200)

    def test_change_of_keys(self):
        self.add()
        old = self.issuer.token()
        self.accepts(old)
        self.issuer.delay_s = 0.3
        self.issuer.keys.append(Key("RS256"))
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(self.accepts, [self.issuer.token(n=n) for n in range(8)]))
        self.accepts(old)
        self.issuer.keys = [Key()]
        client = GrpcClient(URL, headers={"token": self.issuer.token()})
        client.call("kv/put", key=b64("k"), value=b64("x" * 100000))
        self.refuses("not among", old)

    def test_unknown_keys_cause_few_fetches(self):
        self.add()
        self.accepts(self.issuer.token())
        wait_for(lambda: self.issuer.requests.count("/keys") >= 5)  # the command and four gateways
        before, began, key = len(self.issuer.requests), time.monotonic(), Key()
        for i in range(300):
            self.refuses("not among", key.sign(self.issuer.claims(), kid=str(i)))
        allowed = 4 + (time.monotonic() - began) / 10
        self.assertLessEqual(len(self.issuer.requests) - before, allowed)
        self.accepts(self.issuer.token(n=1))

    def test_outage_and_restart(self):
        self.add()
        self.accepts(self.issuer.token())
        self.issuer.status = 302
        status, message = ask(Key().sign(self.issuer.claims()))
        self.assertEqual(status, 503)
        self.assertIn("cannot fetch", message)
        self.accepts(self.issuer.token(n=1))
        self.assertNotIn("/elsewhere", self.issuer.requests)
        starts = LOG.read_text().count("event=started")
        os.kill(int((CLUSTER / "n1/run/apm2-gateway.lock").read_text().split()[0]), 9)
        wait_for(lambda: LOG.read_text().count("event=started") > starts)
        self.accepts(self.issuer.token(n=2))

    def test_end_of_a_token(self):
        self.add()

        def watch(token):
            return GrpcClient(URL, headers={"token": token}).watch(key=b64("k"))

        brief, lasting = self.issuer.token(exp=time.time() + 6), self.issuer.token()
        first, second = watch(brief), watch(lasting)
        self.assertEqual(first.next()["code"], 14)
        self.refuses("expired", brief)
        self.add("--claim", "sub=other", verb="rotate")
        self.assertEqual(second.next()["code"], 14)
        self.refuses("match no caller", lasting)
        other = self.issuer.token(sub="other")
        self.accepts(other)
        apm2("gateway", "revoke", self.name, "--yes")
        self.refuses("no caller trusts", other)

    def test_file_of_keys(self):
        def publish():
            self.issuer.keys = [Key()]
            (WORK / "keys.json").write_text(json.dumps({"keys": [self.issuer.keys[0].public]}))

        publish()
        self.add("--claim", "sub=job", "--jwks", os.path.relpath(WORK / "keys.json"))
        self.accepts(self.issuer.token())
        publish()
        self.accepts(self.issuer.token())
        self.assertEqual(self.issuer.requests, [])
        self.issuer.keys = [Key("RS256")]  # only a second caller's source has it
        self.add("--claim", "sub=other", name="sibling")
        self.assertEqual(ask(self.issuer.token(sub="other")), (200, "sibling"))
        self.refuses("not among", self.issuer.token())
        (WORK / "bad.json").write_text(json.dumps({"keys": [Key("RS256").public | {"e": ""}]}))
        self.cannot_add("well-formed", "--claim", "sub=x", "--jwks", WORK / "bad.json")

    def test_private_authority(self):
        pem = str(WORK / "issuer.pem")
        words = f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=i
            -addext subjectAltName=IP:{HOST} -keyout /dev/stdout""".split()
        pathlib.Path(pem).write_bytes(subprocess.check_output(words, stderr=subprocess.DEVNULL))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem)
        plain, self.issuer = self.issuer, Issuer(HOST, tls=tls)
        trusting = ["--claim", "sub=job", "--issuer-ca", pem]
        self.cannot_add("certificate", "--claim", "sub=job")
        self.add(*trusting)
        self.accepts(self.issuer.token())
        self.assertNotIn("PRIVATE", (CLUSTER / f"callers/{self.name}.json").read_text())
        self.cannot_add("without a star", "--claim", "sub=*")
        self.issuer.discovery = {"jwks_uri": plain.url + "/keys"}
        self.cannot_add("no https", *trusting)
        self.issuer.discovery = {"issuer": "other"}
        self.cannot_add("calls itself", *trusting)


if __name__ == "__main__":
    unittest.main()
