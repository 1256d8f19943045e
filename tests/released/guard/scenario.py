"""A cluster's life as a script would drive it, with the exit code and JSON of every command.

`make` plays it with a release, and keeps the cluster as the fixture and the facts as the promise.
`run` plays it with today's build. Add steps freely, but change no label: released facts name it.
"""

import json
import re

import scenario_0_2
import scenario_0_3
import scenario_0_4
import scenario_0_5
from harness import expect, json_documents, wait_until
from interface import json_facts, route_facts
from programs import run_python_code

NODES = ["n1", "n2", "n3", "n5"]  # the validators at the end

# A program that ends without closing its session.
OPEN_SESSION = """
import os
import apm2

session = apm2.connect(ttl=3600)
leases = [session.lease(f"worker/{i}", holder="worker") for i in (1, 2)]
os._exit(0)
"""

READS = [
    "version",
    "dev status",
    "service list",
    "top --once",
    "doctor --node n1",
    "config show --node n1",
    "consensus status",
    "consensus status --verbose",
    "consensus validators",
    "consensus why",
    "consensus trace",
    "consensus metrics",
    "consensus byzantine-evidence list",
    "governance list",
    "governance parameters",
    "namespace list",
    "key list",
    "lease list",
    "lease list --stale",
    "lease get db/primary",
    "capability list",
    "event get --seq 0",
    "schema list",
    "schema show LeaseIssued",
    "schema handshake --peer n2 --node n1",
    "sync status",
    "observe list",
    "observe state",
    "observe conflicts",
    "ledger diff --peer n2 --node n1",
    "ledger verify-chain --node n1",
]

# Facts that depend on the machine or on timing: its load, its disk, the minute that has begun.
UNSTEADY = re.compile(
    r"^exit (doctor|top|dev status)|^json doctor.*\.next|\.history\.\w+\[\]"
    r"|\.last_replaced_ago_ms|\.rejoined_ms|\.disk\.\w+ is a|\.notices\[\]"
    r"|^metric apm2_health_reason has"
)


