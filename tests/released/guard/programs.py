"""Compiles and runs the users' programs of a release."""

import itertools
import sys

from harness import execute
from interface import python_environment

_numbers = itertools.count(1)


def compile_c(source, include_dir, build, output):
    """Links the program to the build's shared library."""
    errors = ["-Werror=implicit", "-Werror=incompatible-pointer-types", "-Werror=int-conversion"]
    link = [build.library, f"-Wl,-rpath,{build.library.parent}"]
    execute(["cc", "-std=c23", *errors, "-I", include_dir, "-o", output, source, *link])
    return output


def unpack_programs(work, fixture):
    """The sources of the release's programs. Its headers are in the same folder."""
    fixture.unpack(work.dir, ["programs"])
    return sorted(path for path in (work.dir / "programs").iterdir() if path.suffix != ".h")


def run_program(cluster, source, build, include_dir=None):
    """With the build's library. C is compiled with the headers in `include_dir`, or beside it."""
    if source.suffix == ".py":
        run_python_code(cluster, build, source, f"python/{next(_numbers)}")
        return
    program = compile_c(source, include_dir or source.parent, build, cluster.work.dir / "client")
    files = [cluster.genesis, cluster.operator, cluster.dir / "n1/run"]
    cluster.work.run([program, *files, f"c/{next(_numbers)}"])


def run_python_code(cluster, build, *args):
    files = {"APM2_CLUSTER": str(cluster.genesis), "APM2_KEY": str(cluster.operator)}
    cluster.work.run([sys.executable, *args], python_environment(build) | files)
