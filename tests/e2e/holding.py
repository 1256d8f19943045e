"""What the tests of `lease hold` share. Each case has a directory and a resource of its own."""

import contextlib
import json
import os
import signal
import subprocess
import sys
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

APM2 = os.environ["APM2_BIN"]
PATIENCE_S = 60
CASES_AT_ONCE = 12
MARK = "HOLD_CASE"


def stat(pid):
    """The fields of /proc/PID/stat from the state on; none if there is no such process."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    except OSError:
        return []


def is_stopped(pid):
    return stat(pid)[:1] == ["T"]


def is_alive(pid):
    return stat(pid)[:1] not in ([], ["Z"])


def all_pids():
    return [int(name) for name in os.listdir("/proc") if name.isdigit()]


def children(pid):
    return [child for child in all_pids() if stat(child)[1:2] == [str(pid)]]


def until(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not (result := condition()):
        assert time.monotonic() < end, f"not in time: {what}"
        time.sleep(0.1)
    return result


class Case:
    def __init__(self, name):
        self.dir = Path(sys.argv[1], name)
        self.dir.mkdir()
        self.resource = f"hold/{name}"
        self.env = {**os.environ, MARK: str(self.dir)}

    def command(self, script, *options):
        return [APM2, "lease", "hold", self.resource, *options, "--", "bash", "-c", script]

    def start(self, script, *options, before=(), **arguments):
        """`lease hold` in a session of its own, with default signals and stderr in a file."""
        with open(self.dir / "stderr", "a") as stderr:
            return subprocess.Popen(
                ["env", "--default-signal", *before, *self.command(script, *options)],
                **{"stdin": subprocess.DEVNULL, "stderr": stderr, **arguments},
                cwd=self.dir,
                env=self.env,
                start_new_session=True,
            )

    def run(self, script, *options, **arguments):
        """Returns the exit code, and what it printed into a pipe as stderr."""
        process = self.start(script, *options, stderr=subprocess.PIPE, text=True, **arguments)
        said = process.communicate(timeout=PATIENCE_S)[1]
        return process.returncode, said

    def apm2(self, verb, *options):
        line = [APM2, "lease", verb, self.resource, *options, "--json"]
        return subprocess.run(line, capture_output=True, timeout=PATIENCE_S, check=False)

    def lease(self):
        done = self.apm2("get")
        return json.loads(done.stdout)["leases"][0] if done.returncode == 0 else None

    def occupy(self):
        assert self.apm2("issue", "--holder", "rival", "--ttl", "10m").returncode == 0

    def vacate(self):
        assert self.apm2("release", "--holder", "rival").returncode == 0

    def read(self, name):
        path = self.dir / name
        return path.read_text() if path.exists() else ""

    def await_text(self, name, text="\n"):
        until(f"{text!r} in {name}", lambda: text in self.read(name))
        return self.read(name)

    def end(self):
        """Kills what this case has left, which its mark in the environment identifies."""
        (self.dir / "alive").unlink(missing_ok=True)  # ends jobs that fork faster than this scan
        mark = f"{MARK}={self.dir}\0".encode()
        for pid in all_pids():
            with contextlib.suppress(OSError):
                if mark in Path(f"/proc/{pid}/environ").read_bytes():
                    os.kill(pid, signal.SIGKILL)


def run_case(function):
    case = Case(function.__name__)
    try:
        function(case)
    except (AssertionError, OSError, subprocess.SubprocessError) as error:
        traceback.print_exc()
        return f"{function.__name__}: {error!r} {case.read('stderr')!r}"
    finally:
        case.end()
    return None


def main(cases):
    """Further arguments choose cases by name."""
    chosen = [case for case in cases if case.__name__ in sys.argv[2:]] or cases
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        failures = [failure for failure in pool.map(run_case, chosen) if failure]
    print("\n".join(failures) or f"cases={len(chosen)}")
    sys.exit(1 if failures else 0)
