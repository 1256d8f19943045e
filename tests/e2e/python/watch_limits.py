"""Readers that fall behind, and too many watches."""

import ctypes
import json
import os
import tempfile
import time

import apm2
from apm2._library import library
from support import Case, command

N_RECORDS = 12_000  # about 3 MiB of items
QUESTIONS_OF_ACTOR = 1366


class Reply(ctypes.Structure):
    _fields_ = [
        ("kind", ctypes.c_int),
        ("request", ctypes.c_uint64),
        ("bundle", ctypes.c_uint8 * 32),
        ("error", ctypes.c_char_p),
        ("rest", ctypes.c_uint8 * 256),
    ]


class Limits(Case):
    def flood(self):
        with tempfile.NamedTemporaryFile("w") as file:
            for i in range(N_RECORDS):
                payload = {"resource": f"{self.name}/{i}", "holder": "h", "ttl_ms": 600_000}
                print(json.dumps({"type": "LeaseIssued", "payload": payload}), file=file)
            file.flush()
            command("event", "submit", file.name, "--bundle", "500")

    def test_a_reader_that_stays_behind_is_cut_off_and_delays_no_other(self):
        slow, patient = self.other.records(max_lag=1), self.other.records(max_lag=None)
        last = self.other.watch(f"{self.name}/{N_RECORDS - 1}")
        next(last)
        self.until(lambda: "now" not in (slow.cursor, patient.cursor), "the watches to begin")
        self.other.apply("LeaseIssued", resource=self.name, holder="h", ttl_ms=600_000)
        first = next(slow)
        self.assertEqual(next(patient), first)
        self.flood()
        self.assertEqual(next(last)["change"], "granted")

        seen = [first]
        with self.assertRaises(apm2.Error) as caught:
            for record in slow:
                seen.append(record)
                time.sleep(0.1)
        self.assertEqual(caught.exception.name, "FELL_BEHIND")
        self.assertIn(seen[-1]["cursor"], caught.exception.text)
        seen += self.other.records(slow.cursor, follow=False)
        numbers = list(range(first["seq"], first["seq"] + N_RECORDS + 1))
        self.assertEqual([record["seq"] for record in seen], numbers)
        self.assertEqual([next(patient)["seq"] for _ in numbers[1:]], numbers[1:])

    def test_too_many_watches_are_refused_at_once(self):
        watches = [self.other.watch(self.name, start=0) for _ in range(16384)]
        self.assert_fails("BUSY", self.other.watch, self.name)
        watches.pop().close()
        self.assertEqual(next(self.other.watch(self.name))["change"], "free")

    def test_a_node_refuses_the_questions_beyond_an_actors_share(self):
        """The library would share one question, so this talks to the node by itself."""
        cluster, key, client = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p()
        genesis = os.environ["APM2_CLUSTER"].encode() + b"/genesis.json"
        library.apm2_cluster_open(genesis, ctypes.byref(cluster), None)
        library.apm2_key_read(os.environ["APM2_KEY"].encode(), ctypes.byref(key), None)
        library.apm2_client_new(cluster, 3, ctypes.byref(client), None)
        self.addCleanup(library.apm2_client_close, ctypes.byref(client))
        library.apm2_client_sign_in(client, key)
        library.apm2_client_query.restype = library.apm2_client_next.restype = ctypes.c_bool
        args = json.dumps({"kind": "records", "from": 10**9, "wait_ms": 10_000}).encode()
        for number in map(ctypes.c_uint64, range(QUESTIONS_OF_ACTOR + 1)):
            while not library.apm2_client_query(client, number, b"stream", args, None):
                time.sleep(0.01)
        reply = Reply()
        self.until(lambda: library.apm2_client_next(client, ctypes.byref(reply)), "a refusal")
        self.assertEqual(reply.error, b"BUSY")
        self.assertGreater(reply.request, QUESTIONS_OF_ACTOR - 50)  # earlier tests' may remain
        with self.other.watch(self.name) as watch:  # the other validators suffice
            self.assertEqual(next(watch)["change"], "free")
