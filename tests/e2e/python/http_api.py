"""Every operation of the native API, against a cluster with gateways."""

import base64
import concurrent.futures
import json
import os

import gateway_client
from gateway_client import OPENAPI, ROOT, Case, Client, command, grant_name
from issuer import Issuer
from login_client import add_issuer, consent_to

FOREVER_MS = 600000


def tearDownModule():
    untried = set(OPENAPI["paths"]) - gateway_client.succeeded
    assert not untried, f"no test has succeeded with {sorted(untried)}"


def verify(proof, *options):
    options = ["--genesis", f"{os.environ['APM2_CLUSTER']}/genesis.json", *options]
    return json.loads(command("proof", "verify", "-", "--json", *options, stdin=json.dumps(proof)))


class Logins(Case):
    def test_a_key_signs_the_terms_of_either_gateway(self):
        issuer = Issuer()
        token = add_issuer(self, issuer, "logins", "--login", "--login-max", "2h")
        one, two = Client(self.one.url, token), Client(self.two.url, token)
        consent = consent_to(one.get("login/terms"))
        other = Client(self.one.url, issuer.token(team="logins", sub="another job"))
        self.refused(409, "BAD_PAYLOAD", other.post, "login", **consent)
        self.refused(409, "BAD_PAYLOAD", one.post, "login", **consent | {"public_key": "ab" * 32})
        self.refused(403, "DENIED", self.one.post, "login", **consent)
        login = two.post("login", "once", **consent)
        self.assertEqual((login["identity"], login["rights"]), ("job", "lease/* object/*"))
        self.assertEqual(one.post("login", "once", **consent), login)
        self.refused(409, "KEY_IN_USE", one.post, "login", **consent)
        extended = one.post("login/extend", public_key=consent["public_key"])
        self.assertGreater(extended["expires_ms"], login["expires_ms"])


class Observations(Case):
    def test_a_count_goes_down_and_has_a_complete_proof(self):
        name = {"id": self.name, "kind": "counter:stock"}
        self.one.post("observations/add", **name, amount=-5, copies=4)
        self.one.post("observations/put", id=self.name, kind="set:s", value="a", copies=4)
        self.assertEqual(self.two.get("observation", **name)["values"][0]["decreases"], 5)
        proof = self.one.get("proofs/observation", **name, complete="true", stale="true")
        self.assertEqual(verify(proof)["total"], -5)
        self.assertEqual(verify(self.one.get("proofs/observation", **name))["total"], -5)
        proof = self.one.get("proofs/observation", id=self.name, kind="set:s", member='"a"')
        self.assertEqual(verify(proof)["observations"][0]["value"], "a")

    def test_a_clean_up_stays_within_the_callers_prefix(self):
        sweeper = self.caller("sweeper", "--prefix", "swept/", "--right", "observe/*")
        for name in "swept/1", "unswept":
            self.one.post("observations/put", id=name, kind="N", value="\x7f" * 9, copies=4)
        for empty in {}, {"prefix": ""}:
            self.refused(409, "BAD_PAYLOAD", sweeper.post, "observations/cleanup", **empty)
        young = sweeper.post("observations/cleanup", prefix="swept/", older_than_ms=FOREVER_MS)
        self.assertEqual(young, {"values": [], "listed": 1, "undated": 0, "newer": 0})
        removed = sweeper.post("observations/cleanup", all=True)["values"]
        self.assertEqual(removed, [{"id": "swept/1", "kind": "N"}])
        self.until(lambda: not sweeper.get("observations")["values"], "the removal")

    def test_a_list_without_a_prefix_has_all_prefixes_of_the_caller(self):
        right = "--right", "observe/put"
        both = self.caller("both", "--prefix", "right/", *right, "--and-prefix", "left/", *right)
        for name in "left/1", "middle/1", "right/1":
            self.one.post("observations/put", id=name, kind="N", value=1, copies=4)
        for path in "observations", "observations/watch":
            self.assertEqual([row["id"] for row in both.get(path)["values"]], ["left/1", "right/1"])

    def test_an_addition_counts_once_through_any_gateway(self):
        name = {"id": self.name, "kind": "counter:rows"}
        for client in self.one, self.two:
            client.post("observations/add", "rows-1", **name, amount=5, copies=4)
        self.one.post("observations/report", items=[{"op": "add", **name, "amount": 2}], copies=4)
        self.assertEqual(self.two.get("observation", **name)["values"][0]["value"], 7)
        verify(self.one.get("proofs/observation", **name))
        self.one.post("observations/remove", id=self.name, copies=4)
        command("observe", "anchor")  # a removal counts once the nodes have heard of each other
        self.refused(404, "NOT_FOUND", self.one.get, "observation", **name)

    def test_a_value_written_right_after_a_removal_takes_the_removed_ones_place(self):
        names = [{"id": f"{self.name}/{n}", "kind": "once:result"} for n in range(10)]
        for n, name in enumerate(names):
            self.one.post("observations/put", **name, value=n % 2, copies=4)
            self.one.post("observations/remove", **name, copies=4)
            self.one.post("observations/put", **name, value=1, copies=4)
        command("observe", "anchor")
        for name in names:
            verify(self.one.get("proofs/observation", **name))
            self.refused(409, "ALREADY_SET", self.one.post, "observations/put", **name, value=2)
            self.assertEqual(self.two.get("observation", **name)["values"][0]["value"], 1)

    def test_the_command_shows_a_long_value_whole(self):
        self.one.post("observations/put", id=self.name, kind="Note", value="x" * 300, copies=4)
        self.assertIn("x" * 300, command("observe", "get", self.name))

    def test_values_and_files(self):
        name = {"id": self.name, "kind": "once:log"}
        self.one.post("observations/put", **name, file_base64="AAEC", copies=4)
        self.assertEqual(self.two.get("observation/file", **name)["base64"], "AAEC")
        self.refused(409, "ALREADY_SET", self.one.post, "observations/put", **name, value=1)
        for path in "observations", "observations/watch":
            (row,) = self.two.get(path, prefix=self.name)["values"]
            self.assertEqual(row["value"]["size"], 3)
        for lost in "conflicts", "late":
            self.assertEqual(self.one.get(f"observations/{lost}", prefix=self.name)[lost], [])


