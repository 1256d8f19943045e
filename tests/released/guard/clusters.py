"""The clusters of the guard: one made by `apm2 dev up`, and one restored from a fixture."""

import contextlib
import functools
import os
import shutil
import signal
import subprocess
import threading
from pathlib import Path

from harness import PATIENCE_S, ROOT, TODAY, Failure, execute, expect, json_documents, wait_until

SPARE_NETS = [f"127.0.{block}" for block in range(210, 220)]


@functools.cache
def postgres_program(name):
    return Path(execute([ROOT / "scripts/postgresql-bin"]).stdout.strip()) / name


def psql(conninfo):
    return [postgres_program("psql"), "-qAtX", "-v", "ON_ERROR_STOP=1", conninfo]


def dump(conninfo):
    # The reserve is megabytes of random bytes, which PostgreSQL also drops after a crash.
    options = "--no-owner", "--no-privileges", "--exclude-table-data=disk_reserve"
    text = execute([postgres_program("pg_dump"), *options, conninfo]).stdout
    # These two lines hold a random key, and only recent versions of psql know them.
    guards = ("\\restrict ", "\\unrestrict ")
    return "".join(line for line in text.splitlines(True) if not line.startswith(guards))


def stop_processes(processes, stop_signal=signal.SIGTERM):
    for process in processes:
        process.send_signal(stop_signal)
    for process in processes:
        reap(process)


def reap(process):
    try:
        process.wait(PATIENCE_S)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


class Postgres:
    """One private server on a unix socket, with a database for each node."""

    def __init__(self, work):
        self.dir = work.dir / "postgres"
        self.dir.mkdir(0o700)
        options = {"cwd": self.dir, "env": {"LC_ALL": "C"}}
        if os.geteuid() == 0:
            shutil.chown(self.dir, "postgres")
            options |= {"user": "postgres", "group": "postgres", "extra_groups": []}
        initdb = [postgres_program("initdb"), "-N", "-A", "trust", "-U", "postgres", "-E", "UTF8"]
        execute([*initdb, "data"], **options)
        argv = [postgres_program("postgres"), "-D", "data", "-k", self.dir, "-h", ""]
        with open(work.dir / "postgres.log", "w") as log:
            server = subprocess.Popen(argv, stdout=log, stderr=log, **options)
        work.callback(stop_processes, [server], signal.SIGQUIT)  # immediate shutdown
        wait_until(lambda: self._administer("CREATE ROLE apm2 LOGIN"))

    def _administer(self, sql):
        execute(psql(f"host={self.dir} user=postgres dbname=postgres"), input=sql)

    def conninfo(self, name):
        return f"host={self.dir} user=apm2 dbname={name}"

    def create(self, name, sql=""):
        self._administer(f"CREATE DATABASE {name} OWNER apm2")
        execute([*psql(self.conninfo(name)), "--single-transaction", "-f", "-"], input=sql)
        return self.conninfo(name)


class Cluster:
    """A cluster directory, and the build whose command talks to it."""

    def __init__(self, work, build):
        self.work = work
        self.build = build
        self.is_patient = True
        self.dir = work.dir / "cluster"
        self.genesis = self.dir / "genesis.json"
        self.operator = self.dir / "operator.pem"
        self.t0 = [self.dir / f"t0/t0-{i}.pem" for i in (1, 2, 3)]
        self.env = {
            "APM2_CLUSTER": str(self.dir),
            "APM2_PASSPHRASE_FILE": str(self.dir / "passphrase"),
        }

    def run(self, *args, is_patient=True, **options):
        """A patient command does not give up when the machine is slow."""
        is_patient &= not any(str(word).startswith("--timeout") for word in args)
        patience = [f"--timeout={PATIENCE_S}s"] if is_patient and self.is_patient else []
        return self.work.run([self.build.apm2, *patience, *args], self.env, **options)

    @contextlib.contextmanager
    def running(self, *args):
        """A command that runs within a `with` block. If it hangs, its output ends."""
        argv = [str(word) for word in (self.build.apm2, *args)]
        # `approval run` writes its directory into the ledger, and a fixture may hold no such path.
        options = {"env": self.work.env | self.env, "cwd": "/", "text": True}
        with open(self.work.dir / "running.log", "a") as log:
            pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": log}
            process = subprocess.Popen(argv, **pipes, **options)
        limit = threading.Timer(2 * PATIENCE_S, process.kill)
        limit.start()
        try:
            yield process
        finally:
            limit.cancel()
            stop_processes([process])
            process.stdout.close()

    def ask(self, *args, **options):
        documents = json_documents(self.run("--json", *args, **options).stdout)
        expect(documents, f"apm2 {' '.join(map(str, args))} printed nothing")
        return documents[-1]

    def lease(self, resource, *options):
        return self.ask("lease", "get", resource, *options)["leases"][0]

    def status(self, node):
        return self.ask("consensus", "status", "--node", node, code=None)

    def validator_status(self, node, n_active):
        """Health is no criterion: it also depends on evidence, and on the machine's load."""
        status = self.status(node)
        is_well = status.get("seat") == "validator" and status["quorum_met"]
        expect(is_well and status["active_validators"] == n_active, f"{node}: {status}")
        return status

    def wait_for_agreement(self, nodes):
        """Until all these nodes are active validators with one state. Returns its height."""

        def agree():
            rows = [self.validator_status(node, len(nodes)) for node in nodes]
            states = {(row["height"], row["executed_height"], row["state_root"]) for row in rows}
            expect(len(states) == 1, f"the nodes differ: {states}")
            return states.pop()[0]

        return wait_until(agree)

    def wait_for_catch_up(self, nodes):
        """For a cluster whose clients go on: until each node has executed all present blocks."""
        rows = [wait_until(lambda n=node: self.validator_status(n, len(nodes))) for node in nodes]
        goal = max(row["height"] for row in rows)

        def has_caught_up(node):
            height = self.validator_status(node, len(nodes))["executed_height"]
            expect(height >= goal, f"{node} has executed {height} of {goal} blocks")

        for node in nodes:
            wait_until(lambda node=node: has_caught_up(node))

    def verify_chain(self, node, height):
        """The node's database gets to this height, and all of it verifies."""

        def verify():
            result = self.ask("ledger", "verify-chain", "--node", node)
            expect(result["ok"] and result["height"] >= height, f"{node}: {result}")

        wait_until(verify)


