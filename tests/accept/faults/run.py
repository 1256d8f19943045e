"""Deals the rows out to lanes, and reports. scripts/faults starts it, and describes its options."""

import argparse
import collections
import fnmatch
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time

import table
from cluster import ROOT, attempt, run

HERE = pathlib.Path(__file__).resolve().parent
UNSHARE = "unshare --net --mount --ipc --pid --fork --mount-proc".split()
# Lanes mostly wait. A cluster with its Prometheus takes 700 MB, and up to a quarter of a slow core.
LANES = min(12, 3 * len(os.sched_getaffinity(0)))
# The time for which a fault stays after its first page, so that a second page can arrive.
HOLD_S = 10
SHOWN_LINES = 40


def parse():
    parser = argparse.ArgumentParser(prog="scripts/faults")
    parser.add_argument("rows", nargs="*", default=["*"])
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--lanes", type=int, default=LANES)
    parser.add_argument("--hold", type=float, default=HOLD_S)
    parser.add_argument("--shipped-waits", action="store_true")
    parser.add_argument("--logs", type=pathlib.Path, default=ROOT / "build/test-logs/faults")
    options = parser.parse_args()
    names = []
    for pattern in options.rows:
        if not (found := fnmatch.filter(table.BY_NAME, pattern)):
            parser.error(f"there is no row {pattern}; --list names them")
        names += found
    options.rows = [row for row in table.ROWS if row.name in names]
    return options


def obstacle():
    """Why this machine cannot run the drill, or None."""
    code, output = attempt(*UNSHARE, "nft", "add", "table", "ip", "drill")
    return None if code == 0 else f"the fault drill needs namespaces with nft: {output.strip()}"


def install_cached_initdb(folder):
    """See tests/e2e/cached-initdb."""
    (folder / "cache").mkdir(parents=True)
    shutil.chown(folder / "cache", "postgres")
    shutil.copy(ROOT / "tests/e2e/cached-initdb", folder / "initdb")
    (folder / "real").symlink_to(run(ROOT / "scripts/postgresql-bin").strip())
    (folder / "postgres").symlink_to("real/postgres")


class Drill:
    def __init__(self, options, scratch):
        self.options, self.scratch = options, scratch
        self.waiting = list(options.rows)
        self.lock = threading.Lock()
        self.lanes = {}  # their shapes
        self.failed, self.n_passed = [], 0
        self.is_interrupted = False

    def take(self, shape):
        with self.lock:
            row = next((row for row in self.waiting if row.shape == shape), None)
            if row is not None:
                self.waiting.remove(row)
            return row

    def open_lane(self):
        """For the shape that has no lane yet, or else the most waiting rows for each lane."""
        waits = "shipped" if self.options.shipped_waits else "shortened"
        arguments = self.scratch, self.options.logs.resolve(), str(self.options.hold), waits
        with self.lock:
            n_rows = collections.Counter(row.shape for row in self.waiting)
            n_lanes = collections.Counter(self.lanes.values())
            if not n_rows:
                return None, None
            shape = max(n_rows, key=lambda it: n_rows[it] / n_lanes[it] if n_lanes[it] else 1e9)
            row = next(row for row in self.waiting if row.shape == shape)
            self.waiting.remove(row)
            lane = subprocess.Popen(
                [*UNSHARE, sys.executable, "-B", HERE / "lane.py", *arguments],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
                start_new_session=True,
            )
            self.lanes[lane] = shape
            return lane, row

    def run_row(self, lane, row):
        """Returns whether the lane can take another."""
        try:
            print(row.name, file=lane.stdin, flush=True)
            result = json.loads(lane.stdout.readline())
        except (OSError, ValueError):
            result = {"complaints": ["its lane has ended"], "said": [], "is_spoilt": True}
        with self.lock:
            if not self.is_interrupted:
                self.report(row, result)
        return not result["is_spoilt"]

    def work(self):
        lane, row = self.open_lane()
        while lane is not None:
            while row is not None and self.run_row(lane, row):
                row = self.take(row.shape)
            lane.communicate() if not lane.stdin.closed else lane.wait()
            with self.lock:
                del self.lanes[lane]
            lane, row = self.open_lane()

    def interrupt(self):
        with self.lock:
            self.is_interrupted = True
            self.waiting.clear()
            for lane in self.lanes:
                lane.stdin.close()

    def report(self, row, result):
        times = result.get("seconds", [None] * 3)
        cells = "".join(f"{'-' if each is None else f'{each:.0f} s':>8}" for each in times)
        verdict = "FAIL" if result["complaints"] else "ok"
        print(f"{verdict:<5}{row.name:<28}{cells}  {' '.join(result.get('paging', []))}".rstrip())
        if result["complaints"]:
            self.failed.append(row.name)
            for line in result["complaints"] + result["said"][:SHOWN_LINES]:
                print(f"       {line}")
            print(f"       (all that was said, and the logs: {self.options.logs / row.name})")
        else:
            self.n_passed += 1
        sys.stdout.flush()

    def run(self):
        print(f"{'':<5}{'row':<28}{'status':>8}{'page':>8}{'end':>8}  alerts", flush=True)
        threads = []
        try:
            while len(threads) < self.options.lanes and self.waiting:
                threads.append(threading.Thread(target=self.work))
                threads[-1].start()
                time.sleep(2)  # Founding a cluster is the costliest step.
            while any(thread.is_alive() for thread in threads):
                time.sleep(0.5)
        except KeyboardInterrupt:
            for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
                signal.signal(number, signal.SIG_IGN)
            self.interrupt()
        for thread in threads:
            thread.join()


def main():
    options = parse()
    if options.list:
        print("\n".join(row.name for row in options.rows))
        return 0
    if reason := obstacle():
        print(f"{reason}\n0 passed, 0 failed, {len(options.rows)} skipped")
        return 0
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, signal.default_int_handler)
    os.umask(0o022)
    began = time.monotonic()
    # A lane has a /tmp of its own, which would hide this folder.
    with tempfile.TemporaryDirectory(prefix="faults-", dir="/var/tmp") as folder:
        scratch = pathlib.Path(folder)
        scratch.chmod(0o755)
        (scratch / "lane").mkdir()
        install_cached_initdb(scratch / "postgresql")
        drill = Drill(options, scratch)
        drill.run()
    if drill.is_interrupted:
        return 130
    print(f"\nThe drill took {time.monotonic() - began:.0f} s.")
    if drill.failed:
        print(f"To repeat the failures: scripts/faults {' '.join(drill.failed)}")
    print(f"{drill.n_passed} passed, {len(drill.failed)} failed")
    return 1 if drill.failed else 0


if __name__ == "__main__":
    sys.exit(main())
