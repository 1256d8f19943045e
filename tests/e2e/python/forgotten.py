"""Holders and waiters whose connections are forgotten, for test_forgotten.sh."""

import json
import os
import re
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from support import PATIENCE_S, Case, command

TTL_S = 10
HOLDER = """
import sys, apm2
with apm2.lease(sys.argv[1], wait=60) as lease:
    print(lease.token, flush=True)
    sys.stdin.read()
"""


def forget():
    sockets = subprocess.check_output(["ss", "-tnH", "state", "established"], text=True)
    ports = ", ".join(set(re.findall(r":(\d+)\s+\S+:9096", sockets)))
    subprocess.run(["nft", f"add element ip forgetful ports {{ {ports} }}"], check=True)


def post(path, **body):
    request = urllib.request.Request(
        f"{os.environ['GATEWAY']}/v1/{path}", json.dumps(body).encode()
    )
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(request, timeout=PATIENCE_S) as answer:
        return json.load(answer)


def renew_over_http(grant, n_renewals):
    for _ in range(n_renewals):
        time.sleep(TTL_S / 3)
        named = {key: grant[key] for key in ("resource", "lease_id")}
        post("leases/renew", **named, ttl_ms=1000 * TTL_S)


class Forgotten(Case):
    def start(self, *words):
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        return self.enterContext(subprocess.Popen(words, text=True, **pipes))

    def contenders(self, name):
        """A program and a command. Each prints its token, and holds until its input ends."""
        hold = [os.environ["APM2_BIN"], "lease", "hold", f"{name}/command", "--wait"]
        return [
            self.start(sys.executable, "-c", HOLDER, f"{name}/program"),
            self.start(*hold, f"--ttl={TTL_S}s", "--", "sh", "-c", "echo $APM2_LEASE_TOKEN; cat"),
        ]

    def assert_all_end_well(self, processes):
        for process in processes:
            process.stdin.close()
        self.assertEqual([process.wait(PATIENCE_S) for process in processes], [0] * len(processes))

    def test_holders_keep_their_leases(self):
        holders = []
        for i in range(4):
            holders += self.contenders(f"{self.name}/{i}")
            self.assertTrue(all(holder.stdout.readline() for holder in holders[-2:]))
            time.sleep(0.7)
        grant = post("leases/acquire", resource=self.name, ttl_ms=1000 * TTL_S)
        with ThreadPoolExecutor() as pool:
            renewals = pool.submit(renew_over_http, grant, 5)
            for _ in range(2):
                forget()
                time.sleep(TTL_S + 1)
            renewals.result()
        self.assert_all_end_well(holders)

    def test_waiters_get_their_first_grant(self):
        names = [f"{self.name}/{kind}" for kind in ("program", "command", "http")]
        for name in names:
            command("lease", "issue", name, "--holder=first", "--ttl=10m")
        waiters = self.contenders(self.name)
        with ThreadPoolExecutor() as pool:
            over_http = pool.submit(post, "leases/acquire", resource=names[2], wait_ms=40_000)
            for self.name in names:
                self.until_waiters(1)
            forget()
            tokens = []
            for name in names:
                command("lease", "release", name)
                tokens.append(json.loads(command("lease", "get", name, "--json"))["leases"][0])
            told = [int(waiter.stdout.readline()) for waiter in waiters]
            told.append(over_http.result()["token"])
        self.assertEqual(told, [lease["token"] for lease in tokens])
        self.assert_all_end_well(waiters)
