"""Checks that the build in build/ keeps what the releases promised."""

import argparse

import interface
from clusters import DevCluster
from development import check_development
from fixtures import releases
from harness import TODAY, Report, Workspace, execute, wait_until
from new_cluster import expect_oldest_form
from openapi import api_facts
from programs import run_c, run_python
from scenario import Scenario
from stored import check_release

# 0.1.0 also exported a replacement for a function of libsodium, which apm2.h never declared.
NOT_PUBLIC = """
[suppress_function]
  name = crypto_box_beforenm
"""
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


def promised(fixtures, *kinds):
    facts = set().union(*(fixture.interface() for fixture in fixtures))
    return {fact for fact in facts if interface.kind_of(fact) in kinds}


def check_lists(report, build, fixtures):
    with Workspace() as work:
        with report.check("commands and flags"):
            flags = promised(fixtures, "command", "flag", "arguments")
            accepted = interface.accepted_flags(work, build, flags)
            interface.expect_kept(flags, accepted | interface.argument_facts(build))
        with report.step("the tables in schemas/ are readable"):
            tables = interface.table_facts(build)
        for kind in ("error", "outcome", "event", "message", "setting", "migration"):
            with report.check(f"{kind}s"):
                interface.expect_kept(promised(fixtures, kind), tables)
        if fixtures[-1].is_of_0_2:
            with report.check("the HTTP API"):
                interface.expect_kept(promised(fixtures, "api"), api_facts(build))


def check_library(report, build, fixtures):
    with Workspace() as work:
        with report.check("Python names and arguments"):
            interface.expect_kept(promised(fixtures, "python"), interface.python_facts(work, build))
        abi = work.dir / "today.abi"
        with report.step("the library has debug information"):
            interface.write_abi(build, abi)
        with report.check("C names"):
            interface.expect_kept(promised(fixtures, "c"), interface.header_facts(build, abi))
        for fixture in fixtures:
            with report.check(f"{fixture.name}: abidiff"):
                fixture.unpack(work.dir, ["libapm2.abi"])
                options = ["--no-added-syms", "--no-default-suppression", "--leaf-changes-only"]
                (work.dir / "private").write_text(NOT_PUBLIC + MAY_GROW)
                options += ["--suppressions", work.dir / "private"]
                execute(["abidiff", *options, work.dir / "libapm2.abi", abi])


def check_programs(report, build, fixtures, chosen=None):
    """On a new cluster, which has the newest rules. Runs the chosen releases' programs, or all."""
    with Workspace() as work:
        with report.step("the scenario plays on a new cluster"):
            cluster = DevCluster(work, build)
            scenario = Scenario(cluster, fixtures[-1].name)
            scenario.play()

        def are_kept(facts):
            if interface.missing(facts, scenario.facts):
                scenario.read()  # some fields appear only after the exporter's next poll
            interface.expect_kept(facts, scenario.facts)

        with report.check("the default genesis has the form that every release reads"):
            expect_oldest_form(cluster, fixtures[0])
        with report.check("exit codes, JSON fields, routes and metrics"):
            wait_until(lambda: are_kept(promised(fixtures, *interface.LIVE_KINDS)), 30)
        for fixture in chosen or fixtures:
            folder = work.dir / fixture.name / "programs"
            folder.parent.mkdir()
            fixture.unpack(folder.parent, ["programs"])
            with report.check(f"{fixture.name}: its C programs, with its own headers"):
                run_c(cluster, folder, folder, build)
            with report.check(f"{fixture.name}: its C programs, with today's headers"):
                run_c(cluster, folder, build.include_dir, build)
            with report.check(f"{fixture.name}: its Python programs"):
                run_python(cluster, folder, build)


def check_data(report, build, fixtures):
    for fixture in fixtures:
        report.part(check_release, build, fixture)


PARTS = {
    "lists": check_lists,
    "library": check_library,
    "programs": check_programs,
    "data": check_data,
    "development": lambda report, build, _: check_development(report, build),
}


def main():
    parser = argparse.ArgumentParser(prog="tests/released/run", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)} (all)")
    parser.add_argument(
        "--quick",
        action="store_true",
        help="run only the data and programs of the two newest releases",
    )
    options = parser.parse_args()
    parts = options.parts or [part for part in PARTS if not options.quick or part != "development"]
    if unknown := [part for part in parts if part not in PARTS]:
        parser.error(f"no part {unknown[0]}; there are {', '.join(PARTS)}")
    if not (TODAY.apm2.exists() and TODAY.library.exists()):
        parser.error("apm2 and libapm2.so are not built: run scripts/build")
    report = Report()
    chosen = releases()[-2:] if options.quick else releases()
    jobs = [(check_programs, TODAY, releases(), chosen)] if "programs" in parts else []
    jobs += [(PARTS[part], TODAY, releases()) for part in parts if part not in ("programs", "data")]
    if "data" in parts:
        jobs += [(check_release, TODAY, fixture) for fixture in chosen]
    report.parts_side_by_side(jobs)
    report.finish()


if __name__ == "__main__":
    main()