class Leases(Case):
    def wait(self, client, holder, key=None, wait_ms=FOREVER_MS):
        wish = {"resource": self.name, "holder": holder, "ttl_ms": FOREVER_MS, "wait_ms": wait_ms}
        return self.enterContext(client.start("leases/acquire", key, **wish))

    def test_any_gateway_continues_a_lease(self):
        grant = self.acquire(holder="a")
        self.assertTrue(0 < grant["left_ms"] <= FOREVER_MS, grant)
        shown = json.loads(command("lease", "get", self.name, "--json"))["leases"][0]
        self.assertEqual((shown["id"], shown["token"]), (grant["lease_id"], grant["token"]))
        renewed = self.two.post("leases/renew", **grant_name(grant), ttl_ms=2 * FOREVER_MS)
        self.assertGreater(renewed["left_ms"], FOREVER_MS)
        blocker = self.refused(409, "LEASE_CONFLICT", self.acquire, holder="b")["lease"]
        self.assertEqual((blocker["holder"], blocker["token"]), ("a", grant["token"]))
        self.two.post("leases/release", **grant_name(grant))
        self.refused(404, "NOT_FOUND", self.one.get, "lease", resource=self.name)
        self.assertGreater(self.acquire()["token"], grant["token"])
        self.refused(409, "LEASE_LOST", self.one.post, "leases/release", **grant_name(grant))
        late = {**grant_name(grant), "ttl_ms": 1000}
        self.refused(409, "LEASE_LOST", self.one.post, "leases/renew", **late)

    def test_waiters_come_in_their_order(self):
        grant = self.acquire()
        first = self.wait(self.two, "b")
        self.until_waiters("b")
        second = self.wait(self.one, "c")
        self.until_waiters("b", "c")
        (row,) = self.one.get("leases", prefix=self.name, queues=True)["leases"]
        self.assertEqual(row["waiters"], 2)
        for waiter, holder in (first, "b"), (second, "c"):
            self.one.post("leases/release", **grant_name(grant))
            grant = waiter.answer()
            shown = self.one.get("lease", resource=self.name)
            self.assertEqual((shown["holder"], shown["id"]), (holder, grant["lease_id"]))
            self.assertNotIn("provisional", shown)
            self.assertGreater(grant["left_ms"], FOREVER_MS / 2)

    def test_a_wait_that_ends_leaves_no_place(self):
        self.acquire(holder="a")
        error = self.refused(409, "LEASE_CONFLICT", self.wait(self.one, "b", wait_ms=50).answer)
        self.assertEqual(error["lease"]["holder"], "a")
        self.assertEqual(self.one.get("lease", resource=self.name)["waiters"], 0)
        waiter = self.wait(self.two, "c")
        self.until_waiters("c")
        waiter.hang_up()
        self.until_waiters()

    def test_a_repeat_waits_in_the_same_place(self):
        grant = self.acquire()
        first = self.wait(self.one, "b", self.name)
        self.until_waiters("b")
        self.wait(self.one, "c")
        self.until_waiters("b", "c")
        place = self.one.get("lease", resource=self.name)["queue"][0]["lease_id"]
        first.hang_up()
        repeat = self.wait(self.two, "b", self.name)
        self.one.post("leases/release", **grant_name(grant))
        self.assertEqual(repeat.answer()["lease_id"], place)
        self.assertEqual(self.wait(self.one, "b", self.name).answer()["lease_id"], place)
        self.until_waiters("c")

    def test_a_session_ends_its_leases_and_objects(self):
        session = self.one.post("sessions/open", self.name, ttl_ms=FOREVER_MS)["session"]
        repeat = self.two.post("sessions/open", self.name, ttl_ms=FOREVER_MS)
        self.assertEqual(repeat["session"], session)
        member = self.two.post("leases/acquire", resource=self.name, session=session, wait_ms=1000)
        self.assertLessEqual(member["left_ms"], FOREVER_MS)
        self.two.post("objects/put", name=self.name, session=session)
        self.assertEqual(self.one.get("object", name=self.name)["lease"], repeat["resource"])
        self.two.post("sessions/renew", session=session, ttl_ms=2 * FOREVER_MS)
        later = self.one.get("lease", resource=self.name)["expires_ms"]
        self.assertGreater(later, member["expires_ms"])
        self.one.post("sessions/close", session=session)
        self.refused(404, "NOT_FOUND", self.one.get, "lease", resource=self.name)
        self.refused(404, "NOT_FOUND", self.one.get, "object", name=self.name)
        self.refused(409, "LEASE_LOST", self.one.post, "sessions/renew", session=session, ttl_ms=1)


