"""OpenStack's tooz and its client etcd3gw, on the gateway at $GATEWAY_URL."""

import os
import threading
import unittest
import urllib.parse

import etcd3gw
from tooz import coordination

PLACE = urllib.parse.urlsplit(os.environ["GATEWAY_URL"])

# Debian 12's tooz passes api_path, which its etcd3gw takes only in the class. See docs/etcd.md.
etcd3gw.client = etcd3gw.Etcd3Client


class Tooz(unittest.TestCase):
    def member(self, name, options=""):
        coordinator = coordination.get_coordinator(f"etcd3+http://{PLACE.netloc}{options}", name)
        coordinator.start()
        self.addCleanup(coordinator.stop)
        return coordinator

    def test_lock(self):
        a, b = self.member(b"a"), self.member(b"b")
        first, second = a.get_lock(b"volume \xff"), b.get_lock(b"volume \xff")
        self.assertTrue(first.acquire(blocking=False))
        self.assertFalse(second.acquire(blocking=False))
        self.assertFalse(second.release())
        a.heartbeat()
        self.assertTrue(first.release())
        self.assertTrue(second.acquire(blocking=False))
        # tooz itself can break only a lock whose name is UTF-8.
        first, second = a.get_lock(b"disk"), b.get_lock(b"disk")
        self.assertTrue(second.acquire(blocking=False))
        self.assertTrue(first.break_())
        self.assertTrue(first.acquire(blocking=False))

    def test_lock_of_a_silent_member(self):
        self.assertTrue(self.member(b"a", "?lock_timeout=8").get_lock(b"silent").acquire())
        self.assertTrue(self.member(b"b").get_lock(b"silent").acquire(blocking=60))

    def test_group(self):
        a, b = self.member(b"a"), self.member(b"b")
        a.create_group(b"workers").get()
        self.assertRaises(coordination.GroupAlreadyExist, b.create_group(b"workers").get)
        a.join_group(b"workers", {"zone": 1}).get()
        b.join_group(b"workers").get()
        self.assertRaises(coordination.MemberAlreadyExist, b.join_group(b"workers").get)
        self.assertEqual(b.get_members(b"workers").get(), {b"a", b"b"})
        a.update_capabilities(b"workers", {"zone": 2}).get()
        self.assertEqual(b.get_member_capabilities(b"workers", b"a").get(), {"zone": 2})
        self.assertRaises(coordination.GroupNotEmpty, a.delete_group(b"workers").get)
        a.leave_group(b"workers").get()
        b.leave_group(b"workers").get()
        a.delete_group(b"workers").get()
        self.assertRaises(coordination.GroupNotCreated, b.get_members(b"workers").get)

    def test_watch(self):
        """etcd3gw parses each HTTP chunk by itself."""
        client = etcd3gw.client(host=PLACE.hostname, port=PLACE.port)
        events, cancel = client.watch_prefix("tooz/watched/")
        self.addCleanup(cancel)
        deadline = threading.Timer(60, cancel)
        deadline.start()
        self.addCleanup(deadline.cancel)
        values = [b"1", b"2" * 20000, b"3"]
        for value in values:
            client.put("tooz/watched/key", value)
        self.assertEqual([next(events)["kv"]["value"] for _ in values], values)


if __name__ == "__main__":
    unittest.main()
