"""Two gateways, set up as the manual says, of which one or both are loading.

A gateway gets no history while its file `hold` exists; see slow_mirror.c. No test measures a time.
An answer counts as prompt if the gateway is still loading after it.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import select
import signal
import subprocess
import threading
import time
import unittest

from client import Client, b64, prefix, revision, unb64
from grpc_client import GrpcClient

WORK, CLUSTER = pathlib.Path(os.environ["WORK"]), pathlib.Path(os.environ["APM2_CLUSTER"])
HOSTS = [os.environ["E2E_NET"] + last for last in (".31", ".32")]
URLS = [f"http://{host}:2379" for host in HOSTS]
# etcdctl begins at either endpoint, so one of so many meets the loading gateway.
N_CLIENTS = 6
HOLD_MAX_S = 40  # so that a client which waits fails its test instead of hanging


def wait_for(condition):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if condition():
                return
        time.sleep(0.02)
    raise AssertionError("not in time")


class Gateway:
    def __init__(self, host):
        self.host, self.url, self.process = host, f"http://{host}:2379", None
        self.config = WORK / f"{host}.yaml"
        self.hold, self.timer = WORK / f"{host}.hold", None

    def configure(self, **settings):
        settings = {
            "run_dir": WORK / self.host,
            "health_address": self.host,
            "genesis": CLUSTER / "genesis.json",
            "gateway_callers": CLUSTER / "callers",
            "gateway_listen": f"http://app@{self.host}:2379",
            "gateway_urls": ", ".join(URLS),
            "gateway_timeout": "100s",
        } | settings
        self.config.write_text("".join(f'{name}: "{value}"\n' for name, value in settings.items()))

    def start(self, **settings):
        self.stop()
        self.configure(**settings)
        self.hold.touch()
        self.finish_in(HOLD_MAX_S)
        with (WORK / f"{self.host}.log").open("a") as log:
            words = [os.environ["GATEWAY_BIN"], "--config", self.config]
            self.process = subprocess.Popen(
                words, stderr=log, env=os.environ | {"SLOW_MIRROR": self.hold}
            )
        wait_for(lambda: self.get("/livez")[0] == 200)

    def finish_in(self, delay_s):
        if self.timer is not None:
            self.timer.cancel()
        self.timer = threading.Timer(delay_s, self.hold.unlink, kwargs={"missing_ok": True})
        self.timer.daemon = True
        self.timer.start()

    def reload(self, **settings):
        self.configure(**settings)
        self.process.send_signal(signal.SIGHUP)

    def stop(self):
        if self.process is not None:
            self.process.terminate()
            assert self.process.wait() == 0
        self.process = None

    def get(self, path):
        with contextlib.closing(Client(self.url)) as client:
            return client.text("GET", path)

    def metric(self, name):
        lines = self.get("/metrics")[1].splitlines()
        return float(next(line for line in lines if line.startswith(name + "{")).split()[-1])

    def has_loaded(self):
        return self.get("/readyz/serializable_read")[0] == 200

    def call(self, path, **body):
        with contextlib.closing(Client(self.url)) as client:
            return client.call(path, **body)

    def put(self, keys, value):
        puts = [{"request_put": {"key": b64(key), "value": b64(value)}} for key in keys]
        return revision(self.call("kv/txn", success=puts))


FIRST, SECOND = map(Gateway, HOSTS)


def etcdctl(urls, *words):
    options = ["--endpoints", ",".join(urls), "--dial-timeout=60s", "--command-timeout=100s"]
    return [os.environ["ETCDCTL"], *options, *map(str, words)]


def run(words, typed=None):
    done = subprocess.run(words, input=typed, capture_output=True, text=True, check=False)
    return done.stdout if done.returncode == 0 else "failed: " + done.stderr


def together(jobs):
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        return list(pool.map(lambda job: job(), jobs))


def setUpModule():
    for gateway in (FIRST, SECOND):
        unittest.addModuleCleanup(gateway.stop)
    SECOND.start()
    SECOND.finish_in(0)
    SECOND.put([f"ballast/{i}" for i in range(100)], "x" * 3000)  # more than a small mirror holds


class Restart(unittest.TestCase):
    def setUp(self):
        wait_for(SECOND.has_loaded)
        self.key = self._testMethodName
        self.old = SECOND.put([self.key], "old")
        SECOND.put([self.key], "new")

    def watch_with_etcdctl(self, urls, *options):
        words = etcdctl(urls, "watch", self.key, "--rev", self.old + 1, *options)
        process = subprocess.Popen(words, stdout=subprocess.PIPE, text=True)
        self.addCleanup(lambda: (process.kill(), process.communicate()))
        return process

    def watch_with_json(self):
        client = Client(FIRST.url)
        watch = client.watch(key=b64(self.key), start_revision=self.old + 1, prev_kv=True)
        self.addCleanup(watch.close)
        return watch

    def expect_change(self, watch, *values):
        lines = ["PUT", *(text for value in values for text in (self.key, value))]
        self.assertEqual([watch.stdout.readline().strip() for _ in lines], lines)

    def assert_still_loading(self):
        self.assertTrue(FIRST.hold.exists())
        wait_for(lambda: FIRST.metric("apm2_gateway_mirrors_loading") == 1)

    def go_calls(self, urls):
        """Each needs the history. The client repeats a transaction only after one error."""
        read = f"get {self.key} --rev {self.old}"

        def get():
            self.assertEqual(run(etcdctl(urls, *read.split())), f"{self.key}\nold\n")

        def txn():
            said = run(etcdctl(urls, "txn"), f"\n{read}\n\n\n")
            self.assertEqual(said.split(), ["SUCCESS", self.key, "old"])

        def watch():
            self.expect_change(self.watch_with_etcdctl(urls, "--prev-kv"), "old", "new")

        return [get, txn, watch]

    def test_go_client_goes_to_the_ready_gateway(self):
        FIRST.start()
        together(self.go_calls(URLS) * N_CLIENTS)
        self.assert_still_loading()

    def test_go_client_with_one_endpoint_waits(self):
        lease = SECOND.call("lease/grant", TTL=600)["ID"]
        FIRST.start()

        def everyday_work():
            self.assertEqual(FIRST.call("lease/keepalive", ID=lease)["result"]["TTL"], "600")
            FIRST.call("kv/put", key=b64("lone"), value=b64("1"), lease=lease)
            self.assertEqual(run(etcdctl(URLS[:1], "get", "lone")), "lone\n1\n")
            self.assert_still_loading()
            FIRST.finish_in(5)  # 100 attempts without a pause at the gateway take half of that

        together([everyday_work, *self.go_calls(URLS[:1])])

    def test_waiting_calls_outlast_their_gateway(self):
        FIRST.start()

        def restart():
            time.sleep(1.5)  # the clients have shown that they know no other gateway
            FIRST.start()
            FIRST.finish_in(0)

        together([restart, *self.go_calls(URLS[:1])])

    def test_running_clients_outlast_both_gateways(self):
        FIRST.start()
        watches = [self.watch_with_etcdctl(URLS, "--prev-kv") for _ in range(2)]
        for watch in watches:
            self.expect_change(watch, "old", "new")
        SECOND.stop()
        FIRST.start()
        FIRST.put([self.key], "newer")
        SECOND.start()
        SECOND.finish_in(2)
        together(self.go_calls(URLS))
        for watch in watches:
            self.expect_change(watch, "new", "newer")
        self.assert_still_loading()

    def test_other_clients_are_told_to_go(self):
        FIRST.start()
        old = {"key": b64(self.key), "revision": self.old}
        watch = {"key": b64(self.key), "start_revision": self.old + 1, "prev_kv": True}

        def refused(kind, path, body):
            with contextlib.closing(kind(FIRST.url)) as client:
                status, answer = client.send(path, body)
            self.assertEqual((status, answer["code"]), (503, 14))
            self.assertIn("another gateway", answer["message"])

        requests = [("kv/txn", {"success": [{"request_range": old}]})]
        requests.append(("watch", {"create_request": watch}))
        together([lambda k=k, r=r: refused(k, *r) for k in (Client, GrpcClient) for r in requests])
        self.assertNotRegex(FIRST.get("/metrics")[1], r'status="server_error"[^}]*} [1-9]')

    def test_lone_gateway_reads_pages_from_the_validators(self):
        names = [f"page/{i:03}" for i in range(100)]
        at = SECOND.put(names, "then")
        SECOND.put([names[1], names[99], "page/0", "page/011x", "page/98"], "now")
        for name in (names[2], names[98]):
            SECOND.call("kv/deleterange", key=b64(name))
        FIRST.start(gateway_urls=FIRST.url)
        watch = self.watch_with_json()

        def page(first):
            rest = prefix("page/") | {"key": b64(names[first][:-1] if first == 0 else names[first])}
            answer = FIRST.call("kv/range", **rest, revision=at, limit=10)
            found = [(unb64(kv["key"]).decode(), unb64(kv["value"])) for kv in answer["kvs"]]
            self.assertEqual(found, [(name, b"then") for name in names[first : first + 10]])
            self.assertEqual(int(answer["count"]), 100 - first)
            self.assertEqual(answer.get("more", False), first < 90)

        together([lambda: page(0), lambda: page(90)])
        self.assertEqual(select.select([watch.socket], [], [], 0.1)[0], [])
        self.assert_still_loading()
        FIRST.finish_in(0)
        self.assertEqual(unb64(watch.next()["events"][0]["prev_kv"]["value"]), b"old")

    def test_mirror_is_lost_while_the_gateway_runs(self):
        FIRST.start(gateway_mirror_memory="256KiB")
        wait_for(lambda: FIRST.metric("apm2_gateway_mirrors_outgrown") == 1)
        get, txn, _ = self.go_calls(URLS)
        together([get, txn] * N_CLIENTS)
        self.assertIn("has no mirror", run(etcdctl(URLS[:1], "get", self.key, "--rev", self.old)))

        watch = self.watch_with_json()
        self.assertEqual(len(watch.next()["events"]), 1)
        behind = self.watch_with_etcdctl(URLS, "--prev-kv")
        FIRST.reload()
        self.expect_change(behind, "old", "new")
        wait_for(lambda: FIRST.metric("apm2_gateway_mirrors_loading") > 0)
        together(self.go_calls(URLS) * 2)
        SECOND.put([self.key], "newer")
        self.expect_change(behind, "new", "newer")
        self.assert_still_loading()
        # It has either found the earlier value, or been sent away.
        self.assertRegex(json.dumps(watch.next()), f"another gateway|{b64('newer')}")


if __name__ == "__main__":
    unittest.main()