class Repeats(Case):
    def test_concurrent_repeats_take_effect_once(self):
        clients = [Client(url) for url in gateway_client.GATEWAYS] * 2

        def put(client, key):
            return client.post("objects/put", key, name=self.name, value="x")["revision"]

        with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
            for n in range(1, 6):
                (revision,) = set(pool.map(put, clients, [f"put-{n}"] * len(clients)))
                stored = self.one.get("object", name=self.name)
                self.assertEqual((stored["revision"], stored["changes"]), (revision, n))
        other = {"name": self.name, "value": "y"}
        self.refused(409, "REPLAYED", self.two.post, "objects/put", "put-1", **other)

    def test_a_repeat_never_tells_of_another_grant(self):
        wish = {"resource": self.name, "ttl_ms": FOREVER_MS}
        grant = self.one.post("leases/acquire", "take", **wish)
        self.assertEqual(self.two.post("leases/acquire", "take", **wish)["token"], grant["token"])
        renewal = {**grant_name(grant), "ttl_ms": FOREVER_MS}
        self.one.post("leases/renew", "renew", **renewal)
        released = self.one.post("leases/release", "release", **grant_name(grant))
        later = self.acquire()
        self.assertEqual(self.two.post("leases/release", "release", **grant_name(grant)), released)
        self.refused(409, "LEASE_LOST", self.two.post, "leases/acquire", "take", **wish)
        self.refused(409, "LEASE_LOST", self.two.post, "leases/renew", "renew", **renewal)
        self.assertEqual(self.one.get("lease", resource=self.name)["id"], later["lease_id"])


