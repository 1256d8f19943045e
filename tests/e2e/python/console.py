"""The console in Chromium. CONSOLE_PICTURES names a folder for pictures of its pages, and
CONSOLE_LEASES is the size of the long list. GUARDED is a gateway that needs credentials, and
STATUS_PAGE a node's status page."""

import base64
import json
import os
import pathlib
import subprocess
import tempfile
import time

from console_case import ConsoleCase
from gateway_client import ROOT, command, grant_name

LEASES = int(os.environ.get("CONSOLE_LEASES", "100000"))
MARKUP = "<img/src=x/onerror=alert(1)><b>bold</b>&amp;"
# Each is an option, an expansion or a second command if it is not quoted.
SHELL_WORDS = ["-x';touch${IFS}pwned;'", "a`id`$(id)\\'\"!#~*", "~root", "{a,b}", "=ls"]
HOUR_MS = 3600000


class Console(ConsoleCase):
    def tearDown(self):
        super().tearDown()
        for method, url in self.browser.requests:
            self.assertEqual(method, "GET", url)

    def shown_command(self, what):
        (text,) = self.browser.texts(f"[data-key={json.dumps(what)}] code")
        return text

    def type_command(self, what):
        """Runs a command of the page in a shell, in an empty folder that has to stay empty."""
        path = f"{os.path.dirname(os.environ['APM2_BIN'])}:{os.environ['PATH']}"
        with tempfile.TemporaryDirectory() as folder:
            done = subprocess.run(
                ["bash", "-c", self.shown_command(what)],
                cwd=folder,
                env={**os.environ, "PATH": path},
                capture_output=True,
                text=True,
            )
            self.assertEqual((done.returncode, os.listdir(folder)), (0, []), done.stderr)

    def test_1_it_begins_empty(self):
        for view in "leases", "objects", "types", "approvals", "proposals":
            self.open(view)
            self.assertEqual(len(self.browser.texts(".empty")), 1, view)
        self.open("leases")
        self.look("empty")
        self.type_command("Take a lease for a minute")
        self.shows("td[data-label=Holder]", "me")

    def test_2_holders_queues_and_history_are_live(self):
        self.name = "db/primary"
        for holder in "pg-1", "pg-2", "pg-1":
            grant = self.acquire(holder=holder)
            time.sleep(0.5)  # only so that the chart's bars have a width
            self.one.post("leases/release", **grant_name(grant))
        grant = self.acquire(holder="pg-3")
        for _ in range(3):
            self.one.post("leases/renew", **grant_name(grant), ttl_ms=HOUR_MS)
        self.refused(409, "LEASE_CONFLICT", self.acquire, holder="pg-2")
        self.open("leases", prefix="db/")
        self.shows("td[data-label=Token]", str(grant["token"]))
        self.browser.run("getSelection().selectAllChildren(document.querySelector('td a'))")
        wish = {"resource": self.name, "wait_ms": HOUR_MS, "ttl_ms": HOUR_MS}
        for i, holder in enumerate(["pg-1", "pg-2"]):
            self.enterContext(self.two.start("leases/acquire", holder=holder, **wish))
            self.shows("td[data-label=Waiting]", f"{i + 1} next: pg-1")
        self.assertEqual(self.browser.run("getSelection().toString()"), self.name)

        session = self.one.post("sessions/open", holder="worker-7", ttl_ms=HOUR_MS)["session"]
        for name in "jobs/nightly", "jobs/report", "shards/17":
            self.acquire(name, holder="worker-7", session=session, ttl_ms=HOUR_MS)
        self.open("leases")
        self.look("leases")
        self.browser.click("a[href*='db%2Fprimary']")
        self.shows("td[data-label=Waiter]", "1. pg-1", "2. pg-2")
        self.shows(".chart .holder", "pg-1", "pg-2", "pg-3")
        self.look("lease")
        self.look("lease-dark", is_dark=True)
        self.browser.click("a[href*='all=yes']")
        self.contains(".timeline", "Renewed 3 times")
        self.one.post("leases/release", **grant_name(grant))
        self.shows("[data-key=Holder] dd", "pg-1")
        self.contains(".timeline", "Granted to pg-1, from the queue")

    def test_3_text_stays_text(self):
        value = f"</pre>{MARKUP}<script>alert(1)</script>\n\u202egnp.exe\x1b[2J " + "w" * 300
        for name in f"odd/{MARKUP}", "odd/" + "x" * 250:
            self.acquire(name, holder=MARKUP)
            self.one.post("objects/put", name=name, value=value)
        self.one.post("objects/put", name="odd/binary", value_base64="/wD+")
        self.open("leases", prefix="odd/")
        self.shows("td[data-label=Holder]", MARKUP, MARKUP)
        self.look("markup-leases")
        self.open("lease", name=f"odd/{MARKUP}")
        self.shows("h1", f"odd/{MARKUP}")
        self.look("markup-lease")
        self.open("objects", prefix="odd/")
        self.look("markup-objects")
        self.open("object", name=f"odd/{MARKUP}")
        self.shows("pre", value.replace("\u202e", "U+202E").replace("\x1b", "U+001B"))
        self.look("markup-object")
        self.open("leases")
        self.browser.type("input", MARKUP)
        self.shows(".empty code", MARKUP)
        self.browser.type("input", "a b")
        self.contains("#problem", "printable ASCII")
        turn_into_markup = "try { document.body.innerHTML = '<p>' } catch ({ name }) { name }"
        self.assertEqual(self.browser.run(turn_into_markup), "TypeError")
        self.browser.problems.clear()

    def test_4_commands_name_what_is_shown(self):
        for name in SHELL_WORDS:
            self.open("lease", name=name)
            self.type_command("Take it for a minute")
            self.assertEqual(self.one.get("lease", resource=name)["holder"], "me")
            self.shows("[data-key=Holder] dd", "me")
            self.type_command("Renew it")
            self.open("object", name=name)
            self.type_command("Create it")
            self.shows("pre", "VALUE")
            self.type_command("Delete it")
            self.shows(".empty b", "Absent")

    def test_5_types_approvals_and_proposals(self):
        command("schema", "register", ROOT / "docs/examples/order.json", "--prefix", "orders/")
        order = {"sku": "ABC-1234", "cents": 950}
        self.one.post("events", type="shop.Placed", object="orders/1", payload=order)
        self.open("object", name="orders/1")
        self.type_command("Take the step shop.Paid")
        self.contains("[data-key=State] dd", "paid")
        self.look("typed-object")
        self.browser.click("[data-key=Type] a")
        self.shows("td[data-label=Step] code", "shop.Cancelled", "shop.Paid", "shop.Placed")
        self.look("type")
        self.type_command("Print the definition")

        voters = [self.caller(f"voter{i}", "--prefix", "deploy/") for i in range(3)]
        keys = [f"--approver={voter.get('caller')['key']}" for voter in voters]
        self.open("types")
        command("approval", "policy", "deploy", *keys, "--need", 2)
        self.shows("td[data-label=Prefix]", "deploy/", "orders/")
        self.look("types")
        self.open("approvals")
        action = {"command": ["./deploy", "2.1", MARKUP], "host": "ci-3", "build": 2**53 - 1}
        request = {"action": action, "reason": "release \u202e1.2"}
        named = {"id": self.one.post("approvals/request", policy="deploy", request=request)["id"]}
        self.shows("td[data-label=Approvals]", " 0 of 2")
        command("key", "name", voters[0].get("caller")["key"], "Zoë <b>")
        voters[0].post("approvals/approve", **named, reason="geprüft")
        self.shows("td[data-label=Approvals]", " 1 of 2")
        self.look("approvals")
        self.browser.click("td a")
        self.contains("pre", f"./deploy 2.1 '{MARKUP}'")
        self.shows("td[data-label=Approver] bdi", "Zoë <b>")
        self.assertIn("geprüft", self.browser.texts("td[data-label=Reason]"))
        self.look("approval")
        self.type_command("Print it")
        voters[1].post("approvals/approve", **named)
        self.shows("[data-key=State] dd", "approved")
        large = '{"action": {"n": 9007199254740993}}'
        command("object", "step", "deploy/n", "AdjudicationRequested", large)
        self.open("object", name="deploy/n")
        self.contains(".timeline .what", str(2**53 + 1))
        self.contains(".timeline .when", "AdjudicationRequested by ")

        groups = "--group=acme", *keys[:2], "--group=bolt", keys[2]
        command("approval", "policy", "pay", *groups, "--need", 2)
        self.open("type", name="pay/")
        self.contains("[data-key=Approvers] dd", "bolt: ")
        self.open("approvals", all="history")
        self.contains("dt", "pay: 2 of 2 groups")

        self.open("proposals")
        command("governance", "set-parameter", "reads_open=0")
        self.contains("h2", "reads_open=0")
        self.look("proposals")
        self.type_command("Print it")

    def test_5_values_and_conflicts_of_observations(self):
        self.open("observations")
        for node, value in ("n1", MARKUP), ("n2", "second"):
            words = "--node", node, "--id", "audit", "--kind", "once:result", json.dumps(value)
            command("observe", "put", "--trust-node", *words)
            self.contains("td[data-label=Id]", "audit")
        self.contains("td[data-label=Result]", "lost")
        self.look("observations")

    def test_5_a_file_opens_as_text_or_is_saved(self):
        author = self.caller("reporter", "--prefix", "logs/", "--right", "observe/put")
        command("key", "name", author.get("caller")["key"], "Mara <b>")
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.browser.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
        for name, content, shown in ("a.html", MARKUP.encode(), [MARKUP]), ("b.bin", b"\xff", []):
            encoded = base64.b64encode(content).decode()
            file = {"value": {"name": f"x/{name}"}, "file_base64": encoded}
            author.post("observations/put", id=f"logs/{name}", kind="Log", copies=4, **file)
            self.open("observations", prefix=f"logs/{name}")
            self.shows("td[data-label=Author] bdi", "Mara <b>")
            self.browser.click("td[data-label=Value] a")
            self.shows("a[download]", f"x_{name}")
            self.shows("[data-key=Content] pre", *shown)
            self.look(f"file-{name}")
            self.browser.click("a[download]")
            self.until((folder / f"x_{name}").exists, "the download")
            self.assertEqual((folder / f"x_{name}").read_bytes(), content)

    def test_6_capabilities_are_a_tree(self):
        rights = ["--right", "capability/*", "--right", "lease/*"]
        lead = self.caller("team", "--prefix", "team/", *rights, "--leases-max", 100)
        self.open("capabilities")
        for i, name in enumerate(["builds", MARKUP]):
            gift = {"subject": f"{i + 1:02}" * 32, "rights": ["lease/issue"], "ttl_ms": 9 * HOUR_MS}
            lead.post("capabilities/grant", id=name, resource_prefix=f"team/{i}/", **gift)
        self.shows(".tree > li > ul > li > ul .name", MARKUP, "builds")
        self.browser.click("li[data-key=builds] summary")
        self.look("capabilities")
        self.browser.type("input", "team/0")
        self.shows(".tree .name", "builds")
        self.type_command("Revoke it")
        self.shows(".tree .badge.bad", "revoked")

    def test_7_it_needs_the_callers_token(self):
        viewer = self.caller("viewer", "--read-only", "--prefix", "jobs/")
        self.addCleanup(self.browser.call, "Fetch.disable")
        self.browser.will_answer("wrong")
        self.browser.open(os.environ["GUARDED"])
        self.until(lambda: self.browser.run("document.readyState") == "complete", "the refusal")
        self.assertEqual(self.browser.texts("nav"), [])
        self.acquire("jobs/seen")
        self.acquire("other/unseen")
        self.browser.will_answer(viewer.token)
        self.open("leases", gateway=os.environ["GUARDED"])
        self.contains("table", "jobs/seen")
        self.assertNotIn("other/", self.browser.texts("table")[0])
        self.shows("#caller", "viewer · namespace kernel · names below jobs/")
        command("gateway", "revoke", "viewer")
        self.shows("#live", "Refused")
        self.look("revoked")

    def test_8_a_long_list_stays_small(self):
        names = [f"fleet/host-{i * 7919 % LEASES:06}" for i in range(LEASES)]
        payloads = ({"resource": n, "holder": f"agent-{n[-3:]}", "ttl_ms": HOUR_MS} for n in names)
        events = (json.dumps({"type": "LeaseIssued", "payload": payload}) for payload in payloads)
        command("event", "submit", "-", "--bundle=1000", "--timeout=3m", stdin="\n".join(events))
        names.sort()
        began = time.monotonic()
        self.open("leases", prefix="fleet/")
        print(f"note console first_page_ms={(time.monotonic() - began) * 1000:.0f} of {LEASES}")
        self.shows(".total", f"1–50 of {LEASES:,} leases")
        self.shows("td a", *names[:50])
        self.assertLess(self.browser.run("document.querySelectorAll('*').length"), 1000)
        self.look("many-leases")
        for button, first in ("Next", 50), ("Next", 100), ("Previous", 50):
            self.browser.click(f"[data-key=again] [data-key={button}]")
            self.shows("td a", *names[first : first + 50])
        self.look("many-leases-later")
        self.acquire("fleet/a")
        self.shows(".total", f"52–101 of {LEASES + 1:,} leases")
        self.browser.type("input", names[-1][:-1])
        self.shows("td a", *names[-10:])
        self.browser.click("td a")
        self.contains(".timeline", "Granted to agent-")

    def test_9_an_outage_shows_and_ends(self):
        self.browser.open(os.environ["STATUS_PAGE"])
        self.shows("header a", "Console: who holds what")
        self.look("status-page")
        self.browser.click("header a")
        self.shows("#live", "Live")
        self.browser.type("input", "outage/")
        self.acquire("outage/before")
        self.shows("td a", "outage/before")
        for node in "n3", "n4":
            command("dev", "down", node)
        self.shows("#live", "No news from the validators")
        self.shows("#live", "Trying again")
        self.shows(".stale td a", "outage/before")
        self.look("outage")
        command("dev", "up")
        self.shows("#live", "Live")
        self.acquire("outage/later")
        self.shows("#content:not(.stale) td a", "outage/before", "outage/later")
