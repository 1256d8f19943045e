"""What every part of the guard needs: builds, a private directory, processes, and the report."""

import contextlib
import errno
import io
import json
import multiprocessing
import os
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

RELEASED = Path(__file__).resolve().parent.parent
ROOT = RELEASED.parent.parent
PROGRAMS = RELEASED / "programs"

# The limit of every wait. It only catches a hang: nothing waits this long on a slow machine.
PATIENCE_S = 300
BUILD_S = 3600


class Failure(Exception):
    """A check did not hold."""


def expect(condition, message):
    if not condition:
        raise Failure(message)


def wait_until(condition, seconds=PATIENCE_S):
    """Calls `condition` until it raises no Failure, and returns its result.

    An attempt that began in time is never the last: it may have looked too early and ended late.
    """
    deadline, pause_s = time.monotonic() + seconds, 0.1
    while True:
        is_last = time.monotonic() > deadline
        try:
            return condition()
        except Failure as failure:
            if is_last:
                raise Failure(f"after {seconds} s: {failure}") from None
        time.sleep(pause_s)
        pause_s = min(1.2 * pause_s, 2)


def execute(argv, code=0, timeout=2 * PATIENCE_S, **options):
    """Runs a program to its end. It has to exit with `code`, unless that is None."""
    argv = [str(word) for word in argv]
    line = " ".join([Path(argv[0]).name, *argv[1:]])
    options.setdefault("input", "")
    try:
        done = subprocess.run(
            argv, capture_output=True, text=True, errors="replace", timeout=timeout, **options
        )
    except subprocess.TimeoutExpired:
        raise Failure(f"{line}: no end within {timeout} s") from None
    except OSError as error:
        raise Failure(f"{line}: {error}") from None
    output = (done.stdout + done.stderr)[-3000:].rstrip()
    expect(done.returncode >= 0, f"{line}: ended by signal {-done.returncode}\n{output}")
    expect(code in (None, done.returncode), f"{line}: exit {done.returncode}, not {code}\n{output}")
    return done


def json_documents(text):
    """The JSON values in `text`, one after the other."""
    documents = []
    while text := text.lstrip():
        try:
            document, end = json.JSONDecoder().raw_decode(text)
        except ValueError:
            raise Failure(f"this is no JSON: {text[:300]}") from None
        documents.append(document)
        text = text[end:]
    return documents


@dataclass(frozen=True)
class Build:
    """A source tree that is built in its folder build/."""

    source: Path
    compiler = "cc"
    preload_variable = "LD_PRELOAD"

    def program(self, service, name):
        return self.source / "build/services" / service / name

    @property
    def apm2(self):
        return self.program("cli", "apm2")

    @property
    def library(self):
        return self.program("libapm2", "libapm2.so.0")

    @property
    def include_dir(self):
        return self.source / "services/libapm2"

    @property
    def headers(self):
        return [self.include_dir / name for name in ("apm2.h", "apm2_objects.h", "apm2_observe.h")]

    @property
    def python_dir(self):
        return self.source / "services/libapm2/python"

    def compile(self):
        """Builds the programs and the library without the tests, unoptimised, which is quickest."""
        directory = self.source / "build"
        if not (directory / "build.ninja").exists():
            # An interrupted setup may have left this.
            shutil.rmtree(directory / "meson-private", ignore_errors=True)
            # Without optimisation, floor() is a call into libm, which the build does not link.
            options = ["-Dbuildtype=debug", "-Dtests=false", "-Dc_link_args=-lm"]
            execute(["meson", "setup", *options, directory, self.source], timeout=BUILD_S)
        execute(["ninja", "-C", directory], timeout=BUILD_S)


TODAY = Build(ROOT)