class Objects(Case):
    def test_values_are_any_bytes(self):
        for size in 0, 1, 2, 3, 32768, 1572864:
            value = base64.b64encode((b"\xff\x00\xfe" * size)[:size]).decode()
            self.one.post("objects/put", name=self.name, value_base64=value)
            stored = self.two.get("object", name=self.name)
            self.assertEqual(stored["value_base64" if size else "value"], value)
        self.one.post("objects/put", name=self.name, value="grün\n")
        self.assertEqual(command("object", "get", self.name), "grün\n")
        self.refused(413, "TOO_LARGE", self.one.post, "objects/put", name="a", value="ü" * 786433)

    def test_a_change_is_all_or_nothing(self):
        a, b = f"{self.name}/a", f"{self.name}/b"
        revision = self.one.post("objects/put", name=a, if_revision=0)["revision"]
        changes = [{"delete": {"name": a}}, {"put": {"name": b, "value": "moved"}}]
        wrong = {"expect": [{"name": a, "revision": revision + 1}], "changes": changes}
        self.refused(409, "REVISION_MISMATCH", self.one.post, "objects/change", **wrong)
        self.refused(404, "NOT_FOUND", self.one.get, "object", name=b)
        self.two.post("objects/change", expect=[{"name": a, "revision": revision}], changes=changes)
        (only,) = self.one.get("objects", prefix=self.name)["objects"]
        self.assertEqual((only["name"], only["value"]), (b, "moved"))
        stale = {"name": b, "if_revision": revision}
        self.refused(409, "REVISION_MISMATCH", self.one.post, "objects/delete", **stale)
        self.one.post("objects/delete", name=b, if_revision=only["revision"])
        self.assertEqual(self.one.get("objects", prefix=self.name)["count"], 0)

    def test_pages_have_each_name_once(self):
        prefix = f"{self.name}~"
        names = sorted(prefix + end for end in ["", "!", "!!", "#", "%2F", "+", "a&b=c", "~", "~~"])
        for name in [*reversed(names), f"{self.name}}}"]:
            self.acquire(name)
            self.one.post("objects/put", name=name)
        for path, member in ("leases", "resource"), ("objects", "name"):
            seen, position = [], {}
            while True:
                page = self.two.get(path, prefix=prefix, limit=2, **position)
                self.assertEqual((page["count"], page["skipped"]), (len(names), len(seen)))
                seen += [row[member] for row in page[path]]
                if "next" not in page:
                    break
                position = {"after": page["next"]}
            self.assertEqual(seen, names)
            beyond = self.one.get(path, prefix=prefix, after="~")
            self.assertEqual((beyond[path], beyond["skipped"]), ([], len(names)))

    def test_events_follow_their_type(self):
        command("schema", "register", ROOT / "docs/examples/order.json", "--prefix", "orders/")
        order = {"sku": "ABC-1234", "cents": 5}
        placed = {"type": "shop.Placed", "object": "orders/1", "payload": order}
        cheap = {**placed, "payload": {**order, "cents": 0}}
        error = self.refused(409, "BAD_PAYLOAD", self.one.post, "events", **cheap)
        self.assertIn("cents", error["message"])
        first = self.one.post("events", self.name, **placed)
        self.assertEqual(self.two.post("events", self.name, **placed), first)
        error = self.refused(409, "STEP_WRONG_STATE", self.two.post, "events", **placed)
        self.assertIn("open", error["message"])
        self.refused(409, "OBJECT_TYPED", self.one.post, "objects/put", name="orders/2")
        self.two.post("events", type="shop.Paid", object="orders/1", if_revision=first["revision"])
        stored = self.one.get("object", name="orders/1")
        self.assertEqual((stored["state"], stored["data"]), ("paid", order))
        version = self.one.get("type", object="orders/1")
        self.assertIn("shop.Paid", version.pop("definition")["steps"])
        self.assertEqual(self.one.get("types", prefix="ord")["types"], [version])
        self.refused(404, "NOT_FOUND", self.one.get, "type", object="other/1")
        changes = self.one.watch("watch/object", "oldest", name="orders/1", follow=False).items()
        self.assertEqual([change["state"] for change in changes], ["open", "paid"])
        others = ",".join(f"{n}.{'x' * 60}" for n in range(62))
        paid = self.one.watch(
            "history", resource="orders/1", types=f"{others},LeaseIssued,shop.Paid"
        ).items()
        self.assertEqual([record["type"] for record in paid], ["shop.Paid"])
        self.refused(400, "BAD_INPUT", self.one.get, "history", resource="orders/1", types="Paid")


