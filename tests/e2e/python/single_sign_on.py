"""Keycloak at KEYCLOAK_HOST, and oauth2-proxy at PROXY, in front of one gateway that listens at
GUARDED and at SECURE. Their settings and the callers come from the manual's text."""

import base64
import json
import os
import pathlib
import subprocess
import time
import urllib.parse
import uuid
from typing import Any

import oauth2_proxy as proxy
from console_case import ConsoleCase
from gateway_client import PATIENCE_S, Client, command
from keycloak import Keycloak
from login_client import await_token

APM2, GUARDED, SECURE, PROXY = (os.environ[n] for n in ("APM2_BIN", "GUARDED", "SECURE", "PROXY"))
BOB_ID = str(uuid.uuid4())
PASSWORD = "correct horse"
# Random names, which the proxy cannot compress in its cookies.
GROUPS = ["deployers", *(f"engineering-{uuid.uuid4().hex[:16]}" for _ in range(149))]


def person(name: str, **more: Any) -> dict[str, Any]:
    return {
        "username": name,
        "firstName": name,
        "lastName": "Roy",
        "enabled": True,
        "email": f"{name}@example.net",
        "emailVerified": True,
        "credentials": [{"type": "password", "value": PASSWORD}],
    } | more


def mapper(kind: str, config: dict[str, str]) -> dict[str, Any]:
    config = config | {"access.token.claim": "true"}
    return {"name": kind, "protocol": "openid-connect", "protocolMapper": kind, "config": config}


def realm() -> dict[str, Any]:
    console = json.loads(proxy.manual_block("console.md", "json", "clientId", {proxy.PROXY: PROXY}))
    secret = {"secret": proxy.CLIENT_SECRET}
    other = secret | {"directAccessGrantsEnabled": True}
    mappers = [
        mapper("oidc-audience-mapper", {"included.custom.audience": SECURE}),
        mapper("oidc-group-membership-mapper", {"claim.name": "groups", "full.path": "false"}),
    ]
    tool = {"clientId": "deploy-tool", "serviceAccountsEnabled": True, "protocolMappers": mappers}
    service = {"serviceAccountClientId": "deploy-tool", "enabled": True, "groups": ["deployers"]}
    return {
        "realm": "acme",
        "enabled": True,
        "duplicateEmailsAllowed": True,
        "loginWithEmailAllowed": False,
        "groups": [{"name": name} for name in [*GROUPS, "viewers"]],
        "clients": [console | secret, tool | other, {"clientId": "wiki"} | other],
        "roles": {"client": {"apm2-console": [{"name": "user"}]}},
        "users": [
            person("bob", id=BOB_ID, groups=GROUPS, clientRoles={"apm2-console": ["user"]}),
            person("vera", groups=[*GROUPS[1:], "viewers"]),
            person("mallory", email="bob@example.net"),
            {"username": "service-account-deploy-tool"} | service,
        ],
    }


def claims_of(token: str) -> dict[str, Any]:
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def logged(event: str, *words: str) -> bool:
    lines = pathlib.Path("guarded.log").read_text().splitlines()
    return any({f"event={event}", *words} <= set(line.split()) for line in lines)


