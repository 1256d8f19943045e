"""Checks that the build in build/ keeps what the releases promised."""

import argparse
import re
import time

import interface
from bound_gateway import check_bound_gateway
from clusters import DevCluster
from fixtures import releases
from harness import PROGRAMS, TODAY, Failure, Report, Workspace, execute
from long_life import check_long_life
from openapi import api_facts
from programs import run_program, unpack_programs
from promise import Promise
from recovered import check_recovery
from scenario import Scenario
from stored import check_release

# The headers announce that these grow: they begin with their size, or only the library makes them.
# Debian 13's abidiff needs has_size_change, and that of Debian 12 ignores it.
MAY_GROW = """
[suppress_type]
  name_regexp = ^apm2_(.*_options|proof_check|transaction|step|selection|item|object|objects)$
  has_data_member_inserted_at = end
  has_size_change = yes
[suppress_type]
  name_regexp = ^apm2_(report|observe_query|cleanup)$
  has_data_member_inserted_at = end
  has_size_change = yes
"""
# Some fields appear only after the exporter's next poll. A slow machine stretches each reading.
READINGS_MAX = 20


def check_lists(report, build, promise):
    with Workspace() as work:
        with report.check("commands and flags"):
            kinds = "command", "flag", "arguments"
            accepted = interface.accepted_flags(work, build, promise.of(*kinds))
            promise.expect_kept(kinds, accepted | interface.argument_facts(build))
        with report.step("the tables in schemas/ are readable"):
            tables = interface.table_facts(build)
        for kind in ("error", "outcome", "event", "message", "setting", "migration"):
            with report.check(f"{kind}s"):
                promise.expect_kept([kind], tables)
        with report.check("the HTTP API"):
            promise.expect_kept(["api"], api_facts(build))


def abi_suppressions(promise):
    """abidiff passes over the named breaks. The facts still guard the rest of such a type."""
    text = MAY_GROW
    for fact in sorted(promise.of("c") & promise.broken):
        if found := re.fullmatch(r"c (\w+)\(\)", fact):
            text += f"[suppress_function]\n  name = {found[1]}\n"
        elif found := re.match(r"c struct (\w+)", fact):
            text += f"[suppress_type]\n  name = {found[1]}\n"
        else:
            name = fact.split()[1]
            text += f"[suppress_type]\n  type_kind = enum\n  changed_enumerators = {name}\n"
    return text


def check_library(report, build, promise):
    with Workspace() as work:
        with report.check("Python names and arguments"):
            promise.expect_kept(["python"], interface.python_facts(work, build))
        abi = work.dir / "today.abi"
        with report.step("the library has debug information"):
            interface.write_abi(build, abi)
        with report.check("C names, in headers that are valid C11"):
            execute(["cc", "-std=c11", "-pedantic-errors", "-fsyntax-only", "-xc", *build.headers])
            promise.expect_kept(["c"], interface.header_facts(build, abi))
        with report.check(f"{promise.release.name}: abidiff"):
            promise.release.unpack(work.dir, ["libapm2.abi"])
            options = ["--no-added-syms", "--no-default-suppression", "--leaf-changes-only"]
            (work.dir / "allowed").write_text(abi_suppressions(promise))
            options += ["--suppressions", work.dir / "allowed"]
            execute(["abidiff", *options, work.dir / "libapm2.abi", abi])


def check_program(cluster, source, promise):
    """If the changelog breaks the program, its successor in programs/ has to run instead."""
    build = cluster.build
    try:
        run_program(cluster, source, build)
        if source.suffix == ".c":
            run_program(cluster, source, build, build.include_dir)
    except Failure:
        if not promise.breaks_program(source):
            raise
        run_program(cluster, PROGRAMS / source.name, build, build.include_dir)
        return
    if promise.breaks_program(source):
        raise Failure(f"named as a break, but still true: program {source.name}")


def check_programs(report, build, promise):
    """On a new cluster, which has the newest rules."""
    with Workspace() as work:
        with report.step("the scenario plays on a new cluster"):
            cluster = DevCluster(work, build)
            scenario = Scenario(cluster)
            scenario.play()
        with report.check("exit codes, JSON fields, routes and metrics"):
            for _ in range(READINGS_MAX):
                if not promise.lost(interface.LIVE_KINDS, scenario.facts):
                    break
                time.sleep(1)
                scenario.read()
            promise.expect_kept(interface.LIVE_KINDS, scenario.facts)
        for source in unpack_programs(work, promise.release):
            with report.check(f"{promise.release.name}: its program {source.name}"):
                check_program(cluster, source, promise)
        check_bound_gateway(report, cluster)


def check_replay(report, build, fixture):
    check_release(report, build, fixture, only_replays=True)


INTERFACE_PARTS = {"programs": check_programs, "lists": check_lists, "library": check_library}
DATA_PARTS = {
    "replay": check_replay,
    "data": check_release,
    "rules": check_long_life,
    "recovery": check_recovery,
}
PARTS = [*INTERFACE_PARTS, *DATA_PARTS]


def parse_options():
    parser = argparse.ArgumentParser(prog="tests/released/run", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (all)")
    parser.add_argument(
        "--quick",
        action="store_true",
        help="only lists, library, and a replay of the last release's ledger",
    )
    names = [fixture.name for fixture in releases()]
    parser.add_argument("--release", choices=names, help="open only the data of this release")
    options = parser.parse_args()
    if unknown := [part for part in options.parts if part not in PARTS]:
        parser.error(f"no part {unknown[0]}; there are {', '.join(PARTS)}")
    if options.quick and (options.parts or options.release):
        parser.error("--quick chooses the parts and the release itself")
    if not (TODAY.apm2.exists() and TODAY.library.exists()):
        parser.error("apm2 and libapm2.so are not built: run scripts/build")
    return options


def check_parts(report, options):
    parts = options.parts or [part for part in PARTS if part != "replay"]  # `data` includes it
    fixtures = [old for old in reversed(releases()) if options.release in (None, old.name)]
    if options.quick:
        parts, fixtures = ["lists", "library", "replay"], fixtures[:1]
    jobs = []
    if checks := [check for part, check in INTERFACE_PARTS.items() if part in parts]:
        with report.step("the changelog names each break of breaks.txt"):
            promise = Promise(releases()[-1])
        jobs += [(check, TODAY, promise) for check in checks]
    for part, check in DATA_PARTS.items():
        jobs += [(check, TODAY, fixture) for fixture in fixtures if part in parts]
    report.parts_side_by_side(jobs)


def main():
    options, report = parse_options(), Report()
    report.part(check_parts, options)
    report.finish()


if __name__ == "__main__":
    main()
