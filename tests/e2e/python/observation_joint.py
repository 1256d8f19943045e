"""Observations while kernel is handed over to T0 and back. The tests run in the order of their
numbers."""

import json
import os
import subprocess
import time
from pathlib import Path

import apm2
import tenancy
from observations import command, exchange
from tenancy import COUNTER

T0_KEYS = [str(Path(os.environ["APM2_CLUSTER"], "t0", f"t0-{n}.pem")) for n in (1, 2, 3)]
ONCE = "once:result"


def hand_over(grantee):
    options = "--keep-delegations", "--yes", "--wait", "--approve-with", *T0_KEYS
    command("namespace", "replace-root", "kernel", "--grantee", grantee, *options)


def on_host(*words):
    """On the host of n4, without a key."""
    env = {name: value for name, value in os.environ.items() if name != "APM2_KEY"}
    argv = [os.environ["APM2_BIN"], "--node", "n4", "observe", *words]
    return subprocess.run(argv, env=env, capture_output=True, text=True, check=False)


def keyless(verb, name, kind, value, *more):
    return on_host(verb, "--id", name, "--kind", kind, json.dumps(value), *more)


def reasons(seen, prefix):
    return [late["reason"] for late in seen.late(prefix)]


class Joint(tenancy.Tenancy):
    def assert_denied(self, *words):
        done = keyless(*words)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("only below node/n4/", done.stderr)

    def test_0_a_new_namespace_is_joint_from_the_start(self):
        options = "--grantee", "t0", "--wait", "--approve-with", *T0_KEYS
        command("namespace", "create", "club", *options)
        words = "put", "acme/x", ONCE, 1, "--namespace=club"
        self.until(lambda: "only below" in keyless(*words).stderr, True)
        self.anchor()
        listed = on_host("state", "--namespace=club", "--json")
        listed.check_returncode()
        self.assertNotIn("acme/x", listed.stdout)

    def test_0_a_waiting_command_outlasts_a_restart(self):
        """A new namespace restarts anti-entropy on all nodes."""
        exchange("stop", "n2", "n3")
        argv = os.environ["APM2_BIN"], "--node", "n1", "observe", "anchor", "--timeout", "120s"
        waiters = [subprocess.Popen(argv, stderr=subprocess.PIPE) for _ in range(8)]
        for _ in range(2):
            time.sleep(2)
            exchange("restart", "n1")
        exchange("start", "n2", "n3")
        ends = [(waiter.communicate()[1], waiter.returncode) for waiter in waiters]
        self.assertEqual([said for said, code in ends if code != 0], [])

    def test_1_values_from_before_the_hand_over_stay(self):
        seen = self.tenant("acme")
        self.tenant("turning")
        for prefix in "turning", "node":
            reads = "--grantee=acme.pem", "--right=gateway/read", f"--prefix={prefix}/"
            command("capability", "grant", f"acme-reads-{prefix}", *reads)
        self.grant("leaver", "--key", "acme.pem", "--prefix", "acme/")
        seen.add("acme/old", COUNTER, 5)
        keyless("put", "acme/old", "State", 1).check_returncode()
        hand_over("t0")
        self.anchor()
        self.shows(seen, "acme/old", "State", 1)
        self.shows(seen, "acme/old", COUNTER, 5)

    def test_2_a_host_without_a_key_writes_only_about_its_node(self):
        seen = self.connect("acme")
        self.assert_denied("put", "acme/test", ONCE, "failed")
        self.assert_denied("add", "acme/old", COUNTER, 1)
        self.assert_denied("put", "node/n1/disk", "State", 1)
        keyless("put", "node/n4/disk", "State", 1).check_returncode()
        keyless("add", "node/n4/disk", COUNTER, 2).check_returncode()
        self.shows(seen, "node/n4/disk", COUNTER, 2)
        self.shows(seen, "node/n4/disk", "State", 1)

    def test_3_the_merge_refuses_what_a_node_without_its_ledger_has_stored(self):
        seen = self.connect("acme")
        command("--node", "n4", "service", "stop", "consensus")
        exchange("restart", "n4")
        self.until(lambda: keyless("put", "acme/test", ONCE, "failed").returncode, 0)
        command("--node", "n4", "service", "start", "consensus")
        self.until(lambda: set(reasons(seen, "acme/test")), {"refused"})
        self.anchor()
        seen.put("acme/test", ONCE, "passed")
        self.shows(seen, "acme/test", ONCE, "passed")

    def test_4_lone_reports_are_endorsed_unless_their_right_has_ended(self):
        seen, turning, leaver = map(self.connect, ("acme", "turning", "leaver"))
        log = os.urandom(2**20)
        exchange("stop", "n1", "n2", "n3")
        self.assertEqual(seen.put("acme/log", "Log", file=log, copies=1).nodes, 1)
        turning.add("turning/sum", COUNTER, 7, copies=1)
        turning.put("turning/total", COUNTER, 100, instance="w", copies=1)
        leaver.put("acme/left", "State", 1, copies=1)
        self.assertEqual(leaver.get("acme/left", "State", copies=1).value, 1)
        turned = self.rotate("turning", "turned")
        command("capability", "revoke", "leaver", "--key", "acme.pem")
        exchange("start", "n2", "n3")
        self.until(lambda: getattr(seen.get("turning/sum", COUNTER, copies=3), "value", 0), 7)
        exchange("start", "n1")
        with self.assertRaises(apm2.Error):
            turning.add("turning/sum", COUNTER, 1)
        turned.put("turning/total", COUNTER, 110, instance="w")
        self.shows(seen, "turning/total", COUNTER, 110)
        self.until(lambda: seen.file("acme/log") == log, True)
        self.until(lambda: reasons(seen, "acme/l"), ["unconfirmed"])
        self.shows(seen, "acme/left", "State", None)

    def test_5_proposals_and_the_old_rule_work_for_the_way_back(self):
        seen = self.connect("acme")
        command("key", "new", "--output", "root.pem")
        hand_over("root.pem")
        self.anchor()
        keyless("put", "acme/old", "State", 2).check_returncode()
        self.shows(seen, "acme/old", "State", 2)
        self.shows(seen, "turning/sum", COUNTER, 7)
        self.shows(seen, "acme/left", "State", None)
