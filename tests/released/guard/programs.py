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
    execute(["cc", "-std=c11", *errors, "-I", include_dir, "-o", output, source, *link])
    return output


def run_c(cluster, folder, include_dir, build):
    files = [cluster.genesis, cluster.operator, cluster.dir / "n1/run"]
    for source in sorted(folder.glob("*.c")):
        program = compile_c(source, include_dir, build, cluster.work.dir / "client")
        cluster.work.run([program, *files, f"c/{next(_numbers)}"])


def run_python(cluster, folder, build):
    for source in sorted(folder.glob("*.py")):
        run_python_code(cluster, build, source, f"python/{next(_numbers)}")


def run_python_code(cluster, build, *args):
    files = {"APM2_CLUSTER": str(cluster.genesis), "APM2_KEY": str(cluster.operator)}
    cluster.work.run([sys.executable, *args], python_environment(build) | files)
