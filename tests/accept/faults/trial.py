"""The course of one row, and its judgement."""

import contextlib
import re
import time

import advice
import table
from cluster import PEER, VICTIM, Failure
from load import light_load

NAMED_WITHIN_S = 60
PAGED_WITHIN_S = 60  # from the moment at which the status names the cause
QUIET_WITHIN_S = 120
POLL_S = 1.5
MOMENT_S = 10
DOCTOR = "apm2 doctor"
# It tells other people, so it may page beside the alert about the cause.
QUORUM_LOST = "ConsensusQuorumLost"


def remarks(status):
    return status["reasons"] + status.get("notices", [])


class Trial:
    def __init__(self, row, cluster, pages, hold_s):
        self.row, self.cluster, self.pages, self.hold_s = row, cluster, pages, hold_s
        self.complaints, self.said = [], []
        self.statuses, self.findings = {}, {}
        self.struck = self.began = None  # when making the fault began, and when it was complete
        self.cure_began = self.named_s = self.paged_s = self.ended_s = None
        self.witness = self.reason = None
        self.paging = set()
        self.held_back = set()  # These must not page either when their cause ends before them.
        self.printed = ""  # by the command that the reason advises

    @property
    def victims(self):
        return self.cluster.nodes if self.row.is_on_all else [VICTIM]

    def complain(self, text):
        if text and text not in self.complaints:
            self.complaints.append(text)

    def age_s(self):
        return time.time() - self.began

    def record(self, moment):
        """Keeps what the statuses and the alerts say now, for the report of a failure."""
        self.said.append(f"{moment}:")
        for node, status in self.statuses.items():
            self.said.append(f"  {node} is {status['health']}")
            self.said += [f"    {it['text']} -> {it['command']}" for it in remarks(status)]
        self.said += [f"  {line}" for line in self.pages.describe()]

    # ---- before and after ----

    def is_calm(self):
        if self.pages.brewing():
            return False
        for node in self.cluster.nodes:
            self.statuses[node] = self.cluster.status(node)
            if self.statuses[node]["health"] != "healthy":
                return False
        return self.cluster.gateway is None or not self.cluster.gateway.status()["reasons"]

    def await_calm(self, moment):
        end = time.time() + QUIET_WITHIN_S
        while not self.is_calm():
            if time.time() > end:
                self.statuses = {node: self.cluster.status(node) for node in self.cluster.nodes}
                self.record(moment)
                alerts = ", ".join(sorted(self.pages.brewing())) or "none"
                raise Failure(f"{moment}, the cluster is not healthy and quiet (alerts: {alerts})")
            time.sleep(POLL_S)

    def prove_work(self):
        self.cluster.apm2(VICTIM, "object put drill/proof", self.row.name)
        self.cluster.apm2(VICTIM, "observe put 1 --trust-node --kind Drill --id", self.row.name)

    # ---- while the fault lasts ----

    def check_claims(self, source, reasons):
        for reason in reasons:
            for cause, words in table.CAUSES.items():
                if cause not in self.row.causes and re.search(words, reason["text"]):
                    self.complain(f"{source} names a wrong cause ({cause}): {reason['text']}")
            self.check_allowed(source, reason["command"])

    def check_allowed(self, source, command):
        for words in *table.ALWAYS_FORBIDDEN, *self.row.forbidden:
            if re.search(words, advice.without_comment(command)):
                self.complain(f"{source} advises what the runbook forbids: {command}")

    def names_cause(self, reason):
        return all(re.search(words, reason["text"]) for words in self.row.words)

    def look(self, nodes):
        for node in nodes:
            self.statuses[node] = self.cluster.status(node)
            self.check_claims(node, self.statuses[node]["reasons"])
        if self.cluster.gateway is not None:
            self.statuses[table.GATEWAY] = self.cluster.gateway.status()
        found = [
            (witness, reason)
            for witness in self.row.witnesses
            for reason in remarks(self.statuses[witness])
            if self.names_cause(reason)
        ]
        if found:
            self.witness, self.reason = found[0]
            self.named_s = self.named_s or self.age_s()
        if paged := self.pages.paged(self.struck):
            self.paged_s = max(min(paged.values()) - self.began, 0)
        return bool(found)

    def observe(self, is_done, limit_s):
        while not is_done() and self.age_s() < limit_s:
            time.sleep(POLL_S)
            self.look([VICTIM, PEER])

    def check_blame(self):
        """A healthy node must not send the operator to another healthy node."""
        for node in set(self.cluster.nodes) - set(self.victims):
            for reason in self.statuses[node]["reasons"]:
                named = set(re.findall(r"\bn\d\b", reason["text"]))
                if named - {node} and not named & set(self.victims):
                    self.complain(f"{node} blames a healthy node: {reason['text']}")

    def await_status_and_page(self):
        if self.row.witnesses:
            self.observe(lambda: self.named_s, NAMED_WITHIN_S)
            if not self.named_s:
                where = " or ".join(self.row.witnesses)
                self.complain(f"{where} does not name the cause: {' + '.join(self.row.words)}")
        slowness_s = 0 if self.pages.is_shortened else self.pages.look_s
        self.observe(lambda: self.paged_s, (self.named_s or 0) + PAGED_WITHIN_S + slowness_s)
        # The last row's cause may still hold this row's alert back: see Apm2Inhibitor.
        self.observe(lambda: self.pages.firing or not self.pages.held_back(), self.age_s() + 45)
        self.observe(lambda: False, self.age_s() + self.hold_s)
        # With shortened waits, a symptom's alert can fire before the node has found the cause.
        self.observe(lambda: len(self.pages.firing - {QUORUM_LOST}) <= 1, self.soon())
        # A reason may be missing for a moment, as while a service restarts.
        is_named = self.look(self.cluster.nodes)
        if self.named_s and not any(is_named or self.look([VICTIM, PEER]) for _ in self.pauses()):
            self.complain("the status has stopped naming the cause, although the fault lasts")
        self.check_blame()
        self.observe(lambda: self.pages.firing <= set(self.pages.paged(self.struck)), self.soon())
        self.paging = self.pages.firing & set(self.pages.paged(self.struck))
        self.held_back = self.pages.held_back()
        if not self.paging:
            self.complain("nobody is paged")
        is_lost = all(self.statuses[it].get("quorum_met") is False for it in self.cluster.nodes)
        if is_lost and QUORUM_LOST not in self.paging:
            self.complain(f"no node has a quorum, but {QUORUM_LOST} does not page")
        self.record(f"after {self.age_s():.0f} s of the fault")

    def soon(self):
        return self.age_s() + MOMENT_S

    def pauses(self):
        end_s = self.soon()
        while self.age_s() < end_s:
            yield
            time.sleep(POLL_S)

    def check_pages(self):
        for name in self.pages.paged(self.struck):
            if self.pages.has_outlasted_shipped_wait(name, self.struck):
                self.paging.add(name)
        # Whether such a moment sends a message is a matter of chance, so the moment itself fails.
        for name in sorted(self.held_back):
            if self.pages.first(name, "firing", self.cure_began):
                self.complain(f"{name} outlasts its cause, and is no longer held back")
        self.said += self.pages.history(self.struck)
        if len(self.paging - {QUORUM_LOST}) > 1:
            self.complain(f"one cause pages several times: {', '.join(sorted(self.paging))}")
        if QUORUM_LOST in self.paging and not self.row.ends_quorum:
            self.complain(f"{QUORUM_LOST} pages, although a quorum works")
        for name in self.paging:
            if (delay_s := self.pages.shipped_delay_s(name)) > PAGED_WITHIN_S:
                self.complain(f"as shipped, {name} takes up to {delay_s} s to page")

    # ---- following the advice ----

    def type(self, source, command, shown_by):
        self.check_allowed(source, command)
        node = advice.node_of(command, shown_by)
        if source != "the runbook" and re.search(r"^apm2 (--node \w+ )?doctor\b", command):
            return self.ask_doctor(node)
        complaint, output = advice.type_command(self.cluster, command, node)
        # The status of a node whose consensus does not run is an error that names the cause.
        if not (" consensus status" in command and self.statuses[node]["health"] == "unknown"):
            self.complain(complaint)
        lines = [f"  {line}" for line in output.splitlines() if not line.startswith("ok ")]
        self.said += [f"{source} advises on {node}: {command}", *lines]
        return output

    def ask_doctor(self, node):
        if node not in self.findings:
            self.findings[node] = advice.doctors_findings(self.type("the runbook", DOCTOR, node))
            self.check_claims("doctor", self.findings[node])
            if node in self.row.witnesses and not any(map(self.names_cause, self.findings[node])):
                self.complain(f"`apm2 doctor` on {node} does not name the cause")

    def has_typed(self, words):
        return self.reason and re.search(words, advice.without_comment(self.reason["command"]))

    def read_section(self, source, anchor, must_cure):
        text = advice.section(anchor or "")
        if text is None:
            self.complain(f"{source} names no section of the runbook ({anchor})")
        elif must_cure and not advice.describes(text, (self.row.words or ("",))[-1], self.row.cure):
            self.complain(f"the section {anchor} does not describe the cure: {self.row.cure}")

    def follow_advice(self):
        # An error of the command, a notice and a gateway's check have no section of their own.
        has_section, all_alerts = False, self.pages.alerts
        if self.reason is not None and self.witness != table.GATEWAY:
            self.ask_doctor(self.witness)
            self.printed = self.type("the status", self.reason["command"], self.witness)
            is_reason = self.reason not in self.statuses[self.witness].get("notices", [])
            has_section = is_reason and not self.reason.get("is_error")
        if has_section:
            self.read_section("the reason", self.reason.get("runbook"), must_cure=True)
        for name in sorted(self.paging):
            alerts = [it for it in all_alerts if it["labels"]["alertname"] == name]
            for alert in alerts[:1]:
                notes, node = alert["annotations"], alert["labels"].get("node_id", PEER)
                is_guide = not has_section and (name != QUORUM_LOST or len(self.paging) == 1)
                self.read_section(name, notes.get("runbook"), must_cure=is_guide)
                if self.reason is None or notes["command"] != self.reason["command"]:
                    self.type(name, notes["command"], node if node in self.cluster.nodes else PEER)

    # ---- the whole row ----

    def suffer(self):
        """A fault is a generator: it strikes, yields, and is sent the trial in order to cure."""
        fault = self.row.fault(self.cluster, self.victims)
        self.struck = time.time()
        next(fault)
        self.began = time.time()
        if self.row.cure is None:
            self.observe(lambda: False, NAMED_WITHIN_S / 2)
            self.record("while the node should heal itself")
        else:
            self.await_status_and_page()
            self.cure_began = time.time()
            self.follow_advice()
        with contextlib.suppress(StopIteration):
            fault.send(self)

    def run(self):
        self.await_calm("before the fault")
        with light_load(self.cluster) if self.row.is_busy else contextlib.nullcontext():
            self.suffer()
            cured = time.time()
            self.await_calm("after the cure")
        self.ended_s = time.time() - cured
        self.check_pages()
        self.prove_work()