class Watches(Case):
    def test_another_gateway_continues_a_watch(self):
        grant = self.acquire(holder="a")
        with self.one.watch("watch/lease", resource=self.name) as watch:
            self.assertEqual(watch.item()["holder"], "a")
            cursor = watch.line()["cursor"]
        self.one.post("leases/release", **grant_name(grant))
        with self.two.watch("watch/leases", cursor, prefix=self.name) as watch:
            self.assertEqual(watch.item()["change"], "released")
            grant = self.acquire(holder="b")
            self.assertEqual(watch.item()["token"], grant["token"])
        records = self.one.watch("history", resource=self.name).items()
        kinds = ["LeaseIssued", "LeaseReleased", "LeaseIssued"]
        self.assertEqual([record["type"] for record in records], kinds)
        only = self.one.watch("history", resource=self.name, types="LeaseReleased").items()
        self.assertEqual(only, records[1:2])
        damaged = self.one.watch("watch/leases", cursor[:-1] + "01"[cursor[-1] == "0"])
        self.refused(404, "NOT_FOUND", damaged.line)

    def test_a_watch_goes_on_from_a_list(self):
        self.one.post("objects/put", name=f"{self.name}/a", value="1")
        revision = self.one.get("objects", prefix=self.name)["revision"]
        self.one.post("objects/delete", name=f"{self.name}/a")
        with self.two.watch("watch/objects", revision + 1, prefix=self.name) as watch:
            self.assertEqual(watch.item()["change"], "deleted")
            written = self.one.post("objects/put", name=f"{self.name}/b", value="2")
            self.assertEqual(watch.item()["revision"], written["revision"])
        present = self.one.watch("watch/objects", prefix=self.name, for_ms=0).items()
        self.assertEqual([item["change"] for item in present], ["present", "listed"])
        (absent,) = self.one.watch("watch/object", name=f"{self.name}/a", for_ms=0).items()
        self.assertEqual(absent["change"], "absent")

    def test_proofs_verify_without_the_gateway(self):
        self.acquire(holder="a")
        proof = self.one.get("proofs/lease", resource=self.name, nonce="4711")
        self.assertEqual(verify(proof, "--nonce", "4711")["lease"]["holder"], "a")
        proof = self.one.get("proofs/lease", resource=self.name, party=True)
        self.assertEqual(verify(proof)["lease"]["issuer"], self.one.get("caller")["key"])
        revision = self.one.post("objects/put", name=self.name, value="x")["revision"]
        proof = self.one.get("proofs/object", name=self.name)
        self.assertEqual(verify(proof)["object"]["revision"], revision)


