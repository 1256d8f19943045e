"""People in the console and in the log. One gateway listens at GUARDED and at SECURE, and has
https://PROXY_HOST in its gateway_urls. The namespace release has the members acme and bolt."""

import base64
import concurrent.futures
import http.client
import http.server
import json
import os
import pathlib
import shlex
import ssl
import subprocess
import threading
import urllib.parse
from typing import Any

import issuer
from console_case import ConsoleCase
from gateway_client import GATEWAYS, Client, add_caller, command
from login_client import add_issuer, await_token

GUARDED, SECURE, PROXY_HOST = (os.environ[name] for name in ("GUARDED", "SECURE", "PROXY_HOST"))
ISSUER = issuer.Issuer()
NAMED = "--subject-claim=name"


class Forward(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        upstream = http.client.HTTPConnection(GUARDED.split("//")[1])
        upstream.request("GET", self.path, headers=dict(self.headers) | self.server.added)
        answer = upstream.getresponse()
        self.send_response(answer.status)
        for name, value in answer.getheaders():
            if name not in ("Transfer-Encoding", "Connection"):
                self.send_header(name, value)
        self.end_headers()
        while part := answer.read1():
            self.wfile.write(part)

    def log_message(self, *args: Any) -> None:
        pass


class Proxy(http.server.ThreadingHTTPServer):
    """Ends TLS on some free port, and adds headers to each request."""

    def __init__(self, **added: str) -> None:
        super().__init__((PROXY_HOST, 0), Forward)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain("tls.pem", "tls.key")
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.added, self.url = added, f"https://{PROXY_HOST}:{self.socket.getsockname()[1]}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self) -> None:
        """Without the base class's lookup of the host's name."""
        self.socket.bind(self.server_address)

    def handle_error(self, *args: Any) -> None:
        """Browsers hang up."""


def writes_of(caller: str) -> list[dict[str, str]]:
    lines = pathlib.Path("guarded.log").read_text().splitlines()
    own = [line for line in lines if f"event=token_write caller={caller} " in line]
    return [dict(word.split("=", 1) for word in shlex.split(line)) for line in own]


def b64(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class People(ConsoleCase):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.browser.call("Security.setIgnoreCertificateErrors", ignore=True)

    def setUp(self) -> None:
        super().setUp()
        self.browser.will_answer(None)
        self.browser.n_prompts = 0

    def named_token(self, caller: str, name: str, *options: str) -> str:
        trust = ["--issuer", ISSUER.url, "--audience=apm2", f"--claim=team={caller}"]
        command("gateway", "add", caller, *trust, NAMED, *options)
        token = ISSUER.token(team=caller, name=name)
        await_token(self, token, [GUARDED])
        return token

    def test_1_a_refused_person_sees_the_cause_and_no_prompt(self) -> None:
        add_issuer(self, ISSUER, "staff", "--read-only")
        causes = {
            "claims": ISSUER.token(team="other"),
            "expired": ISSUER.token(team="staff", exp=1),
            "revoked": "apm2_0",
        }
        for cause, token in causes.items():
            self.browser.open(Proxy(Authorization=f"Bearer {token}").url)
            self.contains("#cause", cause)
            self.shows("a", *(["Sign out"] if "." in token else []))
        self.assertEqual(self.browser.n_prompts, 0)

    def test_2_a_refused_certificate_gets_a_prompt_only_on_request(self) -> None:
        tls = ssl.create_default_context(cafile="tls.pem")
        tls.load_cert_chain("stranger.pem", "stranger.key")
        browser = {"Accept": "text/html", "Sec-Fetch-Mode": "navigate"}
        cases = ("/", browser, "Bearer"), ("/sign-in", browser, "Basic"), ("/", {}, "Basic")
        for path, headers, scheme in cases:
            connection = http.client.HTTPSConnection(SECURE.split("//")[1], context=tls)
            connection.request("GET", path, headers=headers)
            answer = connection.getresponse()
            self.assertEqual(answer.getheader("WWW-Authenticate").split()[0], scheme)
            self.assertIn("certificate", answer.read().decode())
            connection.close()

    def test_3_a_proxy_may_have_any_port_and_a_foreign_one_is_explained(self) -> None:
        bearer = f"Bearer {self.named_token('ports', 'Pat <b>', '--read-only')}"
        self.open("leases", Proxy(Authorization=bearer).url)
        self.contains("#caller", "ports (Pat <b>)")
        self.assertEqual(self.browser.texts("#sign-out[href='/oauth2/sign_out']"), ["Sign out"])
        self.browser.open(Proxy(Authorization=bearer, Origin="https://<b>.example").url)
        self.contains("#cause", "https://<b>.example")
        self.browser.call("Network.setBlockedURLs", urls=["*main.js"])
        self.addCleanup(self.browser.call, "Network.setBlockedURLs", urls=[])
        self.browser.open(Proxy(Authorization=bearer).url)
        self.contains("#no-scripts", "gateway_urls")
        self.until(lambda: self.browser.run("document.readyState") == "complete", "its style")
        visibility = "getComputedStyle(document.getElementById('no-scripts')).visibility"
        self.until(lambda: self.browser.run(visibility) == "visible", "the notice")
        self.look("no-scripts")

    def test_4_the_browser_forgets_the_token_at_signing_out(self) -> None:
        first, second = (add_caller(name, "--read-only") for name in ("first", "second"))
        await_token(self, second, [GUARDED])
        self.browser.will_answer(first)
        self.open("leases", GUARDED)
        self.browser.press("#sign-out")
        self.shows("h1", "You have signed out")
        self.look("signed-out")
        self.assertEqual(self.browser.n_prompts, 1)
        self.browser.will_answer(second)
        self.browser.press("main a")
        self.shows("#caller b", "second")
        self.browser.press("#sign-out")
        self.shows("h1", "You have signed out")
        self.browser.open(GUARDED)
        self.contains("#cause", "DENIED")

    def test_5_links_and_the_back_button_work(self) -> None:
        self.acquire("a&b=c#d+e")
        self.browser.open(f"{self.one.url}/?lease={urllib.parse.quote('a&b=c#d+e')}")
        self.shows("h1", "a&b=c#d+e")
        self.shows("#sign-out:not([hidden])")
        self.browser.click("a.back")
        self.shows("h1", "Leases")
        self.browser.run("history.back()")
        self.shows("h1", "a&b=c#d+e")
        self.browser.open(self.browser.run("location.href"))
        self.shows("h1", "a&b=c#d+e")

    def test_6_ended_capabilities_stand_below_the_tree(self) -> None:
        add_caller("gone", "--ttl=24h")
        command("gateway", "revoke", "gone")
        self.open("capabilities")
        self.contains("[data-key=Ended]", "gateway-gone-")
        self.assertNotIn("expires", self.browser.texts("[data-key=Ended]")[0])
        self.assertEqual(len(self.browser.texts("#content > .tree > li")), 1)
        self.browser.type("input", "gone")
        self.shows("#content > .tree")
        self.look("capabilities-ended")

    def test_7_each_write_leaves_its_subject_in_the_log(self) -> None:
        pod = Client(GUARDED, self.named_token("pods", "clean up"))
        lease = pod.post("leases/acquire", resource="pods/lock", ttl_ms=600000)
        pod.post("leases/renew", resource="pods/lock", lease_id=lease["lease_id"], ttl_ms=600000)
        pod.get("leases")
        changes = [{"put": {"name": f"pods/{name}", "value": ""}} for name in "ab"]
        revision = pod.post("objects/change", changes=changes)["revision"]
        put = {"key": b64("c"), "value": ""}
        for path, body in [
            ("kv/txn", {"success": [{"request_range": {"key": b64("a")}}]}),
            ("kv/put", put),
            ("kv/deleterange", {"key": b64("c")}),
            ("lease/grant", {"TTL": 600}),
        ]:
            connection = http.client.HTTPConnection(GUARDED.split("//")[1])
            headers = {"Authorization": pod.token}
            connection.request("POST", f"/v3/{path}", json.dumps(body), headers)
            self.assertEqual(connection.getresponse().status, 200)
            connection.close()
        self.until(lambda: len(writes_of("pods")) >= 5, "five lines")
        lines = writes_of("pods")
        self.assertEqual({(one["subject"], one["status"]) for one in lines}, {("clean up", "200")})
        self.assertEqual(
            [(line["path"], line["name"], line["names"]) for line in lines[:4]],
            [
                ("/v1/leases/acquire", "pods/lock", "1"),
                ("/v1/objects/change", "pods/a", "2"),
                ("/v3/kv/put", "pods/c", "1"),
                ("/v3/kv/deleterange", "pods/c", "1"),
            ],
        )
        self.assertEqual([line["path"] for line in lines[4:]], ["/v3/lease/grant"])
        self.assertEqual(lines[1]["revision"], str(revision))
        self.assertGreater(int(lines[2]["revision"]), revision)
        self.assertNotIn(pod.token, pathlib.Path("guarded.log").read_text())

    def test_8_many_writes_hide_none(self) -> None:
        busy = Client(GUARDED, self.named_token("crowd", "busy"))
        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            for i in range(300):
                pool.submit(busy.post, "objects/put", name=f"crowd/{i}", value="")
        self.until(lambda: len(writes_of("crowd")) == 300, "a line for each write")

    def test_9_a_request_shows_who_asks_and_whether_its_login_has_ended(self) -> None:
        place = ["--namespace=release", "--prefix=deploy/"]
        ann = add_caller("ann", "--voter=ann.pub", "--namespace=release", "--key=bolt.pem")
        with open("release.yaml", "a") as file:
            file.write("policies: {deploy: {need: 1, groups: {bolt: [ann.pub]}}}\n")
        t0 = pathlib.Path(os.environ["APM2_CLUSTER"]).glob("t0/t0-[123].pem")
        command("namespace", "plan", "release.yaml", "--approve-with", *t0)
        rights = ["--login", "--right=adjudication/request", "--key=acme.pem"]
        token = self.named_token("ci", "billing <b>", *place, *rights)
        await_token(self, token, GATEWAYS[:1])
        apm2 = os.environ["APM2_BIN"]
        run = [apm2, "approval", "run", "--policy=deploy", "--reason=Fix <b>tax</b>", "--", "true"]
        job = subprocess.Popen(
            [apm2, "login", GATEWAYS[0], "--", *run], env=os.environ | {"APM2_ID_TOKEN": token}
        )
        self.addCleanup(job.wait)
        self.addCleanup(job.terminate)

        self.browser.will_answer(ann)
        self.open("approvals", GUARDED)
        self.contains("td[data-label=Requester]", "acme: billing <b>")
        self.contains("td[data-label='Asks for']", "Fix <b>tax</b>")
        self.look("requests")
        self.browser.press("td .button")
        first = "#content > .facts:first-child"
        self.shows(f"{first} dt", "Requester", "For the member", "Reason")
        self.assertEqual(self.browser.texts(f"{first} dd")[1:], ["acme", "Fix <b>tax</b>"])
        self.look("request")
        self.browser.press("button[data-key=approve]")
        self.shows("dialog dt", "Requester", "For the member", "Reason")
        self.browser.run("scrollTo(0, 0)")
        self.look("request-dialog")
        self.browser.press("dialog .cancel")

        (name,) = self.browser.texts("h1")
        reader = ["--namespace=release", "--key=bolt.pem"]
        self.assertNotIn("gone", command("approval", "list", *reader))
        command("gateway", "revoke", "ci", "--key=acme.pem")
        self.contains(first, "requester gone")
        self.shows("button.vote", "Deny")
        self.look("request-gone")
        self.assertIn("[requester gone]", command("approval", "list", *reader))
        self.assertIn("have ended", command("approval", "show", name, *reader))
        self.browser.click("a.back")
        self.contains("td[data-label=State]", "requester gone")
        self.look("requests-gone")
