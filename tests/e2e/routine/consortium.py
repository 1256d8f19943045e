"""The drill's cluster and its members, and how they type commands."""

import json
import os
import pathlib
import shutil
import subprocess
import time

# Far above any normal duration, so that a slow machine does not fail the drill's short form.
PATIENCE_S = 60


class Failure(Exception):
    """A wrong result, or a wait that ran out of time."""


def require(condition, complaint):
    if not condition:
        raise Failure(complaint)


def until(what, condition, pause_s=0.1):
    """Returns the first result of `condition` that is true."""
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        if time.monotonic() > end:
            raise Failure(f"not in time: {what}")
        time.sleep(pause_s)
    return result


def repeated(option, values):
    return [f"{option}={value}" for value in values]


class Process:
    """A program in the background. What it prints is kept in NAME.out and NAME.err."""

    started = []

    def __init__(self, name, argv, **variables):
        self.name = f"{name}-{len(Process.started)}"
        with open(f"{self.name}.out", "w") as out, open(f"{self.name}.err", "w") as err:
            self.child = subprocess.Popen(
                list(map(str, argv)),
                stdin=subprocess.PIPE,
                stdout=out,
                stderr=err,
                env=os.environ | variables,
            )
        Process.started.append(self.child)

    def printed(self):
        return pathlib.Path(f"{self.name}.out").read_text()

    def said(self):
        return pathlib.Path(f"{self.name}.err").read_text()

    def has_ended(self):
        return self.child.poll() is not None

    def last_words(self):
        return f"exit code {self.child.returncode}: {' '.join(self.said().splitlines()[-4:])}"

    def require_running(self):
        if self.has_ended():
            raise Failure(f"{self.name} has ended with {self.last_words()}")

    def await_end(self):
        until(f"{self.name} ends", self.has_ended, 0.02)
        return self.child.returncode

    def require_success(self):
        require(self.await_end() == 0, f"{self.name} has ended with {self.last_words()}")

    @staticmethod
    def end_all():
        for child in reversed(Process.started):
            child.terminate()
        for child in Process.started:
            try:
                child.wait(10)
            except subprocess.TimeoutExpired:
                child.kill()


