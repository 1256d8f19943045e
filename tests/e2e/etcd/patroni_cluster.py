"""Runs three members of Debian's Patroni, p1 to p3, each with its PostgreSQL.

    patroni_cluster.py DIR up NET HOSTS TTL [NAME=VALUE...]
                                              HOSTS: etcd's or the gateways', as HOST:PORT,...
                                              NAME=VALUE: more settings for the section etcd3
    patroni_cluster.py DIR settle             waits for a primary with streaming replicas; names it
    patroni_cluster.py DIR switchover
    patroni_cluster.py DIR failover           kills the primary; prints the ms until another one
    patroni_cluster.py DIR start NAME
    patroni_cluster.py DIR pause              stops Patroni, and leaves PostgreSQL running
    patroni_cluster.py DIR resume HOSTS       starts it again with these hosts
    patroni_cluster.py DIR observe            until `down`; notes in DIR/both two primaries at once
    patroni_cluster.py DIR down
    patroni_cluster.py DIR remove LEADER      after `down`: patronictl deletes the cluster's keys

Member pI listens on NET.2I. As root, the members run as the user postgres. PATRONI_FROM names a
folder with another version of Patroni, which then runs instead of Debian's.
"""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

import psycopg2

NAMES = ["p1", "p2", "p3"]
USER = {"user": "postgres", "group": "postgres", "extra_groups": []} if os.getuid() == 0 else {}
PATIENCE_S = 180
# Patroni's HTTP server looks up the name of its address. With no attempts, no query is sent.
ENVIRONMENT = {"PATH": "/usr/bin:/bin", "LANG": "C.UTF-8", "RES_OPTIONS": "attempts:0"}
if "PATRONI_FROM" in os.environ:
    ENVIRONMENT["PYTHONPATH"] = os.environ["PATRONI_FROM"]


def postgresql_bin():
    """The real programs, also where the tests have replaced initdb."""
    if "E2E_POSTGRES_BIN" in os.environ:
        return os.path.realpath(os.environ["E2E_POSTGRES_BIN"] + "/real")
    script = pathlib.Path(__file__).resolve().parents[3] / "scripts/postgresql-bin"
    return subprocess.check_output([script], text=True).strip()


