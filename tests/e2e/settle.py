"""settle.py SECONDS DIR NODE...: waits until the nodes' services have caught up; see lib.sh.

The goal is the greatest height and epoch of any node at the start. Services that were stopped on
purpose are left out. After SECONDS, it exits with a line that names what is still behind.
"""

import json
import os
import re
import socket
import subprocess
import sys
import time

CONSENSUS, ANTI_ENTROPY, REGISTRY, MONITOR, EXPORTER = PORTS = {
    "consensus": 9471,
    "anti-entropy": 9472,
    "schema-registry": 9473,
    "byzantine-monitor": 9474,
    "metrics-exporter": 9470,
}
LIMIT_S, FOLDER, NAMES = int(sys.argv[1]), sys.argv[2], sys.argv[3:]
# An attempt that gets no answer in this time is made again.
ATTEMPT_S = max(1, min(5, LIMIT_S))


class Behind(Exception):
    """What has not caught up yet."""


def require(condition, complaint):
    if not condition:
        raise Behind(complaint)


def output_of(*words, may_be_denied=False):
    """The exit code says nothing, because `consensus status` gives its verdict in it."""
    done = subprocess.run(words, capture_output=True, text=True)
    if may_be_denied and done.returncode == os.EX_NOPERM:
        return "{}"
    require(done.stdout, f"no answer: {' '.join(done.stderr.split())}")
    return done.stdout


def apm2(*words, **keywords):
    options = "--cluster", FOLDER, "--json", f"--timeout={ATTEMPT_S}s"
    return json.loads(output_of(os.environ["APM2_BIN"], *options, *words, **keywords))


def versions_in(answer):
    rows = answer.get("schemas", [])
    return {(row["namespace"], row.get("prefix"), row["version"], row["digest"]) for row in rows}


class Node:
    def __init__(self, entry):
        self.name = entry["name"]
        self.services = {row["service"] for row in entry["services"] if row["state"] != "stopped"}

    def ask(self, *words, **keywords):
        return apm2("--node", self.name, *words, **keywords)

    def status(self):
        status = self.ask("consensus", "status", "--verbose")
        require(status.get("loading") is False, "it is loading")
        return status

    def page(self, service, path):
        address = f"{os.environ['E2E_NET']}.{self.name.removeprefix('n')}", PORTS[service]
        with socket.create_connection(address, ATTEMPT_S) as connection:
            connection.sendall(f"GET {path} HTTP/1.0\r\n\r\n".encode())
            head, _, body = connection.makefile(newline="").read().partition("\r\n\r\n")
        require(" 200 " in head, " ".join(body.split()) or "no answer")
        return body

    def followed(self, service, name):
        """The number of the check `name` of a service that is ready."""
        page = self.page(service, "/readyz?verbose")
        return int(re.search(rf"^\[\+\] {name}: (\d+)", page, re.MULTILINE)[1])


def gauge(page, name):
    """The sum of its series."""
    values = re.findall(rf"^{name}{{.*}} (\S+)$", page, re.MULTILINE)
    require(values, f"it has no {name}")
    return sum(map(float, values))


def require_reached(what, value, goal):
    require(value >= goal, f"its {what} is {value:g}, and not yet {goal}")


