"""Voting in the console. GUARDED is a gateway that needs credentials. PROXY is where the program
PROXY_BIN, which is oauth2-proxy, is to listen in front of it."""

import json
import os
import pathlib
import subprocess
import urllib.parse

import issuer
import oauth2_proxy
from console_case import SIZES, ConsoleCase
from gateway_client import GATEWAYS, PATIENCE_S, ROOT, Client, add_caller, command
from login_client import add_issuer, await_token

APM2, GUARDED, PROXY = (os.environ[name] for name in ("APM2_BIN", "GUARDED", "PROXY"))
BOB = {"aud": "apm2-console", "sub": "1002", "email": "bob@example.net", "email_verified": True}
SUBJECT = "repo:acme/shop:ref:refs/heads/main"


class SignIn(issuer.Handler):
    """Signs Bob in without a question, and serves an empty page of another origin."""

    def reply(self, status, body="", **headers):
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):
        path, _, text = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(text))
        if path == "/authorize":
            back = urllib.parse.urlencode({"code": "bob", "state": query["state"]})
            self.reply(302, Location=f"{query['redirect_uri']}?{back}")
        elif path == "/page":
            self.reply(200, "<h1>elsewhere</h1>", Content_Type="text/html")
        else:
            super().do_GET()

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        tokens = {"access_token": "none", "token_type": "Bearer", "expires_in": 600}
        tokens["id_token"] = self.server.token(**BOB)
        self.reply(200, json.dumps(tokens), Content_Type="application/json")


ISSUER = issuer.Issuer(algorithm="RS256")
ISSUER.RequestHandlerClass = SignIn
ISSUER.discovery = {
    "authorization_endpoint": f"{ISSUER.url}/authorize",
    "token_endpoint": f"{ISSUER.url}/token",
}


