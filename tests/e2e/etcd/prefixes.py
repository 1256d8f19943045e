"""For test_etcd_prefixes.sh. The caller `both` has locks/ and config/, which `locks` and `config`
have alone. `reversed` has both too, but no leases below its first prefix."""

import itertools
import os
import pathlib
import unittest

from client import Client, b64, prefix, revision, unb64

ALL = {"key": b64("\0"), "range_end": b64("\0")}
NOTE = pathlib.Path(os.environ["WORK"], "revision")


def keys(answer):
    return [unb64(kv["key"]).decode() for kv in answer.get("kvs", [])]


def put(key, value="v", **more):
    return {"key": b64(key), "value": b64(value), **more}


def events(watch, n):
    found = []
    while len(found) < n:
        found += watch.next().get("events", [])
    return [(event.get("type", "PUT"), unb64(event["kv"]["key"]).decode()) for event in found]


class Case(unittest.TestCase):
    place = "GATEWAY"

    def setUp(self):
        for name in "both", "reversed", "locks", "config":
            headers = {"Authorization": os.environ[f"TOKEN_{name}"]}
            setattr(self, name, Client(os.environ[self.place], headers=headers))
            self.addCleanup(getattr(self, name).close)
        self.own = f"{self.place}-{self.id().rsplit('.', 1)[1]}"

    def watch(self, **request):
        watch = self.both.watch(**request)
        self.addCleanup(watch.close)
        return watch

    def assert_unserved(self, path, body, words="within one"):
        status, answer = self.both.send(path, body)
        self.assertEqual(status, 501, answer)
        self.assertIn(words, str(answer))


class Common:
    def test_keys(self):
        name = self.own
        self.config.call("kv/put", **put(f"{name}/a b"))
        self.locks.call("kv/put", **put(f"{name}/old"))
        self.locks.call("kv/put", **put(f"config/{name}/hidden"))
        self.both.call("kv/put", **put(f"config/{name}/c"))
        for asked, found in {
            f"config/{name}/": ["a b", "c"],
            f"{name}/": ["old"],
            f"locks/{name}/": ["old"],
            f"locks/config/{name}/": ["hidden"],
        }.items():
            answer = self.both.call("kv/range", **prefix(asked))
            self.assertEqual(keys(answer), [asked + key for key in found])
        self.assertEqual(len(keys(self.config.call("kv/range", **prefix(f"{name}/")))), 2)
        deleted = self.both.call("kv/deleterange", **prefix(f"config/{name}/"), prev_kv=True)
        self.assertEqual(keys({"kvs": deleted["prev_kvs"]})[1], f"config/{name}/c")

    def test_ranges_beyond_a_prefix(self):
        self.both.call("kv/put", **put(f"config/{self.own}"))
        for asked in ALL, prefix("c"), {**ALL, "key": b64("config/")}:
            self.assert_unserved("kv/range", asked)
            self.assert_unserved("kv/deleterange", asked)
            self.assert_unserved("kv/txn", {"compare": [asked]})
            self.assert_unserved("watch", {"create_request": asked})
        self.assert_unserved("kv/put", put("config/"), "no key")
        self.assertTrue(keys(self.both.call("kv/range", key=b64(f"config/{self.own}"))))
        wishes = [{"create_request": ALL}, {"create_request": prefix("config/")}]
        stream = self.both.begin("watch", wishes)
        self.addCleanup(stream.close)
        self.assertIn("within one", stream.next()["cancel_reason"])
        self.assertNotIn("canceled", stream.next())

    def test_write_under_a_lock(self):
        lease = self.both.call("lease/grant", TTL=600)["ID"]
        key = self.both.call("lock/lock", name=b64(f"locks/{self.own}"), lease=lease)["key"]
        (seen,) = keys(self.locks.call("kv/range", **prefix(f"{self.own}/")))
        self.assertEqual(unb64(key).decode(), f"locks/{seen}")
        setting = f"config/{self.own}"
        watch = self.watch(key=b64(setting))
        guarded = {
            "compare": [{"key": key, "target": "LEASE", "lease": lease}],
            "success": [{"request_put": put(setting)}, {"request_range": {"key": b64(seen)}}],
        }
        done = self.both.call("kv/txn", **guarded)
        self.assertEqual(keys(done["responses"][1]["response_range"]), [seen])
        self.assertEqual(events(watch, 1), [("PUT", setting)])
        self.both.call("lock/unlock", key=key)
        self.assertNotIn("succeeded", self.both.call("kv/txn", **guarded))
        twice = [{"request_put": put(self.own)}, {"request_put": put(f"locks/{self.own}")}]
        self.assertIn("duplicate key", self.both.send("kv/txn", {"success": twice})[1]["error"])

    def test_lock_below_the_second_prefix(self):
        lease, rival = (
            each.call("lease/grant", TTL=600)["ID"] for each in (self.config, self.both)
        )
        name = f"config/{self.own}"
        first = self.config.call("election/campaign", name=b64(self.own), lease=lease)["leader"]
        leaders = self.both.begin("election/observe", {"name": b64(name)})
        self.addCleanup(leaders.close)
        self.assertEqual(unb64(leaders.next()["kv"]["key"]), b"config/" + unb64(first["key"]))
        watch = self.watch(**prefix(f"{name}/"))
        waiter = self.both.begin("election/campaign", {"name": b64(name), "lease": rival})
        self.addCleanup(waiter.close)
        key = f"{name}/{int(rival):x}"
        self.assertEqual(events(watch, 1), [("PUT", key)])
        self.config.call("election/resign", leader=first)
        won = waiter.next()
        self.assertEqual(won["leader"]["key"], b64(key))
        self.assertGreater(revision(won), int(won["leader"]["rev"]) + 1, "it has waited")
        self.assertEqual(leaders.next()["kv"]["key"], b64(key))
        self.both.call("election/proclaim", leader=won["leader"], value=b64("next"))
        self.assertEqual(leaders.next()["kv"], self.both.call("kv/range", key=b64(key))["kvs"][0])

    def test_keys_of_a_lease(self):
        for client in self.both, self.reversed:
            lease = client.call("lease/grant", TTL=600)["ID"]
            names = [f"config/{self.own}", f"locks/{self.own}"]
            client.call("kv/txn", success=[{"request_put": put(n, lease=lease)} for n in names])
            told = client.call("lease/timetolive", ID=lease, keys=True)
            self.assertEqual(told["keys"], list(map(b64, names)))
            self.assertEqual(client.call("kv/range", key=b64(names[0]))["kvs"][0]["lease"], lease)
            self.assertIn({"ID": lease}, client.call("lease/leases")["leases"])
            client.call("lease/revoke", ID=lease)
            for name in names:
                self.assertEqual(keys(client.call("kv/range", key=b64(name))), [])

    def test_size(self):
        self.both.call("kv/put", **put(f"config/{self.own}", "x" * 50_000))
        self.both.call("kv/put", **put(f"locks/{self.own}", "x" * 50_000))
        self.assertGreater(int(self.both.call("maintenance/status")["dbSize"]), 100_000)

    def test_watch_from_the_past(self):
        names = [f"config/{self.own}", f"locks/{self.own}"]
        began = revision(self.both.call("kv/txn", success=[{"request_put": put(n)} for n in names]))
        self.both.call("kv/txn", success=[{"request_delete_range": prefix(n)} for n in names])
        for name in *names, self.own:
            watch = self.watch(**prefix(name), start_revision=began, prev_kv=True)
            self.assertEqual(events(watch, 2), [("PUT", name), ("DELETE", name)])


