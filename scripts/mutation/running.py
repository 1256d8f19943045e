"""Runs programs that may be broken in any way, several at a time.

The limits cover a program and its children. They count processor time, memory and time asleep,
but never the wait for a processor, so a busy machine does not make a test fail.
"""

import argparse
import contextlib
import os
import re
import resource
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from .relink import ROOT, Build, BuildError

PROCESSORS = len(os.sched_getaffinity(0))
SAMPLE_S = 0.25
OUTPUT_BYTES_MAX = 64 << 20
_stopping = threading.Event()


@dataclass(frozen=True)
class Limits:
    cpu_s: float = 600
    asleep_s: float = 120
    memory_bytes: int = 4 << 30
    # A simulator prints a line "FAILED ..." and then spends seconds on shortening its schedule.
    ends_at_failure: bool = False


@dataclass(frozen=True)
class Result:
    status: int
    output: str
    cpu_s: float
    exceeded: str  # the limit that ended the program, if any

    @property
    def passed(self) -> bool:
        return self.status == 0


def _members(session: int) -> list[int]:
    members = []
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError):  # the process has just ended
            if os.getsid(pid) == session:
                members.append(pid)
    return members


def _end(session: int) -> None:
    """Check runs each case in a process group of its own, so the leader's group is not enough."""
    os.killpg(session, signal.SIGKILL)
    for pid in _members(session):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(os.getpgid(pid), signal.SIGKILL)


def _usage(session: int) -> tuple[float, int, bool]:
    """Returns a session's processor time, its largest process's memory, and whether all sleep."""
    ticks, pages, is_asleep = 0, 0, True
    for pid in _members(session):
        with contextlib.suppress(OSError):  # the process has just ended
            fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
            ticks += sum(map(int, fields[11:15]))  # utime, stime, cutime and cstime in proc(5)
            pages = max(pages, int(fields[21]))
            for thread in Path(f"/proc/{pid}/task").glob("*/stat"):
                is_asleep &= not re.search(rb"\) [RD] ", thread.read_bytes())
    return ticks / os.sysconf("SC_CLK_TCK"), pages * resource.getpagesize(), is_asleep


def _has_ended(pid: int) -> bool:
    """Waits for one sampling period at most. The process is not reaped, so its id stays ours."""
    for _ in range(25):
        time.sleep(SAMPLE_S / 25)
        if os.waitid(os.P_PID, pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
            return True
    return False


def _watch(pid: int, log: Path, limits: Limits) -> tuple[float, str]:
    """Returns the last sample of processor time, and the limit that was exceeded."""
    cpu_s = asleep_s = 0.0
    while not _stopping.is_set():
        if _has_ended(pid):
            return cpu_s, ""
        cpu_s, memory_bytes, is_asleep = _usage(pid)
        asleep_s += SAMPLE_S * is_asleep
        for name, used, limit in (
            ("processor time", cpu_s, limits.cpu_s),
            ("time asleep", asleep_s, limits.asleep_s),
            ("memory", memory_bytes, limits.memory_bytes),
            ("output", log.stat().st_size, OUTPUT_BYTES_MAX),
        ):
            if used > limit:
                return cpu_s, name
        if limits.ends_at_failure and re.search(rb"(?m)^FAILED.*\n", log.read_bytes()):
            return cpu_s, ""
    raise KeyboardInterrupt


def run(
    command: Sequence[str | Path], limits: Limits, environment: Mapping[str, str] | None = None
) -> Result:
    """Runs a command in an empty folder, and ends whatever it leaves in its session."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        log = Path(folder) / "log"
        with log.open("wb") as file:
            process = subprocess.Popen(
                command,
                cwd=folder,
                # Check's own timeouts count the wait for a processor.
                env={**os.environ, "CK_TIMEOUT_MULTIPLIER": "1000", **(environment or {})},
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )
        try:
            cpu_s, exceeded = _watch(process.pid, log, limits)
        finally:
            _end(process.pid)
            _, status, used = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
        with log.open(errors="replace") as text:
            output = text.read(OUTPUT_BYTES_MAX)
    return Result(process.returncode, output, max(cpu_s, used.ru_utime + used.ru_stime), exceeded)


def in_parallel[Item, Answer](
    work: Callable[[Item], Answer], items: Iterable[Item], jobs: int
) -> list[Answer]:
    with ThreadPoolExecutor(jobs) as pool:
        try:
            return list(pool.map(work, items))
        except BaseException:
            _stopping.set()
            raise


def say(text: str) -> None:
    """Prints in one write, so that the lines of two threads do not mix."""
    print(f"{text}\n", end="", flush=True)


def built(targets: Iterable[str] = ()) -> Build:
    """Brings these targets of build/ up to date."""
    command = [str(ROOT / "scripts/build"), "build.ninja", *sorted(targets)]
    if subprocess.run(command, stdout=sys.stderr).returncode != 0:
        raise BuildError("the unchanged sources do not build; correct the errors above")
    return Build(ROOT / "build")


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) == 0:
        raise argparse.ArgumentTypeError(f"expected a number from 1 up, not {text!r}")
    return int(text)


def exit_with(main: Callable[[], int]) -> NoReturn:
    """Runs a script, so that an interruption also ends its tests and removes its files."""
    resource.setrlimit(resource.RLIMIT_CORE, (0, resource.getrlimit(resource.RLIMIT_CORE)[1]))
    for number in signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        sys.exit(main())
    except BuildError as error:
        print(f"{Path(sys.argv[0]).name}: {error}", file=sys.stderr)
        sys.exit(2)
    except KeyboardInterrupt:
        sys.exit(130)