class Approvals(Case):
    def test_callers_ask_and_vote_with_their_keys(self):
        asker = self.caller("asker", "--prefix", "deploy/", "--right", "adjudication/request")
        voters = [self.caller(f"voter{i}", "--prefix", "deploy/") for i in range(2)]
        keys = [f"--approver={client.get('caller')['key']}" for client in (asker, *voters)]
        command("approval", "policy", "deploy", *keys, "--need", 2)
        wish = {"policy": "deploy", "request": {"action": {"version": "2.1"}}}
        request = asker.post("approvals/request", "ask", **wish)
        named = {"id": request["id"]}
        elsewhere = Client(self.two.url, asker.token)
        self.assertEqual(elsewhere.post("approvals/request", "ask", **wish)["id"], request["id"])
        self.refused(403, "VOTE_OWN_REQUEST", asker.post, "approvals/approve", **named)
        self.refused(403, "VOTE_NOT_APPROVER", self.one.post, "approvals/approve", **named)
        voters[0].post("approvals/approve", "vote", **named, digest=request["digest"])
        self.assertEqual(voters[0].post("approvals/approve", "vote", **named)["yes"], 1)
        self.refused(409, "STEP_WRONG_STATE", asker.post, "approvals/use", **named)
        voters[1].post("approvals/approve", **named, reason="looks right")
        self.assertEqual(self.two.get("approval", **named)["state"], "approved")
        used = asker.post("approvals/use", "use", **named)
        self.assertEqual(elsewhere.post("approvals/use", "use", **named)["state"], "used")
        self.refused(409, "STEP_WRONG_STATE", asker.post, "approvals/use", **named)
        proof = asker.get("proofs/record", seq=used["seq"], content=True)
        self.assertEqual(verify(proof)["content"]["events"][0]["type"], "adjudication.Used")
        self.assertEqual(len(asker.get("proofs/object", name=request["id"])["object"]["yes"]), 2)
        proof = asker.get("proofs/object", name=request["id"], without_voters=True)
        self.assertNotIn("yes", verify(proof)["object"])

        second, third = (asker.post("approvals/request", **wish)["id"] for _ in range(2))
        self.assertEqual(voters[0].post("approvals/deny", id=second)["no"], 1)
        self.assertEqual(asker.post("approvals/withdraw", id=third)["state"], "withdrawn")
        self.assertEqual(asker.get("approvals", state="used")["count"], 1)
        withdrawn = asker.get("objects", state="withdrawn")["objects"]
        self.assertEqual([one["name"] for one in withdrawn], [third])
        page = asker.get("approvals", all=True, limit=2)
        rest = asker.get("approvals", all=True, after=page["next"])
        ids = [row["id"] for row in page["approvals"] + rest["approvals"]]
        self.assertEqual(ids, sorted([request["id"], second, third]))
        self.assertNotIn(third, [row["id"] for row in asker.get("approvals")["approvals"]])
        self.assertEqual(self.caller("stranger").get("approvals", all=True)["count"], 0)

        key = voters[0].get("caller")["key"]
        command("key", "name", key, "Zoë")
        self.assertEqual(asker.get("key", key=key)["name"], "Zoë")
        (policy,) = asker.get("policies")["policies"]
        self.assertIn("Zoë", [voter.get("name") for voter in policy["voters"]])
        named = {"id": asker.post("approvals/request", **wish)["id"]}
        for voter in voters:
            voter.post("approvals/approve", **named)
        self.assertEqual(voters[1].post("approvals/retract", **named)["state"], "pending")
        voters[1].post("approvals/approve", **named)
        cancelled = voters[0].post("approvals/cancel", **named, reason="no")["cancelled_by"]
        self.assertEqual(cancelled, {"key": key, "name": "Zoë", "reason": "no"})

    def test_a_past_request_of_groups_is_read_from_the_ledger(self):
        voters = {name: self.caller(name, "--prefix", "past/") for name in ("acme", "bolt")}
        groups = {name: [voter.get("caller")["key"]] for name, voter in voters.items()}
        definition = json.loads((ROOT / "schemas/types/adjudication.json").read_text())
        definition["approvers"] = {"need": 2, "groups": groups}
        definition["states"]["used"]["lapse"]["after"] = "1ms"
        command("schema", "register", "-", "--prefix", "past/", stdin=json.dumps(definition))
        reader = voters["acme"]
        self.assertEqual(reader.get("policies")["policies"][0]["groups"], groups)
        self.assertTrue(reader.get("types")["types"][0]["newest"])
        asked = self.one.post("approvals/request", policy="past", request={"action": {}})
        for voter in voters.values():
            voter.post("approvals/approve", id=asked["id"])
        self.one.post("approvals/use", id=asked["id"])
        self.until(lambda: reader.get("approvals", all=True)["count"] == 0, "its removal")
        shown = reader.get("approval", id=asked["id"])
        votes = [(one["group"], one["vote"]) for one in shown["approvers"]]
        self.assertEqual((shown["end"], votes), ("used", [("acme", "yes"), ("bolt", "yes")]))
        self.assertEqual(reader.get("approvals", history=True)["approvals"], [shown])

    def test_proposals_are_those_of_the_command(self):
        command("governance", "set-parameter", "reads_open=0")
        (proposal,) = self.until(lambda: self.two.get("proposals")["proposals"], "the proposal")
        self.assertEqual(proposal["state"], "open")
        self.assertIn("reads_open=0", proposal["change"])
        (listed,) = json.loads(command("governance", "list", "--json"))["proposals"]
        listed["expires_ms"] = listed["event"]["payload"]["expires_at_ms"]
        self.assertEqual(proposal, {name: listed[name] for name in proposal})