class Consortium:
    """Files are made in the current folder. The key of NAME is NAME.pem, also after a rotation.

    The members acme and bolt run the programs. The member core submits what T0 has approved.
    """

    def __init__(self, random):
        self.random = random
        self.program = os.environ["APM2_BIN"]
        self.net = os.environ["E2E_NET"]
        self.dir = pathlib.Path(os.environ["APM2_CLUSTER"])
        self.t0 = [self.dir / f"t0/t0-{i}.pem" for i in (1, 2, 3)]
        self.typed = set()  # the words of the commands, for the check of the table
        self.addresses = {}  # of the validators that run
        self.absent = []  # validators that are down on purpose
        self.hosts = []
        self.n_names = 0
        self.file = {
            "namespace": "kernel",
            "members": {},
            "private": [{"prefix": "{member}/", "rights": ["*/*"], "leases_max": 2000}],
            "shared": [
                {
                    "prefix": "locks/",
                    "rights": ["lease/*", "capability/*", "key/rotate"],
                    "leases_max": 100,
                }
            ],
            "readers": [{"all": True, "members": ["core"]}],  # it plans, and inspects the others
            "policies": {
                "deploy": {"need": 2, "groups": {"acme": ["ann.pub"], "bolt": ["bob.pub"]}}
            },
        }

    def found(self, n_validators, n_absent, parameters):
        self.run(
            self.dir,
            "dev up",
            *("--dir", self.dir, "--net", self.net, "--nodes", n_validators, "--joint"),
            *repeated("--parameter", parameters),
        )
        self.addresses = {f"n{i}": f"{self.net}.{i}" for i in range(1, n_validators + 1)}
        for node in self.random.sample(self.nodes, n_absent):
            self.on_node(node, "dev down", node)
            del self.addresses[node]
            self.absent.append(node)
        self.office = self.new_host("office")
        for name in "acme", "bolt", "core":
            self.file["members"][name] = self.new_key(name)
        self.new_key("ann")
        self.new_key("bob")
        self.on_node(self.any_node(), "governance submit", self.sign_plan(first=True))

    # ---- commands ----

    def argv(self, cluster, words, *arguments):
        self.typed.add(words)
        return [self.program, "--cluster", *map(str, [cluster, *words.split(), *arguments])]

    def attempt(self, cluster, words, *arguments):
        argv = self.argv(cluster, words, "--yes", *arguments)
        try:
            return subprocess.run(
                argv, capture_output=True, text=True, input="", timeout=2 * PATIENCE_S
            )
        except subprocess.TimeoutExpired:
            raise Failure(f"`apm2 {words}` hangs") from None

    def run(self, cluster, words, *arguments):
        """Returns what the command printed, as JSON if that was asked for."""
        done = self.attempt(cluster, words, *arguments)
        if done.returncode != 0:
            line = " ".join(map(str, [words, *arguments]))
            said = " ".join((done.stdout + done.stderr).splitlines()[-6:])
            raise Failure(f"`apm2 {line}` exits with {done.returncode}: {said}")
        return json.loads(done.stdout) if "--json" in arguments else done.stdout

    def on_node(self, node, words, *arguments):
        return self.run(self.dir, words, "--node", node, *arguments)

    def by(self, actor, words, *arguments):
        """On a host without a node, which has nothing but genesis and the actor's key."""
        return self.run(self.office, words, "--key", f"{actor}.pem", *arguments)

    def approval(self):
        return ["--key", "core.pem", *repeated("--approve-with", self.t0)]

    def decide(self, words, *arguments, node=None):
        """Proposes a change with T0's approval, and waits until it is in force."""
        node = node or self.any_node()
        return self.on_node(node, words, *arguments, "--wait", *self.approval())

    # ---- keys and plans ----

    def unique(self, stem):
        self.n_names += 1
        return f"{stem}{self.n_names}"

    def new_key(self, name):
        self.run(self.dir, "key new", "--output", f"{name}.pem", "--public", f"{name}.pub")
        return f"{name}.pub"

    def rotate(self, name):
        self.by(name, "key rotate", "--output", "next.pem")
        os.replace("next.pem", f"{name}.pem")

    def enrol(self, member, stem, prefix, rights, *terms):
        """Returns the name of a new worker's key, which is also the id of its capability."""
        name = self.unique(stem)
        self.new_key(name)
        self.grant(member, name, prefix, rights, *terms)
        return name

    def grant(self, member, name, prefix, rights, *terms):
        rights = repeated("--right", rights)
        grantee = ["--grantee", self.consent(member, name), "--prefix", prefix]
        self.by(member, "capability grant", name, *grantee, *rights, *terms)

    def consent(self, member, name):
        public = self.run(self.office, "key public", f"{name}.pem", "--member", member)
        pathlib.Path(f"{name}.pub").write_text(public)
        return f"{name}.pub"

    def sign_plan(self, *options, first=False):
        """Returns the file of a proposal that puts `self.file` in force."""
        proposal = self.unique("plan") + ".json"
        pathlib.Path("consortium.json").write_text(json.dumps(self.file))
        line = ["namespace plan", "consortium.json", "--output", proposal, *options]
        if first:
            self.on_node(self.any_node(), *line)
        else:
            self.by("core", *line)
        self.sign(proposal)
        return proposal

    def sign(self, proposal):
        for key in self.t0:
            self.run(self.office, "governance sign", proposal, "--key", key)

    def apply_plan(self, *options):
        self.by("core", "governance submit", self.sign_plan(*options))

    # ---- clients' hosts ----

    def new_host(self, name):
        """Returns a genesis file in a new folder, so that no program reads another's files."""
        folder = pathlib.Path(self.unique(f"host-{name}-")).resolve()
        folder.mkdir()
        self.hosts.append(pathlib.Path(shutil.copy(self.dir / "genesis.json", folder)))
        self.find(self.hosts[-1])
        return self.hosts[-1]

    def find(self, host):
        self.run(host, "consensus find", self.addresses[self.any_node()])

    # ---- nodes ----

    @property
    def nodes(self):
        return sorted(self.addresses)

    def any_node(self, but=None):
        return self.random.choice([node for node in self.nodes if node != but])

    def shuffled_nodes(self):
        return self.random.sample(self.nodes, len(self.nodes))

    def config(self, node):
        return self.dir / node / "apm2.yaml"

    def card(self, node):
        return self.dir / node / "keys" / f"{node}.card.json"

    def status(self, node):
        """Empty if the node does not answer."""
        done = self.attempt(self.dir, "consensus status", "--node", node, "--verbose", "--json")
        status = json.loads(done.stdout or "{}")
        return status if "height" in status else {}

    def leader(self):
        node = self.nodes[0]
        until("a leader is known", lambda: self.status(node).get("leader_id") in self.nodes)
        leader = self.status(node).get("leader_id")
        return leader if leader in self.nodes else self.leader()

    def service(self, node, name):
        nodes = self.run(self.dir, "dev status", "--json")["nodes"]
        (services,) = (row["services"] for row in nodes if row["name"] == node)
        return next(row for row in services if row["service"] == name)

    def signal(self, node, name, number):
        pid = self.service(node, name)["pid"]
        require(pid > 1, f"{name} of {node} does not run")
        os.kill(pid, number)
        return pid

    def query(self, node, sql):
        place = ["-h", self.dir / node / "pgsock", "-U", "apm2", "-d", "apm2"]
        return subprocess.check_output(["psql", "-XqAt", *place, "-c", sql], text=True).strip()

    def takes_part(self, node):
        status = self.status(node)
        return (
            status.get("active_validators") == len(self.nodes)
            and status["validator_count"] == len(self.nodes) + len(self.absent)
            and not any(status[flag] for flag in ("loading", "catching_up", "observing"))
            and not status["database"]
        )

    def await_nodes(self):
        for node in self.nodes:
            until(f"{node} works with all others", lambda node=node: self.takes_part(node))
