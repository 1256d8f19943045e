"""The table of faults. Its words come from the manual and from the nature of each fault."""

import dataclasses
import signal
from collections.abc import Callable
from functools import partial

import database
import disks
import gateway
import healthy
import lines
import network
import processes
import shapes
import validators
from cluster import PEER, VICTIM

GATEWAY = "the gateway"

# How a sentence claims each cause. A row fails if any node claims a cause that the row lacks.
CAUSES = {
    "another process": r"another process",
    "clock": r"\bclocks?\b",
    "clone": r"two machines|another machine",
    "connections": r"too many (clients|connections)|connection slots|no connection left",
    "cut": r"\bis cut\b",
    "database": r"(its |^)database|(?<!for the )database( of|:)|PostgreSQL",
    "evidence": r"Byzantine evidence",
    "flapping": r"keeps dropping out",
    "full": r"\bis full\b|[Nn]o space",
    "hanging disk": r"\bdisk\b[^:;]* (hangs|does not (answer|respond))",
    "lock": r"waits? for a lock",
    "long packets": r"long packets",
    "name": r"resolve",
    "narrow": r"too narrow",
    "observer": r"\bobserves\b",
    "read-only": r"[Rr]ead-only",
    "signer": r"its signer (does not|has|hangs|is)|the signer of",
    "standby": r"standby",
    "stranger": r"stranger|another (program|cluster)|something else",
}

ALWAYS_FORBIDDEN = r"\brm\b", r"consensus recover", r"--fresh"
# The start would wait for the same disk, or for the same session.
NO_RESTART = (r"\brestart\b",)


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    fault: Callable | None
    # One reason of one of the witnesses has to match all of `words`. There are no witnesses if no
    # status can know.
    words: tuple[str, ...] = ()
    witnesses: tuple[str, ...] = (VICTIM,)
    causes: tuple[str, ...] = ()
    # How the runbook describes the cure that `fault` applies; None if the node heals itself.
    cure: str | None = None
    forbidden: tuple[str, ...] = ()
    shape: Callable = shapes.plain
    is_on_all: bool = False
    ends_quorum: bool = False
    is_busy: bool = False  # The victim leads, and a client writes. Otherwise the cluster is idle.
    is_last: bool = False  # No other row can use its cluster afterwards.
    course: Callable | None = None  # It replaces the usual course, in a row without a fault.

    def on_all(self, ends_quorum=True):
        words = tuple(each for each in self.words if each != VICTIM)
        changes = {"is_on_all": True, "ends_quorum": ends_quorum, "words": words}
        return dataclasses.replace(self, name=f"{self.name}_all", **changes)

    def busy(self):
        return dataclasses.replace(self, name=f"{self.name}_busy", is_busy=True)

    def of_seven(self):
        return dataclasses.replace(self, name=f"{self.name}_seven", shape=shapes.seven)


ANY_NODE = PEER, VICTIM
SILENCE = r"no answer|does not (answer|respond)|hangs|not answered|silent|timed? ?out|dropped"
STRANGER = r"stranger|another (program|cluster|key)|something else"


def port_rows():
    ways = (
        ("closed", network.port_closed, r"refus|closed", (), r"[Ff]irewall"),
        ("dropped", network.port_dropped, SILENCE, (), r"[Ff]irewall"),
        ("taken", network.port_taken, STRANGER, ("stranger",), r"\bss -|[Aa]nother program"),
    )
    for way, fault, words, causes, cure in ways:
        for port in 9090, 9091, 9096, 9097:
            row = Row(
                f"port_{port}_{way}",
                partial(fault, port=port),
                (VICTIM, str(port), words),
                ANY_NODE,
                causes,
                cure,
            )
            yield from (row, row.on_all(ends_quorum=port == 9090))
            if (port, way) == (9090, "dropped"):
                yield from (row.busy(), row.of_seven())
        # Only Prometheus uses this port, and it cannot tell whether silent nodes work.
        row = Row(f"port_9470_{way}", partial(fault, port=9470), witnesses=(), cure=r"port 9470")
        yield from (row, row.on_all())
    for port, service in (9090, "consensus"), (9091, "anti-entropy"):
        fault = partial(network.port_bound, port=port, service=service)
        words = str(port), STRANGER + "|in use"
        yield Row(f"port_{port}_bound", fault, words, ANY_NODE, ("stranger",), "[Aa]nother program")
    yield Row(
        "other_cluster",
        network.other_cluster,
        (VICTIM, r"another (cluster|key)"),
        ANY_NODE,
        ("stranger",),
        r"another cluster",
        is_last=True,
    )


