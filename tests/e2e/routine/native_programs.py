"""The drill's programs that use the command or the Python package."""

import re

import apm2
from consortium import PATIENCE_S, Process, require, until
from program import Hold, Program

LOCK = "locks/primary"
# The libraries' calls outlast a recovery.
CALL_S = 2 * PATIENCE_S


class Inspector(Program):
    """A program whose rounds look at the cluster with the command, from the members' office."""

    pause_s = 1

    def read(self, actor, words, *arguments):
        with self.timed(f"`{words}`"):
            return self.site.by(actor, words, *arguments, "--confirmed", "--json", "--timeout=60s")


class Worker(Inspector):
    """A worker of acme under `lease hold`. Its lease keeps its token."""

    name = "the worker"

    def __init__(self, drill):
        super().__init__(drill)
        terms = "--leases-max", 10, "--ttl", "1d"
        self.actor = self.site.enrol("acme", "worker", "locks/", ["lease/*"], *terms)

    def begin(self):
        self.hold = Hold(self.site, self.actor, LOCK, self.drill.ttl_s)
        self.token = self.hold.await_token()

    def round(self):
        self.hold.require_running()
        leases = self.read(self.actor, "lease get", LOCK)["leases"]
        tokens = [lease["token"] for lease in leases]
        require(tokens == [self.token], f"the lease has the token {tokens}, not {self.token}")

    def end(self):
        self.hold.finish()


class Standby(Inspector):
    """A worker of bolt that waits for the same lease. It gets it at the end, and not before."""

    name = "the standby"
    pause_s = 3

    def __init__(self, drill, worker):
        super().__init__(drill)
        self.worker = worker
        self.actor = self.site.enrol("bolt", "standby", "locks/", ["lease/*"])

    def begin(self):
        self.hold = Hold(self.site, self.actor, LOCK, self.drill.ttl_s, "--wait", "--verbose")

    def is_in_the_queue(self):
        require(self.hold.token() is None, "it has got the lease while the worker runs")
        return self.read(self.actor, "lease get", LOCK).get("waiters") == 1

    def round(self):
        with self.timed("its return to the queue"):
            until("it is in the lease's queue", self.is_in_the_queue, 0.3)

    def end(self):
        with self.timed("taking over"):
            token = self.hold.await_token()
        require(token > self.worker.token, f"its token {token} is not above the worker's")
        self.hold.finish()


class Login(Inspector):
    """A job that has logged in, and waits for an approval. It runs once, at the end."""

    name = "the login"
    pause_s = 3

    def begin(self):
        gateways = self.drill.gateways
        wait = [self.site.program, "approval", "run", "--policy=deploy", "--", "echo", "deployed"]
        argv = self.site.argv(self.site.new_host("job"), "login", *gateways.urls, "--", *wait)
        self.job = Process("login", argv, APM2_ID_TOKEN=gateways.job_token())
        (self.request,) = until("the job asks for an approval", self.pending)

    def pending(self):
        self.job.require_running()
        rows = self.read("core", "capability list")["capabilities"]
        if not any(row["id"].startswith("@login=") and row["state"] == "live" for row in rows):
            return []
        listed = self.site.by("core", "approval list", "--policy=deploy", "--json", "--timeout=60s")
        return [row["id"] for row in listed["approvals"] if row["state"] == "pending"]

    def is_in_touch(self):
        said = self.job.said()
        return said.rfind("too few validators answer") <= said.rfind("validators answer again")

    def named_genesis(self):
        """A login has a copy of its own, which it names when it has lost the validators."""
        until("the login says what to type", lambda: not self.is_in_touch())
        return re.findall(r"--cluster (\S+) consensus find", self.job.said())[-1]

    def round(self):
        until("it reaches the validators", self.is_in_touch)
        require(self.pending() == [self.request], "its capability or its request has ended")

    def end(self):
        for approver in "ann", "bob":
            require(self.job.printed() == "", "it has run without its approval")
            self.site.by(approver, "approval approve", self.request)
        with self.timed("using the approval"):
            self.job.require_success()
        require(self.job.printed() == "deployed\n", f"it has printed {self.job.printed()!r}")


class LibraryProgram(Program):
    def connect(self, member, stem, rights):
        self.actor = self.site.enrol(member, stem, f"{member}/{stem}/", rights)
        genesis = self.site.new_host(stem)
        return apm2.connect(str(genesis), f"{self.actor}.pem", ttl=self.drill.ttl_s)


class Leader(LibraryProgram):
    """A Python program that holds a lease in a session."""

    name = "the Python lease"
    pause_s = 1
    after_recovery = "LEASE_LOST"

    def begin(self):
        self.session = self.connect("bolt", "leader", ["lease/*"])
        self.lease = self.session.lease(self.site.unique("bolt/leader/"))

    def round(self):
        with self.timed("a check"):
            self.lease.check(timeout=CALL_S)

    def end(self):
        self.lease.release()
        self.session.close()


class Watcher(LibraryProgram):
    """A Python program whose watch sees each of its writes once, and in order."""

    name = "the Python watch"

    def begin(self):
        self.session = self.connect("bolt", "watched", ["object/*"])
        self.watch = self.session.objects.watch(prefix="bolt/watched/")
        require(self.watch.next(PATIENCE_S)["change"] == "listed", "it does not begin empty")
        self.n_writes = 0

    def round(self):
        self.n_writes += 1
        name, value = f"bolt/watched/{self.n_writes % 5}", str(self.n_writes)
        with self.timed("a write"):
            revision = self.session.objects.put(name, value, timeout=CALL_S)
        with self.timed("an event"):
            item = self.watch.next(CALL_S)
        require(item, f"the write {value} is not reported")
        seen = item["change"], item["object"].name, item["object"].text, item["object"].revision
        require(seen == ("put", name, value, revision), f"{seen} in place of the write {value}")

    def end(self):
        self.round()
        self.session.close()


class Observer(LibraryProgram):
    """A worker that reports observations. Each of its additions counts once on every node."""

    name = "the observer"
    pause_s = 0.5
    ID = "acme/observed/rows"

    def begin(self):
        self.session = self.connect("acme", "observed", ["observe/put"])
        self.total = 0

    def round(self):
        with self.timed("an addition"):
            self.session.observations.add(self.ID, "counter:rows", timeout=CALL_S)
        self.total += 1

    def shown_by(self, node):
        rows = self.site.on_node(node, "observe state", self.ID, "--json")["state"]
        return [row["value"] for row in rows]

    def end(self):
        for node in self.site.nodes:
            what = f"{node} shows the total {self.total}"
            until(what, lambda node=node: self.shown_by(node) == [self.total], 0.5)
        read = self.session.observations.get(self.ID, "counter:rows", copies=2)
        require(read.value == self.total, f"it reads {read.value}, and has added {self.total}")
        self.session.close()