class Settling:
    def __init__(self):
        self.end_s = time.monotonic() + LIMIT_S
        self.versions = set()
        entries = self.until("apm2d", lambda: apm2("dev", "status")["nodes"])
        self.nodes = [Node(entry) for entry in entries if entry["name"] in NAMES]
        self.validators = self.running(CONSENSUS)
        if not self.validators:
            sys.exit("consensus runs on none of the nodes")
        statuses = [self.until(f"consensus of {n.name}", n.status) for n in self.validators]
        self.height = max(status["height"] for status in statuses)
        self.epoch = max(status["epoch"] for status in statuses)

    def running(self, service):
        """Only on nodes whose consensus runs, because the others have nothing to follow."""
        return [node for node in self.nodes if {CONSENSUS, service} <= node.services]

    def until(self, who, check, *arguments):
        """An attempt that began in time is never the last, because a stall may have spoiled it."""
        while True:
            is_last = time.monotonic() > self.end_s
            try:
                return check(*arguments)
            except (Behind, OSError) as error:
                if is_last:
                    sys.exit(f"{who} has not caught up: {error}")
            time.sleep(0.2)

    def consensus(self, node):
        status = node.status()
        require_reached("executed height", status["executed_height"], self.height)
        require_reached("epoch", status["epoch"], self.epoch)
        node.n_namespaces, node.has_quorum = status["namespaces"], status["quorum_met"]

    def database(self, node):
        place = "-h", f"{FOLDER}/{node.name}/pgsock", "-U", "apm2", "dbname=apm2"
        sql = "SELECT coalesce(max(height), 0) FROM committed"
        height = output_of("env", f"PGCONNECT_TIMEOUT={ATTEMPT_S}", "psql", "-XAtc", sql, *place)
        require_reached("height", int(height), self.height)

    def anti_entropy(self, node):
        require_reached("epoch", node.followed(ANTI_ENTROPY, "epoch"), self.epoch)
        n_namespaces = node.followed(ANTI_ENTROPY, "namespaces")
        require_reached("number of namespaces", n_namespaces, node.n_namespaces)

    def feeds(self):
        digests = {n.name: n.ask("sync", "status")["digest"] for n in self.running(ANTI_ENTROPY)}
        require(len(set(digests.values())) <= 1, f"the feeds differ: {digests}")

    def confirmed_versions(self, node):
        """None are known without a quorum, or if the operator's key may not read them."""
        if not node.has_quorum:
            return set()
        return versions_in(node.ask("schema", "list", "--all", "--confirmed", may_be_denied=True))

    def registry(self, node):
        n_in_force = node.followed(REGISTRY, "schemas")
        answer = node.ask("schema", "list", "--all")
        if not self.versions or not self.versions <= versions_in(answer):
            self.versions = self.confirmed_versions(node)
        require(self.versions <= versions_in(answer), "it lacks a version that consensus has")
        require(answer["stored"], "its table lacks a version")
        require(n_in_force == len(answer["schemas"]), "it is still taking versions")

    def monitor(self, node):
        require_reached("epoch", node.followed(MONITOR, "epoch"), self.epoch)

    def exporter(self, node):
        page = node.page(EXPORTER, "/metrics")
        require_reached("height", gauge(page, "apm2_consensus_executed_height"), self.height)
        require_reached("epoch", gauge(page, "apm2_consensus_epoch_current"), self.epoch)
        n_up, n_running = gauge(page, "apm2_service_up"), len(node.services & PORTS.keys())
        require(n_up == n_running, f"it sees {n_up:g} services, and {n_running} run")
        for service, name in (
            (REGISTRY, "apm2_schema_registry_entries"),
            (MONITOR, "apm2_byzantine_evidence_unacknowledged"),
        ):
            if service in node.services:
                own = gauge(node.page(service, "/metrics"), name)
                require(gauge(page, name) == own, f"{name} is not yet {own:g}")

    def health(self, node):
        """The verdict knows that all the others work. It may still remember a slow minute."""
        status = node.status()
        require_reached("number of validators", status["active_validators"], len(self.validators))
        if EXPORTER in node.services:
            unready = node.services & {ANTI_ENTROPY, REGISTRY, MONITOR}
            unready -= set(status["ready_services"])
            require(not unready, f"it does not call {', '.join(sorted(unready))} ready")

    def run(self):
        for who, service, check in (
            ("consensus", CONSENSUS, self.consensus),
            ("the database", CONSENSUS, self.database),
            ("anti-entropy", ANTI_ENTROPY, self.anti_entropy),
            ("schema-registry", REGISTRY, self.registry),
            ("byzantine-monitor", MONITOR, self.monitor),
            ("metrics-exporter", EXPORTER, self.exporter),
            ("the status", CONSENSUS, self.health),
        ):
            for node in self.running(service):
                self.until(f"{who} of {node.name}", check, node)
            if service == ANTI_ENTROPY:
                self.until("anti-entropy", self.feeds)


if __name__ == "__main__":
    Settling().run()