class Workspace(contextlib.ExitStack):
    """A temporary directory, and an environment in which apm2 sees nothing of the user's.

    Leaving it stops whatever was started in it, and fails if a log there reports an abort. With
    RELEASED_KEEP=1 the directory stays.
    """

    def __init__(self):
        super().__init__()
        self.dir = Path(tempfile.mkdtemp(prefix="apm2-released-"))
        self.dir.chmod(0o711)  # under root, PostgreSQL runs as another user
        if os.environ.get("RELEASED_KEEP"):
            print(f"files: {self.dir}")
        else:
            self.callback(shutil.rmtree, self.dir)
        self.callback(execute, [ROOT / "scripts/aborts", self.dir])
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.dir / "user"), "LC_ALL": "C.UTF-8"}
        self.env["PYTHONDONTWRITEBYTECODE"] = "1"

    def run(self, argv, env=None, **options):
        return execute(argv, env=self.env | (env or {}), cwd=self.dir, **options)

    def set_clock(self, unix_s, build=TODAY):
        """Programs that are started from now on find the wall clock running from this time."""
        shim = self.dir / "shifted_clock.so"
        execute([build.compiler, "-shared", "-fPIC", "-o", shim, PROGRAMS / "shifted_clock.c"])
        self.env[build.preload_variable] = str(shim)
        self.env["SHIFTED_CLOCK_S"] = str(int(unix_s - time.time()))

    def claim(self, nets):
        """Returns the first of these loopback blocks that no other run of the guard is using."""

        def take_one():
            for net in nets:
                lock = socket.socket(socket.AF_UNIX)
                try:
                    lock.bind(f"\0apm2-released/{net}")
                except OSError as error:
                    lock.close()
                    if error.errno != errno.EADDRINUSE:
                        raise
                else:
                    self.enter_context(lock)
                    return net
            raise Failure(f"another run of the guard is using {', '.join(nets)}")

        return wait_until(take_one, 10 * PATIENCE_S)


class Report:
    """Counts the checks, and prints a line for each."""

    def __init__(self):
        self.passed = self.failed = 0
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that workspaces clean up

    @contextlib.contextmanager
    def check(self, name):
        """A check whose failure does not keep the next one from running."""
        with contextlib.suppress(Abandoned), self.step(name):
            yield

    @contextlib.contextmanager
    def step(self, name):
        """A check on which the rest of its part depends."""
        began = time.monotonic()
        try:
            yield
        except (Failure, LookupError) as failure:  # LookupError: a JSON field is missing
            self.failed += 1
            text = str(failure) if isinstance(failure, Failure) else repr(failure)
            print(f"FAILED {name}\n    " + text.replace("\n", "\n    "), flush=True)
            raise Abandoned from None
        self.passed += 1
        print(f"ok     {name} ({time.monotonic() - began:.1f} s)", flush=True)

    def part(self, function, *args):
        try:
            function(self, *args)
        except Abandoned:
            pass
        except Failure as failure:
            with self.check(function.__name__):
                raise failure

    def parts_side_by_side(self, parts):
        """Runs each (function, *args) in a process of its own, and prints their lines in order.

        Only a few run at a time, so that no part takes longer when there are more releases.
        """

        def run(part, sender):
            report = Report()
            with slots, contextlib.redirect_stdout(io.StringIO()) as lines:
                report.part(*part)
            sender.send((report.passed, report.failed, lines.getvalue()))

        context, receivers = multiprocessing.get_context("fork"), []
        slots = context.Semaphore(os.process_cpu_count() + 1)
        for part in parts:
            receiver, sender = context.Pipe(duplex=False)
            context.Process(target=run, args=(part, sender), daemon=True).start()
            sender.close()
            receivers.append((part[0].__name__, receiver))
        for name, receiver in receivers:
            try:
                passed, failed, text = receiver.recv()
            except EOFError:
                passed, failed, text = 0, 1, f"FAILED {name} ended without a result\n"
            self.passed += passed
            self.failed += failed
            print(text, end="", flush=True)

    def finish(self):
        print(f"{self.passed} passed, {self.failed} failed")
        sys.exit(0 if self.passed > 0 and self.failed == 0 else 1)


class Abandoned(Exception):
    """A step failed, and that has been reported."""
