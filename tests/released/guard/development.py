"""Data of the development version is refused untouched, with the version that opens it."""

from itertools import takewhile

from clusters import RestoredCluster, dump
from fixtures import DEVELOPMENT, Fixture
from harness import PROGRAMS, Workspace, expect
from programs import compile_c

EXIT_CONFIGURATION = 78


def contents(cluster):
    """Everything but the run directories, which hold only locks and sockets."""
    paths = [path for path in cluster.dir.rglob("*") if path.is_file()]
    files = {str(path): path.read_bytes() for path in paths if path.parent.name != "run"}
    return files | {"the database": dump(cluster.postgres.conninfo("n1"))}


def expect_version(done):
    said = done.stdout + done.stderr
    expect(f"commit {DEVELOPMENT}" in said, f"the message does not name the version:\n{said}")


def check_development(report, build):
    with Workspace() as work:
        with report.step(f"{DEVELOPMENT}: the fixture is restored"):
            cluster = RestoredCluster(work, build, Fixture(DEVELOPMENT))
            before = contents(cluster)
        for line, code in [
            ("consensus genesis verify cluster/genesis.json", EXIT_CONFIGURATION),
            (f"dev up --dir {cluster.dir}", EXIT_CONFIGURATION),
            (f"dev add-node --dir {cluster.dir}", EXIT_CONFIGURATION),
            ("db migrate --node n1", EXIT_CONFIGURATION),
            ("ledger verify-chain --node n1", EXIT_CONFIGURATION),
            ("ledger repair --node n1", EXIT_CONFIGURATION),
            ("lease list --cluster cluster/genesis.json", EXIT_CONFIGURATION),
            ("doctor --node n1", 2),
        ]:
            command = " ".join(takewhile(lambda word: word[0] != "-", line.split()[:3]))
            with report.check(f"{DEVELOPMENT}: apm2 {command} names the version"):
                expect_version(cluster.run(*line.split(), code=code))
        cluster.run("dev", "down", "--dir", cluster.dir, code=None)  # if `dev up` did not refuse
        for service in ("consensus", "anti-entropy", "schema-registry", "byzantine-monitor"):
            with report.check(f"{DEVELOPMENT}: apm2-{service} names the version"):
                argv = [build.program(service, f"apm2-{service}"), "-c", cluster.config("n1")]
                expect_version(work.run(argv, code=EXIT_CONFIGURATION))
        with report.check(
            f"{DEVELOPMENT}: struct apm2_why compiles, and libapm2 names the version"
        ):
            source = PROGRAMS / "development.c"
            program = compile_c(source, build.include_dir, build, work.dir / "development")
            expect_version(work.run([program, cluster.genesis], code=EXIT_CONFIGURATION))
        with report.check(f"{DEVELOPMENT}: files and database are untouched"):
            after = contents(cluster)
            changed = [name for name in before | after if before.get(name) != after.get(name)]
            expect(not changed, f"changed: {', '.join(changed)}")