def line_rows():
    def row(name, fault, cause, cure, *words):
        words = (VICTIM, *words, CAUSES[cause])
        return Row(name, fault, words, ANY_NODE, (cause,), cure, NO_RESTART, shapes.with_lines)

    one_way = f"{VICTIM} does not hear {PEER}"
    yield row("link_cut", lines.link_cut, "cut", "firewalls", PEER, "both directions")
    yield row("link_cut_one_way", lines.link_cut_one_way, "cut", "firewalls", one_way)
    long_packets = row("line_long_packets", lines.long_packets_lost, "long packets", "MTU")
    yield from (long_packets, long_packets.busy())
    yield row("line_narrow", lines.line_narrow, "narrow", "more bandwidth")
    yield row("line_flapping", lines.flapping, "flapping", "tunnel")
    forgotten = Row(
        "line_forgotten", lines.connections_forgotten, witnesses=(), shape=shapes.with_lines
    )
    yield from (forgotten, forgotten.busy())


def database_rows():
    def row(name, fault, words, cure, *causes, **more):
        words = (r"database|PostgreSQL", words)
        return Row(f"database_{name}", fault, words, (VICTIM,), ("database", *causes), cure, **more)

    def heals(name, fault, **more):
        return Row(f"database_{name}", fault, witnesses=(), causes=("database",), **more)

    hanging = {"forbidden": NO_RESTART}
    standbys = {"shape": shapes.with_standbys, **hanging}
    down = row("down", database.down, r"refus|not run|No such file", r"Start the server")
    standby = row(
        "standby",
        database.standby_lost,
        "standby",
        "synchronous_standby_names",
        "standby",
        **standbys,
    )
    lock = row("lock", database.locked, r"\block", "pg_terminate_backend", "lock", **hanging)
    failover = heals("failover", database.fails_over, shape=shapes.with_proxies)
    for each in (
        down,
        row("login", database.refuses_login, r"log in|login", r"LOGIN|log in|login"),
        row("stopped", database.stands_still, SILENCE, r"server's processes", **hanging),
        standby,
        lock,
        row(
            "read_only",
            database.read_only,
            "read-only",
            "default_transaction_read_only",
            "read-only",
        ),
        row(
            "connections",
            database.out_of_connections,
            CAUSES["connections"],
            r"End other sessions",
            "connections",
        ),
        row(
            "foreign",
            database.replaced_by_anothers,
            r"another (node|cluster)|belongs to|replaced",
            r"another node|replaced",
        ),
        failover,
    ):
        yield from (each, each.on_all())
    yield from (down.of_seven(), standby.busy(), lock.busy(), failover.busy())
    yield dataclasses.replace(
        standby, name="database_standby_restart", fault=database.standby_lost_and_restart
    )
    for name, fault in ("older", database.replaced_by_older), ("empty", database.replaced_by_empty):
        yield row(name, fault, f"replaced.* {name}", "service restart consensus")


def disk_rows():
    places = {
        "data": r"/data\b|data directory",
        "keys": r"/keys\b|safety",
        "pg": r"/pg\b|database",
        "run": r"/run\b|sockets",
    }
    ways = (
        ("hangs", disks.hangs, SILENCE + "|waits? for", "hanging disk", r"dmesg|iostat"),
        ("full", disks.full, CAUSES["full"], "full", r"remove|[Ff]ree"),
        ("read_only", disks.read_only, CAUSES["read-only"], "read-only", r"fsck|[Rr]epair"),
    )
    for way, fault, words, cause, cure in ways:
        for folder, place in places.items():
            row = Row(
                f"disk_{folder}_{way}",
                partial(fault, folder=folder),
                (r"disk|file system", place, words),
                causes=(cause, "database") if folder == "pg" else (cause,),
                cure=cure,
                forbidden=NO_RESTART if way == "hangs" else (),
                shape=shapes.with_disks,
            )
            yield from (row, row.busy()) if way == "hangs" and folder != "run" else (row,)