class Callers(Case):
    def test_a_caller_stays_below_its_prefix(self):
        team = self.caller("team", "--prefix", "team/")
        grant = self.acquire("teammate/secret")
        changes = [{"put": {"name": name}} for name in ("team/a", "teammate/secret")]
        mixed = self.one.post("objects/change", changes=changes)["revision"] - 1
        team.post("leases/acquire", resource="team/a", ttl_ms=FOREVER_MS)
        foreign = "teammate/secret"
        for path in "lease", "proofs/lease", "watch/lease", "history":
            self.refused(403, "DENIED", team.get, path, resource=foreign)
        for path in "object", "proofs/object", "watch/object":
            self.refused(403, "DENIED", team.get, path, name=foreign)
        lists = ["leases", "objects", "capabilities", "types", "approvals"]
        for path in *lists, "watch/leases", "watch/objects", "watch/records":
            self.refused(403, "DENIED", team.get, path, prefix="teamm")
        self.refused(403, "DENIED", team.get, "proposals")
        self.refused(403, "DENIED", team.get, "proofs/record", seq=mixed, content=True)
        self.refused(403, "DENIED", team.post, "leases/release", **grant_name(grant))
        self.refused(
            403, "DENIED", team.post, "objects/put", name="team/a", lease=grant_name(grant)
        )
        probe = {"expect": [{"name": foreign, "revision": 0}], "changes": []}
        self.refused(403, "DENIED", team.post, "objects/change", **probe)

        seen = [team.get(path, prefix="te", **{"after": "!"}) for path in lists[:3]]
        seen += team.watch("watch/records", "oldest", follow=False).items()
        seen += team.watch("watch/objects", "oldest", follow=False).items()
        seen += team.watch("watch/leases", for_ms=0).items()
        self.assertNotIn("secret", json.dumps(seen))
        self.assertEqual([page["count"] for page in seen[:3]], [1, 1, 1])
        self.assertEqual(sum("team/a" in json.dumps(item) for item in seen[3:]), 4)

    def test_rights_come_from_capabilities(self):
        reader = self.caller("reader", "--read-only", "--all")
        wish = {"resource": f"{self.name}/a"}
        self.refused(403, "NO_RIGHT", reader.post, "leases/acquire", **wish)
        gift = {"subject": reader.get("caller")["key"], "rights": ["lease/*"]}
        self.one.post("capabilities/grant", id="gift", resource_prefix=self.name, **gift)
        reader.post("leases/acquire", **wish, ttl_ms=FOREVER_MS)
        (row,) = self.two.get("capabilities", prefix=self.name)["capabilities"]
        self.assertEqual((row["id"], row["leases"]), ("gift", 1))
        self.two.post("capabilities/revoke", id="gift", release_leases=True)
        self.refused(404, "NOT_FOUND", reader.get, "lease", **wish)
        self.refused(401, "DENIED", Client(self.one.url, os.urandom(32).hex()).get, "leases")

    def test_bad_input_is_named(self):
        for word, members in {
            "resource: is missing": {},
            "ttl: is unknown": {"resource": "a", "ttl": 5},
            "ttl_ms: must be an integer": {"resource": "a", "ttl_ms": "5"},
            "resource: must be printable": {"resource": "a b"},
        }.items():
            error = self.refused(400, "BAD_INPUT", self.one.post, "leases/acquire", **members)
            self.assertIn(word, error["message"])
        for key in "", "a b", "k" * 129:
            self.refused(400, "BAD_INPUT", self.one.post, "objects/put", key, name="a")
        self.refused(400, "BAD_INPUT", self.one.post, "objects/put", name="a", value_base64="a=b")
        self.refused(400, "BAD_INPUT", self.one.send("POST", "objects/put", body="{").answer)
        for odd in {"n": 2**64}, {"text": "\0"}, {"\0": 1}:
            post = self.one.post
            self.refused(409, "BAD_PAYLOAD", post, "events", type="a.B", object="a", payload=odd)
            self.refused(409, "BAD_PAYLOAD", post, "approvals/request", policy="a", request=odd)
            self.refused(400, "BAD_INPUT", post, "objects/put", name="a", **odd)
        self.refused(400, "BAD_INPUT", self.one.get, "leases", prefx="a")
        self.refused(400, "BAD_INPUT", self.one.get, "leases", limit=-1)

    def test_the_gateway_serves_the_documented_file(self):
        self.assertEqual(self.one.get("openapi.json"), OPENAPI)