class Scenario:
    def __init__(self, cluster):
        self.cluster = cluster
        self.facts = set()
        self.read_facts = set()  # of the last read()

    def type(self, line, *more, code=0, label=None, **options):
        """Runs `apm2 --json LINE MORE...`. The label is the line, so MORE holds what varies."""
        label = label or line
        done = self.cluster.run("--json", *line.split(), *more, code=code, **options)
        self.facts.add(f"exit {label}: {done.returncode}")
        documents = json_documents(done.stdout)
        for document in documents:
            self.facts |= json_facts(label, document)
        for text in done.stderr.splitlines():
            if text.startswith("{"):
                self.facts |= json_facts(f"{label} (stderr)", json_documents(text)[0])
        return documents[-1] if documents else None

    def watch(self, line, *more, n_lines=1):
        """As `type`, for a command that never ends. Returns the last of its first lines."""
        with self.cluster.running("--json", *line.split(), *more) as command:
            documents = json_documents("".join(command.stdout.readline() for _ in range(n_lines)))
        expect(len(documents) == n_lines, f"apm2 {line} printed only {documents}")
        for document in documents:
            self.facts |= json_facts(line, document)
        return documents[-1]

    def path(self, name):
        return self.cluster.dir / name

    def play(self, while_n4_is_down=lambda: None, is_for_fixture=False):
        self.cluster.env |= scenario_0_2.SETTINGS
        self.cluster.env["APM2_LEDGER_REFILL"] = "false"  # its pruned node is to stay so
        self.type("dev up", "--dir", self.cluster.dir, "--net", self.cluster.net)
        self.path("passphrase").write_text("the passphrase of a test\n")
        self.path("passphrase").chmod(0o600)
        self.leases()
        self.capabilities()
        self.wrappers()
        self.failures()
        self.validators(while_n4_is_down)
        if is_for_fixture:  # before the proposals that are to stay valid
            scenario_0_5.replace_t0(self, NODES)
        self.namespaces()
        self.observations()
        scenario_0_2.play(self, NODES)
        scenario_0_3.play(self)
        scenario_0_4.play(self)
        scenario_0_5.play(self)
        if is_for_fixture:
            scenario_0_5.age_a_policy(self)
            scenario_0_4.raise_revisions(self)
        scenario_0_2.pruning(self)
        self.files()
        scenario_0_5.files(self)
        self.cluster.wait_for_agreement(NODES)
        self.read()

    def leases(self):
        self.type("lease issue", "db/primary", "--holder", "svc-a", "--ttl", "24h")
        self.type("lease renew", "db/primary", "--ttl", "48h")
        self.type("lease issue", "db/released", "--holder", "svc-a", "--ttl", "24h")
        self.type("lease release", "db/released")
        session = self.type("lease issue", "session/a", "--holder", "svc-a", "--ttl", "24h")
        tied = ["db/tied", "--holder", "svc-a", "--ttl", "48h", "--session", session["lease_id"]]
        self.type("lease issue", *tied)
        run_python_code(self.cluster, self.cluster.build, "-c", OPEN_SESSION)
        payloads = [{"resource": f"bulk/{i}", "holder": "b", "ttl_ms": 86400000} for i in range(3)]
        payloads.append({"resource": "db/expired", "holder": "b", "ttl_ms": 1})
        lines = [json.dumps({"type": "LeaseIssued", "payload": p}) + "\n" for p in payloads]
        self.type("event submit - --bundle 2", input="".join(lines))
        self.type("event get", session["bundle"])

    def capabilities(self):
        names = ("team.pem", "job.pem", "job-rotated.pem", "former.pem")
        team, job, rotated, former = map(self.path, names)
        self.type("key new --encrypt", "--output", team)
        for key in (job, former):
            self.type("key new", "--output", key)
        rights = ["--right", "lease/*", "--right", "capability/delegate", "--leases-max", "100"]
        self.type("capability grant", "team", "--grantee", team, "--prefix", "team/", *rights)
        part = ["--parent", "team", "--key", team, "--right", "lease/*", "--ttl", "48h"]
        self.type("capability delegate", "job", "--grantee", job, "--prefix", "team/job/", *part)
        self.type("capability delegate", "former", "--grantee", former, *part)
        self.type("lease issue", "team/job/1", "--holder", "job", "--ttl", "24h", "--key", job)
        self.type("lease issue", "team/x", "--holder", "former", "--ttl", "24h", "--key", former)
        self.type("capability revoke", "former", "--release-leases")
        self.type("key rotate", "--key", job, "--output", rotated)
        self.type("key show", rotated)

    def wrappers(self):
        hold = ["lease", "hold", "db/job", "--holder", "job", "--ttl", "1h", "--"]
        done = self.cluster.run(*hold, "sh", "-c", "env; exit 7", code=7)
        names = [line.split("=")[0] for line in done.stdout.splitlines()]
        self.facts |= {f"environment lease hold: {n}" for n in names if n.startswith("APM2_LEASE")}
        fence = self.cluster.work.dir / "fence"
        fence.mkdir()
        self.type("fence run", fence, "--token", "5", "--", "true")
        self.type("fence run", fence, "--token", "4", "--", "true", code=75, label="an old token")

    def failures(self):
        lease = "--holder svc-b --ttl 1h"
        for label, line, *more in [
            ("a held lease", f"lease issue db/primary {lease}"),
            ("hold of a held lease", "lease hold db/primary --holder svc-b -- true"),
            ("a free lease", "lease get db/nothing"),
            ("no right", f"lease issue db/other {lease} --key", self.path("job-rotated.pem")),
            ("a rotated key", f"lease issue team/job/2 {lease} --key", self.path("job.pem")),
            ("no key file", f"lease issue db/other {lease} --key", self.cluster.genesis),
            ("no genesis file", "consensus genesis verify", self.path("cluster.json")),
            ("an unknown flag", "lease list --no-such-flag"),
            ("a missing flag", "lease issue db/other"),
        ]:
            self.type(line, *more, code=None, label=label)
        # An event without the right gets a record only beside one with it.
        names = ("team/job/brief", "db/other")
        payloads = [{"resource": name, "holder": "job", "ttl_ms": 1} for name in names]
        text = "".join(json.dumps({"type": "LeaseIssued", "payload": p}) + "\n" for p in payloads)
        key = self.path("job-rotated.pem")
        self.cluster.run("event", "submit", "-", "--bundle=2", "--key", key, input=text, code=1)

    def validators(self, while_n4_is_down):
        approve = ["--approve-with", *self.cluster.t0]
        leader = "n3" if self.cluster.status("n1")["leader_id"] == "n1" else "n1"
        self.type("consensus transfer-leadership", "--to", leader)
        self.type("consensus invite", "--id", "n6", "--node", "n1")
        self.type("dev down", "n4")
        self.type("consensus status --node n4", code=None, label="a stopped node")
        while_n4_is_down()
        new = self.type("dev add-node")
        card = ["--id", "n5", "--address", new["address"], "--key-file", new["key_file"]]
        self.type("consensus add-validator --wait", *card, *approve)

        def all_see_n5():
            counts = [self.cluster.status(node).get("active_validators") for node in NODES]
            expect(counts == [4] * 4, f"the nodes count {counts} active validators")

        wait_until(all_see_n5)
        self.type("consensus remove-validator --wait", "--id", "n4", *approve)
        self.cluster.wait_for_agreement(NODES)
        key = self.cluster.work.dir / "n2-new.pem"
        self.type("consensus keygen", "--output", key)
        self.type("consensus rotate-key --wait", "--id", "n2", "--key-file", key, *approve)
        self.cluster.wait_for_agreement(NODES)

    def namespaces(self):
        approve = ["--approve-with", *self.cluster.t0]
        self.type("namespace create --wait", "payments", *approve)
        self.cluster.wait_for_agreement(NODES)
        lease = ["invoice/1", "--holder", "clerk", "--ttl", "24h", "--namespace", "payments"]
        self.type("lease issue", *lease)
        self.type("namespace set --wait", "payments", "--clock", "wall", *approve)
        withdrawn = self.type("governance set-parameter", "reads_open=0", "--node", "n1")
        self.type("governance withdraw", withdrawn["id"], "--unlist", "--node", "n1")
        proposal = self.type("namespace create", "audit", "--node", "n1")
        self.type("governance approve", proposal["id"], "--node", "n1", *approve[:2])
        file = self.path("proposal.json")
        self.type("governance show", proposal["id"], "--node", "n1", "--output", file)
        self.type("governance sign", file, "--key", self.cluster.t0[1])

    def observations(self):
        for node, kind, payload in [
            ("n1", "note", '{"text": "first"}'),
            ("n2", "set:hosts", '"a"'),
            ("n3", "set:hosts", '"b"'),
            ("n5", "counter:jobs", "3"),
        ]:
            put = self.type("observe put", payload, "--kind", kind, "--id", "x", "--node", node)
        self.type("observe put", "1", "--kind", "note", "--namespace", "payments", "--node", "n1")
        self.type("observe get", put["feed"], put["seq"], "--node", "n5")

        def have_spread():
            digests = {self.cluster.ask("sync", "status", "--node", n)["digest"] for n in NODES}
            expect(len(digests) == 1, "the nodes have different observations")

        wait_until(have_spread)

    def files(self):
        self.cluster.verify_chain("n1", self.cluster.wait_for_agreement(NODES))
        self.type("ledger export", self.path("backup.db"), "--node", "n1")
        self.type("ledger verify-chain", self.path("backup.db"), label="ledger verify-chain FILE")
        self.type("db migrate", "--node", "n1")
        self.type("consensus genesis verify", self.cluster.genesis)
        other = self.cluster.work.dir / "other-genesis.json"
        cards = [f"--card={self.path(f'{node}/keys/{node}.card.json')}" for node in NODES]
        keys = [f"--t0-key={key}" for key in self.cluster.t0]
        keys.append(f"--actor-key={self.cluster.operator}")
        self.type("consensus genesis create", "--output", other, *cards, *keys)
        self.type("consensus genesis sign", other, keys[0])

    def read(self):
        """Changes nothing, so it can be repeated until every field has been seen."""
        reader = Scenario(self.cluster)
        parts = scenario_0_2, scenario_0_3, scenario_0_4, scenario_0_5
        for line in READS + [line for part in parts for line in part.READS]:
            # The last 20 records need not be of all kinds.
            reader.type(line, *(["--lines", "1000"] if line == "ledger tail" else []), code=None)
        facts = reader.facts | route_facts(f"{self.cluster.net}.1")
        self.read_facts = {fact for fact in facts if not UNSTEADY.search(fact)}
        self.facts |= self.read_facts