class Votes(ConsoleCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.token = add_caller("ann", "--voter", "ann.pub")
        trust = ["--issuer", ISSUER.url, "--audience", BOB["aud"]]
        command("gateway", "add", "bob", "--voter=bob.pub", *trust, f"--claim=email={BOB['email']}")
        approvers = ["--approver", "Ann Lee=ann.pub", "--approver", "Bob Roy=bob.pub"]
        command("approval", "policy", "deploy", "--need", 2, *approvers)

    def setUp(self):
        super().setUp()
        await_token(self, self.token, [GUARDED])
        self.browser.will_answer(self.token)

    def start(self, *words, **options):
        process = subprocess.Popen(words, text=True, **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return process

    def ask(self):
        request = {"action": {"refund": self.name}}
        name = self.one.post("approvals/request", policy="deploy", request=request)["id"]
        self.open("approval", GUARDED, name=name)
        return name

    def vote(self, verb):
        self.browser.press(f"button[data-key={verb}]")
        self.browser.press("dialog .send")
        self.shows("dialog")

    def votes_on(self, name):
        approvers = self.one.get("approval", id=name)["approvers"]
        return {one["name"]: (one["vote"], one.get("reason")) for one in approvers if one["vote"]}

    def test_1_two_people_approve_and_the_command_runs(self):
        oauth2_proxy.start(self, PROXY, ISSUER.url, GUARDED, "--skip-provider-button")
        add_issuer(self, ISSUER, "ci", "--login", "--all", "--right=*/*")
        job = self.start(
            *(APM2, "login", GATEWAYS[0], "--", APM2, "lease", "hold", "prod", "--", APM2),
            *("approval", "run", "--policy=deploy", "--reason=Release 1.4", "--", "echo", "v1.4"),
            env=os.environ | {"APM2_ID_TOKEN": ISSUER.token(team="ci", sub=SUBJECT)},
            stdout=subprocess.PIPE,
        )
        for view in "leases", "capabilities", "approvals":
            self.open(view, GUARDED if view == "approvals" else GATEWAYS[0])  # a voter sees no more
            self.contains("#content", f"{SUBJECT} (via gateway-ci-")
            self.look(f"login-{view}")
        self.browser.press("td .button")
        self.shows("button.vote", "Approve", "Deny")
        (name,) = self.browser.texts("h1")
        self.look("vote")
        self.browser.press("button[data-key=approve]")
        self.shows("dialog > pre", "echo v1.4")
        self.look("vote-dialog")
        self.browser.press("dialog .cancel")
        self.assertEqual(self.votes_on(name), {})
        self.vote("approve")
        self.shows("button.vote", "Retract", "Deny")
        self.assertEqual((self.votes_on(name), job.poll()), ({"Ann Lee": ("yes", None)}, None))

        self.browser.resize(*SIZES["narrow"])
        self.open("approval", PROXY, name=name)
        self.shows("#caller b", "bob")
        self.vote("approve")
        self.assertEqual((job.communicate(timeout=PATIENCE_S)[0], job.returncode), ("v1.4\n", 0))
        self.shows("[data-key=State] dd", "used")
        self.shows("button.vote")
        self.contains("[data-key=Requester]", SUBJECT)
        self.look("voted")
        self.browser.call("Network.clearBrowserCookies")
        self.browser.click("nav a")
        self.contains("#problem", "sign in again")

    def test_2_a_yes_is_retracted_and_a_no_needs_a_reason(self):
        name = self.ask()
        self.browser.resize(*SIZES["narrow"])
        self.vote("approve")
        self.shows("button.vote", "Retract", "Deny")
        self.vote("retract")
        self.shows("button.vote", "Approve", "Deny")
        self.browser.press("button[data-key=deny]")
        self.browser.press("dialog .send")
        self.assertEqual(self.votes_on(name), {})
        self.browser.type("textarea", "Not on a <b>Friday</b>")
        self.look("deny-dialog", is_dark=True)
        self.browser.press("dialog .send")
        self.shows("[data-key=State] dd", "denied")
        self.assertEqual(self.votes_on(name), {"Ann Lee": ("no", "Not on a <b>Friday</b>")})

    def test_3_a_vote_counts_only_for_what_was_shown(self):
        definition = json.loads((ROOT / "schemas/types/adjudication.json").read_text())
        definition["steps"]["adjudication.Withdrawn"]["to"] = "none"
        del definition["states"]["withdrawn"]
        pathlib.Path("pay.json").write_text(json.dumps(definition))
        command("schema", "register", "pay.json", "--prefix=pay/", "--need=1", "--approver=ann.pub")
        ask = {"type": "AdjudicationRequested", "object": "pay/1"}
        self.one.post("events", **ask, payload={"action": {"pay": "little"}})
        self.open("approval", GUARDED, name="pay/1")
        self.browser.press("button[data-key=approve]")
        self.one.post("events", type="adjudication.Withdrawn", object="pay/1")
        self.one.post("events", **ask, payload={"action": {"pay": "everything"}})
        self.contains("main .ballot", "Another request")
        self.shows("button.vote")
        self.contains("dialog", "little")
        self.browser.press("dialog .send")
        self.contains("dialog .failure", "REVISION_MISMATCH")
        self.assertEqual(self.votes_on("pay/1"), {})

    def test_4_another_origin_can_neither_vote_nor_frame(self):
        name = self.ask()
        self.browser.open(f"{ISSUER.url}/page")
        self.shows("h1", "elsewhere")
        url = f"{GUARDED}/v1/approvals/approve"
        sent = {"method": "POST", "mode": "no-cors", "credentials": "include"}
        sent["body"] = json.dumps({"id": name})
        self.browser.run(f"fetch('{url}', {json.dumps(sent)}).then(() => {{}}, () => {{}})")
        form = (
            f"<form method=post enctype=text/plain action={url}>"
            f"""<input name='{{"id": "{name}", "reason": "' value='"}}'></form>"""
        )
        frame = f"<iframe src={GATEWAYS[0]}/></iframe>"
        self.browser.run(f"document.body.innerHTML = {json.dumps(form + frame)}")
        self.until(
            lambda: self.browser.run("true") and "frame-ancestors" in str(self.browser.problems),
            "the frame's refusal",
        )
        self.browser.run("document.forms[0].submit()")
        self.contains("body", "another Origin")
        self.browser.problems.clear()
        self.assertEqual(self.votes_on(name), {})
        Client(GUARDED, self.token).post("approvals/approve", id=name, reason="=")
