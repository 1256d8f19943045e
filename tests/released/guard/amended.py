"""A release's command and library go on while today's command amends their capability."""

import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import ROOT, expect, wait_until
from interface import python_environment
from new_cluster import remote

JOB = 'touch "$0/held"; until [ -e "$0/over" ]; do sleep 0.1; done'


def work_through_amendments(cluster, release):
    old, folder = remote(cluster, release), Path(tempfile.mkdtemp(dir=cluster.work.dir))
    key = folder / "worker.pem"
    cluster.run("key", "new", "--output", key)
    terms = "--right=lease/*", "--prefix=amended/", "--leases-max=4"
    cluster.run("capability", "grant", "amended", "--grantee", key, *terms)
    files = {"APM2_CLUSTER": str(old.genesis), "APM2_KEY": str(key)}
    program = [sys.executable, ROOT / "tests/support/narrowed_worker.py", folder, "amended/a/"]
    hold = "lease", "hold", "amended/a/job", "--ttl", "10s", "--key", key
    with ThreadPoolExecutor() as pool:
        try:
            worker = pool.submit(cluster.work.run, program, python_environment(release) | files)
            job = pool.submit(old.run, *hold, "--", "sh", "-c", JOB, folder)
            wait_until(lambda: expect(len(list(folder.glob("[bh]e*"))) == 2, "they have not begun"))
            cluster.run("capability", "amend", "amended", "--leases-max=9", "--ttl=1h")
            cluster.run("capability", "amend", "amended", "--prefix=amended/a/")
            (folder / "amended").touch()
            worker.result()
        finally:
            (folder / "amended").touch()
            (folder / "over").touch()
        job.result()
    rows = old.ask("capability", "list")["capabilities"]
    shown = [(row["resource_prefix"], row["leases_max"]) for row in rows if row["id"] == "amended"]
    expect(shown == [("amended/a/", 9)], f"the old command lists {shown}")
    old.run("ledger", "tail", "--lines", "30")