class WithMirror(Common, Case):
    def test_compaction(self):
        key = b64(f"config/{self.own}")
        old, new = (revision(self.both.call("kv/put", key=key, value=b64(v))) for v in "12")
        self.assertEqual(
            self.both.call("kv/range", key=key, revision=old)["kvs"][0]["value"], "MQ=="
        )
        self.both.call("kv/compaction", revision=new)
        self.config.call("kv/compaction", revision=old)
        refused = self.both.send("kv/range", {"key": key, "revision": old})[1]
        self.assertIn("compacted", refused["error"])
        for whole in "locks/", "config/":
            self.assertNotIn("!!", "".join(keys(self.both.call("kv/range", **prefix(whole)))))


class WithoutMirror(Common, Case):
    place = "BARE"


# More keys than a gateway searches for by their names.
MANY = [f"{folder}/many/{i:03}" for folder in ("config", "locks") for i in range(200)]


class BeforeLoad(Case):
    def write(self, value):
        for part in itertools.batched(MANY, 100, strict=True):
            done = self.both.call("kv/txn", success=[{"request_put": put(n, value)} for n in part])
        return revision(done)

    def test_write(self):
        self.write("old")
        between = revision(self.both.call("kv/put", **put(self.own)))
        self.write("new")
        # The load of the history begins here, so it has to search for the earlier values.
        self.both.call("kv/compaction", revision=between)
        NOTE.write_text(str(between))


class AfterLoad(Case):
    def test_read(self):
        for value, at in ("old", NOTE.read_text()), ("new", 0):
            found = []
            for folder in "config/many/", "locks/many/":
                found += self.both.call("kv/range", **prefix(folder), revision=at)["kvs"]
            wanted = [(b64(name), b64(value)) for name in MANY]
            self.assertEqual([(kv["key"], kv["value"]) for kv in found], wanted)