class SingleSignOn(ConsoleCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.keycloak = Keycloak(os.environ["KEYCLOAK_HOST"], realm())
        cls.addClassCleanup(cls.keycloak.stop)
        cls.keycloak.await_start()
        super().setUpClass()
        cls.browser.call("Security.setIgnoreCertificateErrors", ignore=True)
        cls.browser.will_answer(None)

        issuer = {proxy.ISSUER: f"{cls.keycloak.issuer} --issuer-ca ca.pem"}
        audience = {"https://gw1.example.net": SECURE}
        recipes = proxy.manual_block("console.md", "bash", "--voter", issuer)
        recipes += proxy.manual_block("identities.md", "bash", "deploy-tool", issuer | audience)
        path = f"{os.path.dirname(APM2)}:{os.environ['PATH']}"
        done = subprocess.run(
            ["bash", "-euc", recipes],
            env=os.environ | {"PATH": path, "BOB_ID": BOB_ID},
            capture_output=True,
            text=True,
        )
        warnings = [line for line in done.stderr.splitlines() if "warning" in line]
        assert done.returncode == 0 and not warnings, done.stderr
        command("approval", "policy", "deploy/prod", "--need=1", "--approver=Bob Roy=bob.pub")

    def setUp(self) -> None:
        super().setUp()
        self.browser.open("about:blank")
        self.browser.call("Network.clearBrowserCookies")
        await_token(self, self.service_token(), [GUARDED])

    def tearDown(self) -> None:
        self.assertEqual(self.browser.n_prompts, 0, "the browser has asked for a password")
        super().tearDown()

    def token(self, client: str, **form: str) -> str:
        form = form or {"grant_type": "password", "username": "bob", "password": PASSWORD}
        tokens = self.keycloak.tokens(client_id=client, client_secret=proxy.CLIENT_SECRET, **form)
        return tokens["access_token"]

    def service_token(self) -> str:
        return self.token("deploy-tool", grant_type="client_credentials")

    def start_proxy(self, *options: str) -> None:
        proxy.start(self, PROXY, self.keycloak.issuer, GUARDED, *options)

    def press_proxy_button(self) -> None:
        self.contains("button", "Sign in with")
        self.until(lambda: self.browser.run("document.readyState") == "complete", "its script")
        self.browser.click("button")

    def enter_password(self, name: str) -> None:
        self.until(lambda: self.browser.texts("#kc-login"), "Keycloak's form")
        self.browser.type("#username", name)
        self.browser.type("#password", PASSWORD)
        self.browser.click("#kc-login")

    def sign_in(self, name: str, address: str = "") -> None:
        self.browser.open(f"{PROXY}/{address}")
        self.press_proxy_button()
        self.enter_password(name)

    def ask(self) -> str:
        request = {"action": {"refund": self.name}}
        return self.one.post("approvals/request", policy="deploy/prod", request=request)["id"]

    def start_job(self, token: str) -> subprocess.Popen[str]:
        login = [APM2, "login", SECURE, "--cacert=ca.pem", "--"]
        run = [APM2, "approval", "run", "--policy=deploy/prod", "--reason=Release 1.4", "--"]
        own = {name: text for name, text in os.environ.items() if not name.startswith("APM2_")}
        job = subprocess.Popen(
            [*login, *run, "echo", "v1.4"],
            env=own | {"APM2_ID_TOKEN": token},
            stdout=subprocess.PIPE,
            text=True,
        )
        self.addCleanup(job.communicate)
        self.addCleanup(job.terminate)
        return job

    def request_of(self, subject: str) -> str:
        def find() -> list[str]:
            rows = self.one.get("approvals")["approvals"]
            return [r["id"] for r in rows if r.get("requester_name", "").startswith(f"{subject} (")]

        return self.until(find, f"a request of {subject}")[0]

    def test_1_bob_follows_a_link_signs_in_and_approves_a_job(self) -> None:
        self.start_proxy()
        job = self.start_job(self.service_token())
        name = self.request_of("service-account-deploy-tool")
        self.sign_in("bob", f"?{urllib.parse.urlencode({'approval': name})}")
        self.shows("h1", name)
        self.shows("#caller b", "bob")
        self.contains("[data-key=Requester]", "service-account-deploy-tool")
        self.look("sso-request")
        cookies = self.browser.call("Network.getCookies")["cookies"]
        print(f"note sso cookies of {sum(len(one['value']) for one in cookies)} bytes", flush=True)
        self.browser.press("button[data-key=approve]")
        self.browser.press("dialog .send")
        self.shows("dialog")
        self.assertEqual((job.communicate(timeout=PATIENCE_S)[0], job.returncode), ("v1.4\n", 0))
        vote = "subject=bob", "path=/v1/approvals/approve", f"name={name}"
        self.until(lambda: logged("token_write", *vote), "the vote in the log")

    def test_2_a_link_survives_a_proxy_without_its_own_page(self) -> None:
        self.start_proxy("--skip-provider-button")
        name = self.ask()
        self.open("approvals", prefix=name)
        link = self.browser.run("document.querySelector('td a').getAttribute('href')")
        self.browser.open(f"{PROXY}/{link}")
        self.enter_password("vera")
        self.shows("h1", name)
        self.contains("#caller", "viewers (vera)")
        self.shows("#live", "Live")
        self.shows("button.vote")

    def test_3_signing_out_ends_the_session_at_keycloak_too(self) -> None:
        self.start_proxy()
        self.sign_in("bob")
        self.shows("#live", "Live")
        self.browser.press("#sign-out")
        self.press_proxy_button()
        self.enter_password("vera")
        self.contains("#caller", "vera")
        self.browser.call("Network.clearBrowserCookies")
        self.browser.click("nav a")
        self.contains("#problem", "sign in again")

    def test_4_another_account_with_bobs_address_sees_why_it_is_refused(self) -> None:
        self.start_proxy()
        self.sign_in("mallory")
        self.contains("#cause", "claims")
        self.look("sso-refused")
        self.browser.press("a")
        self.press_proxy_button()
        self.enter_password("bob")
        self.shows("#caller b", "bob")

    def test_5_another_applications_token_cannot_vote(self) -> None:
        token, name = self.token("wiki"), self.ask()
        claims = claims_of(token)
        self.assertEqual((claims["sub"], claims["azp"]), (BOB_ID, "wiki"))
        self.assertIn("apm2-console", claims["aud"])
        self.refused(401, "DENIED", Client(GUARDED, token).post, "approvals/approve", id=name)
        self.assertEqual(self.one.get("approval", id=name)["yes"], 0)

    def test_6_a_token_with_150_groups_works_over_http(self) -> None:
        token = self.token("deploy-tool")
        self.assertEqual(len(claims_of(token)["groups"]), 150)
        print(f"note sso a token of {len(token)} bytes", flush=True)
        written = Client(GUARDED, token).post("objects/put", name="deploy/http", value="1")
        write = "subject=bob", "name=deploy/http", f"revision={written['revision']}"
        self.until(lambda: logged("token_write", *write), "the write in the log")

    def test_7_it_works_with_etcdctl(self) -> None:
        options = [f"--endpoints={SECURE}", "--cacert=ca.pem", "--command-timeout=60s"]
        options += ["--dial-timeout=60s", f"--user=deployers:{self.token('deploy-tool')}"]
        for words, output in (["put", "grpc", "1"], "OK\n"), (["get", "grpc"], "grpc\n1\n"):
            done = subprocess.run(
                [os.environ["ETCDCTL"], *options, *words], capture_output=True, text=True
            )
            self.assertEqual(done.stdout, output, done.stderr)
        write = "subject=bob", "path=/etcdserverpb.KV/Put", "name=deploy/grpc"
        self.until(lambda: logged("token_write", *write), "the write in the log")

    def test_8_it_works_with_apm2_login(self) -> None:
        self.start_job(self.token("deploy-tool"))
        self.request_of("bob")

    def test_9_a_page_outlasts_its_first_token(self) -> None:
        """Tokens last 20 s in place of 5 min, and the proxy renews them after 10 s."""
        self.keycloak.change_realm(accessTokenLifespan=20)
        self.addCleanup(self.keycloak.change_realm, accessTokenLifespan=300)
        self.start_proxy("--cookie-refresh=10s")
        self.sign_in("bob")
        self.shows("#live", "Live")
        seen, end = set(), time.monotonic() + 45
        while time.monotonic() < end:
            seen.update(self.browser.texts("#problem"))
            time.sleep(0.1)
        self.assertEqual(seen, {""})
        self.acquire("jobs/later")
        self.contains("table", "jobs/later")
