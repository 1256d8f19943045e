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
    program = compile_c(folder / "client.c", include_dir, build, cluster.work.dir / "client")
    run_dir = cluster.dir / "n1/run"
    cluster.work.run([program, cluster.genesis, cluster.operator, run_dir, f"c/{next(_numbers)}"])


def run_python(cluster, folder, build):
    run_python_code(cluster, build, folder / "client.py", f"python/{next(_numbers)}")


def run_python_code(cluster, build, *args):
    files = {"APM2_CLUSTER": str(cluster.genesis), "APM2_KEY": str(cluster.operator)}
    cluster.work.run([sys.executable, *args], python_environment(build) | files)