class DevCluster(Cluster):
    """Started by the scenario with `apm2 dev up`."""

    def __init__(self, work, build, nets=SPARE_NETS):
        super().__init__(work, build)
        self.net = work.claim(nets)
        work.callback(self.run, "dev", "down", "--dir", self.dir, code=None)

    def conninfo(self, node):
        return f"host={self.dir}/{node}/pgsock user=apm2 dbname=apm2"


class RestoredCluster(Cluster):
    """The files and databases of a fixture. Each node has its own apm2d, of any build."""

    def __init__(self, work, build, fixture):
        super().__init__(work, build)
        self.nodes = fixture.nodes
        self.supervisors = {}
        self.env_of_today = {}  # settings that a release does not know
        self.net = work.claim([fixture.net])
        self.postgres = Postgres(work)
        fixture.unpack(work.dir)
        for path in (self.dir / "cluster.json", *self.dir.glob("*/apm2.yaml")):
            text = path.read_text().replace("@DATABASE@", self.postgres.conninfo(path.parent.name))
            path.write_text(text.replace("@DIR@", str(self.dir)))
        for node in self.nodes:
            self.postgres.create(node, (work.dir / f"databases/{node}.sql").read_text())
        work.callback(self.stop_all)

    def config(self, node):
        return self.dir / node / "apm2.yaml"

    def start(self, node, build):
        env = self.work.env | {"APM2_PASSPHRASE_FILE": self.env["APM2_PASSPHRASE_FILE"]}
        with open(self.work.dir / f"{node}.log", "a") as log:
            self.supervisors[node] = subprocess.Popen(
                [build.program("apm2d", "apm2d"), "--config", self.config(node)],
                env=env | (self.env_of_today if build is TODAY else {}),
                cwd=self.work.dir,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def start_all(self, build):
        """Returns the height on which they agree."""
        for node in self.nodes:
            self.start(node, build)
        return self.wait_for_agreement(self.nodes)

    def stop(self, node):
        stop_processes([self.supervisors.pop(node)])

    def stop_all(self):
        stop_processes(self.supervisors.values())
        self.supervisors.clear()

    def kill_all(self):
        """As a power cut does: no service gets to finish anything."""
        services = []
        for supervisor in self.supervisors.values():
            supervisor.send_signal(signal.SIGSTOP)
            services += execute(["ps", "-o", "pid=", "--ppid", str(supervisor.pid)]).stdout.split()
        for pid in services:
            os.kill(int(pid), signal.SIGKILL)
        stop_processes(self.supervisors.values(), signal.SIGKILL)
        self.supervisors.clear()

    def errors(self, node):
        lines = (self.work.dir / f"{node}.log").read_text(errors="replace").splitlines()
        return [line for line in lines if "level=error" in line]

    def wait_for_agreement(self, nodes):
        try:
            return super().wait_for_agreement(nodes)
        except Failure as failure:
            logged = [line for node in self.supervisors for line in self.errors(node)[:3]]
            raise Failure("\n".join([str(failure), *logged])) from None