def configuration(home, address, etcd3, ttl):
    loop_wait = max(1, ttl // 10) if ttl < 30 else 10
    return {
        "scope": "test",
        "name": home.name,
        "restapi": {"listen": f"{address}:8008", "connect_address": f"{address}:8008"},
        "etcd3": etcd3,
        "watchdog": {"mode": "off"},
        "bootstrap": {
            "dcs": {
                "ttl": ttl,
                "loop_wait": loop_wait,
                "retry_timeout": (ttl - loop_wait) // 2,
                "postgresql": {"use_pg_rewind": True},
            },
            "initdb": ["no-sync", {"wal-segsize": "1"}],
        },
        "postgresql": {
            "listen": f"{address}:5432",
            "connect_address": f"{address}:5432",
            "data_dir": str(home / "data"),
            "bin_dir": postgresql_bin(),
            "pgpass": str(home / "pgpass"),
            "authentication": {
                "superuser": {"username": "postgres"},
                "replication": {"username": "replicator"},
            },
            "pg_hba": [f"host {what} all 127.0.0.0/8 trust" for what in ("all", "replication")],
            "basebackup": [{"checkpoint": "fast"}, "no-sync"],
            "remove_data_directory_on_diverged_timelines": True,
            "parameters": {"fsync": "off", "shared_buffers": "8MB", "unix_socket_directories": ""},
        },
    }


def until(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        if time.monotonic() > end:
            sys.exit(f"not in time: {what}")
        time.sleep(0.1)
    return result


def is_alive(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(") ", 1)[1][0] != "Z"
    except OSError:
        return False


def end(pid_file, how):
    with contextlib.suppress(FileNotFoundError, IndexError, ProcessLookupError):
        pid = abs(int(pid_file.read_text().split()[0]))  # negative in PostgreSQL's single-user mode
        os.kill(pid, how)
        until(f"the end of process {pid}", lambda: not is_alive(pid))


class Member:
    def __init__(self, home):
        self.home = home
        self.name = home.name
        self.config = home / "patroni.yml"
        self.pid_file = home / "patroni.pid"
        self.connection = None

    def start(self):
        with open(self.home / "log", "a") as log:
            process = subprocess.Popen(
                ["/usr/bin/patroni", self.config],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self.home,
                env=ENVIRONMENT | {"HOME": str(self.home)},
                **USER,
            )
        self.pid_file.write_text(str(process.pid))

    def kill(self):
        """Like the loss of its host. PostgreSQL's immediate shutdown also ends its children."""
        end(self.pid_file, signal.SIGKILL)
        self.pid_file.unlink(missing_ok=True)
        end(self.home / "data/postmaster.pid", signal.SIGQUIT)

    def control(self, *arguments, typed=""):
        command = ["/usr/bin/patronictl", "-c", self.config, *arguments]
        environment = ENVIRONMENT | {"HOME": str(self.home)}
        return subprocess.run(
            command, input=typed, text=True, stdout=sys.stderr, env=environment, check=False
        )

    def ask(self, sql):
        """The first value, or None if PostgreSQL does not answer."""
        try:
            if not self.connection:
                address = json.loads(self.config.read_text())["postgresql"]["listen"].split(":")[0]
                self.connection = psycopg2.connect(host=address, user="postgres", connect_timeout=2)
                self.connection.autocommit = True
            with self.connection.cursor() as cursor:
                cursor.execute(sql)
                return cursor.fetchone()[0]
        except psycopg2.Error:
            self.connection = None
            return None

    def is_primary(self):
        return self.ask("SELECT NOT pg_is_in_recovery()")


class Cluster:
    def __init__(self, directory):
        self.dir = pathlib.Path(directory)
        self.members = {name: Member(self.dir / name) for name in NAMES}

    def running(self):
        return [member for member in self.members.values() if member.pid_file.exists()]

    def primaries(self):
        return [member for member in self.running() if member.is_primary()]

    def up(self, net, hosts, ttl, *settings):
        etcd3 = {"hosts": hosts} | dict(setting.split("=", 1) for setting in settings)
        os.umask(0o022)
        for i, member in enumerate(self.members.values(), 1):
            member.home.mkdir(parents=True)
            config = configuration(member.home, f"{net}.2{i}", etcd3, int(ttl))
            member.config.write_text(json.dumps(config))
            if USER:
                shutil.chown(member.home, USER["user"])
            member.start()

    def start(self, name):
        self.members[name].start()

    def pause(self):
        self.running()[0].control("pause", "--wait").check_returncode()
        for member in self.running():
            end(member.pid_file, signal.SIGTERM)

    def resume(self, hosts):
        for member in self.members.values():
            config = json.loads(member.config.read_text())
            member.config.write_text(json.dumps(config | {"etcd3": {"hosts": hosts}}))
            member.start()
        until("the end of the pause", lambda: member.control("resume", "--wait").returncode == 0)

    def settled_primary(self):
        """Each time it adds a row, and all running members have to show all rows."""
        marks = self.dir / "marks"
        n = int(marks.read_text()) + 1 if marks.exists() else 1

        def is_replicated():
            primaries = self.primaries()
            for primary in primaries:
                primary.ask(
                    "CREATE TABLE IF NOT EXISTS marks (n int PRIMARY KEY);"
                    f"INSERT INTO marks VALUES ({n}) ON CONFLICT DO NOTHING; SELECT 1"
                )
            counts = {member.ask("SELECT count(*) FROM marks") for member in self.running()}
            return len(primaries) == 1 and counts == {n} and primaries[0]

        primary = until("one primary, whose rows reach all members", is_replicated)
        marks.write_text(str(n))
        return primary

    def settle(self):
        print(self.settled_primary().name)

    def switchover(self):
        old = self.settled_primary()
        new = next(member for member in self.running() if member is not old)

        def has_switched():
            old.control("switchover", "--force", "--candidate", new.name)
            return new.is_primary()

        until(f"a switchover to {new.name}", has_switched)

    def failover(self):
        """The kill follows a renewal of the leader's lease, so that runs are comparable."""
        old = self.settled_primary()
        log = old.home / "log"

        def cycles():
            return log.read_text().count("the leader with the lock")

        before = cycles()
        until("the leader's next cycle", lambda: cycles() > before)
        began = time.monotonic()
        old.kill()
        until("another primary", self.primaries)
        print(round(1000 * (time.monotonic() - began)))

    def observe(self):
        """A member that is primary before and after another one was so at the same time."""
        n_rounds = 0
        while not (self.dir / "down").exists():
            primaries = self.primaries()
            if len(primaries) > 1 and primaries[0].is_primary():
                with open(self.dir / "both", "a") as notes:
                    print(time.strftime("%T"), *(member.name for member in primaries), file=notes)
            n_rounds += bool(primaries)
            time.sleep(0.1)
        print(n_rounds)

    def down(self):
        self.dir.mkdir(exist_ok=True)
        (self.dir / "down").touch()
        for member in self.members.values():
            member.kill()

    def remove(self, leader):
        """patronictl asks for the leader's name only while its key is there."""
        typed = f"test\nYes I am aware\n{leader}\n"
        self.members[leader].control("remove", "test", typed=typed).check_returncode()


if __name__ == "__main__":
    getattr(Cluster(sys.argv[1]), sys.argv[2])(*sys.argv[3:])