def process_rows():
    services = "consensus anti-entropy schema-registry byzantine-monitor metrics-exporter".split()
    for service in services:
        for way, fault, words in (
            ("stopped", processes.service_stopped, r"stopped|does not (answer|run)"),
            ("hangs", processes.service_hangs, SILENCE),
        ):
            name = f"{service.replace('-', '_')}_{way}"
            row = Row(name, partial(fault, service=service), (service, words), cure=r"restart")
            yield from (row, row.of_seven()) if name == "consensus_stopped" else (row,)
    words = VICTIM, "not heard from"
    # Its database stops with it.
    stopped = Row("node_stopped", processes.node_stopped, words, (PEER,), ("database",), "[Ss]tart")
    yield from (stopped, stopped.of_seven())
    signer = {"causes": ("signer",), "cure": r"restart"}
    module = {"shape": shapes.with_module, **signer}
    hangs = Row("signer_hangs", processes.signer_hangs, ("signer", SILENCE), **signer)
    yield from (hangs, hangs.busy())
    yield Row("signer_module_stopped", processes.signer_hangs, ("signer", SILENCE), **module)
    yield Row("signer_killed", processes.signer_killed, witnesses=(), causes=("signer",))
    for state, words in ("dead", r"ended|exit|died|dead|start"), ("hangs", SILENCE + "|start"):
        fault = partial(processes.module_fails, state=state)
        yield Row(f"signer_module_{state}", fault, ("signer", words), **module)


def clock_rows():
    def row(name, ahead_s, *words):
        fault = partial(validators.clock_wrong, ahead_s=ahead_s)
        more = {"cure": r"[Cc]orrect the clock", "forbidden": ("accept-clock", "rewind-time")}
        return Row(f"clock_{name}", fault, ("clock", *words), ANY_NODE, ("clock",), **more)

    ahead, behind = row("ahead", 3600, VICTIM, "ahead"), row("behind", -20, VICTIM, "behind|back")
    yield from (ahead, behind, ahead.busy())
    # A small step of all clocks passes by itself.
    far_behind = row("behind", -3600, "behind|back")
    yield from (ahead.on_all(ends_quorum=False), far_behind.on_all(ends_quorum=False))


def other_rows():
    names = {"witnesses": ANY_NODE, "causes": ("name",), "cure": r"DNS|/etc/hosts|name server"}
    words = VICTIM, "resolve"
    yield Row("name_unknown", network.name_unknown, words, shape=shapes.named, **names)
    silent = Row("name_server", network.name_server_silent, words, shape=shapes.named, **names)
    yield from (silent, silent.on_all())
    yield Row(
        "clone",
        validators.cloned,
        (VICTIM, CAUSES["clone"]),
        ANY_NODE,
        ("clone",),
        r"[Ss]top (both|one|the copy)",
        is_last=True,
    )
    words = VICTIM, "observes", "safety"
    yield Row(
        "observer", validators.observer, words, (VICTIM,), ("observer",), "reinstate"
    ).of_seven()
    words = "objects", r"100 %|full"
    yield Row("store_full", validators.store_full, words, (PEER,), ("full",), "raise", is_last=True)
    words = "share", "full"
    yield Row("share_full", validators.share_full, words, ANY_NODE, ("full",), "author_share")

    at_gateway = {"shape": shapes.with_gateway}
    words, cure = ("certificate", "expired"), "Replace its files"
    for name, period in ("certificate", {"own_s": 8}), ("issuer_certificate", {"issuers_s": 8}):
        fault = partial(gateway.certificate_expires, **period)
        yield Row(f"gateway_{name}", fault, words, (GATEWAY,), cure=cure, **at_gateway)
    for way, number in ("stopped", signal.SIGTERM), ("hangs", signal.SIGSTOP):
        fault = partial(gateway.gateway_signalled, number=number)
        yield Row(f"gateway_{way}", fault, witnesses=(), cure="restart", **at_gateway)


# The rows that take longest come first.
ROWS = [
    Row("routine", None, shape=shapes.for_routine, course=healthy.through_routine_changes),
    *disk_rows(),
    *database_rows(),
    *line_rows(),
    *process_rows(),
    *other_rows(),
    Row("load", None, witnesses=(), shape=shapes.for_load, course=healthy.under_load),
    *clock_rows(),
    *port_rows(),
]
BY_NAME = {row.name: row for row in ROWS}
