"""Gets, lists and watches of large values while one validator lies about bodies or digests."""

import os
import unittest
from pathlib import Path

import apm2
from support import PATIENCE_S

ROUNDS = 30
VALUE_MAX = 1536 * 1024
# A new session has its bodies sent by n1, and their digests by n2.
LIARS = {"body": "n1", "withhold": "n1", "abridge": "n1", "digest": "n2"}


def count_lies(node):
    log = Path(os.environ["APM2_CLUSTER"], node, "log/consensus.log")
    return log.read_text().count("false_body")


def draw_value(number):
    return os.urandom(VALUE_MAX if number == 1 else 20_000)


class FalseBodies(unittest.TestCase):
    def lies_during(self, how, read):
        """A slow liar may be passed over before its first lie. Then a new session tries again."""
        node = LIARS[how]
        order = Path(os.environ["FALSE_READS"], node)
        order.write_text(how)
        try:
            before = count_lies(node)
            for _ in range(5):
                with apm2.connect(confirmed=True) as session:
                    read(session.objects, f"{read.__name__}/{how}")
                if count_lies(node) > before:
                    return count_lies(node) - before
            raise AssertionError(f"{node} has never told the lie {how}")
        finally:
            order.unlink()

    def check(self, read, lies):
        """Usually there is one lie. A liar is tried again after honest validators were late."""
        for how in lies:
            with self.subTest(how):
                n_lies = self.lies_during(how, read)
                print(f"{read.__name__}, {how}: {n_lies} lies in {ROUNDS} rounds")
                self.assertLess(n_lies, ROUNDS // 3)

    def gets(self, objects, name):
        for value in map(draw_value, range(ROUNDS)):
            objects.put(name, value)
            self.assertTrue(objects.get(name).value == value)

    def lists(self, objects, name):
        for value in map(draw_value, range(ROUNDS)):
            objects.put(name, value)
            self.assertTrue([each.value for each in objects.list(name)] == [value])

    def watches(self, objects, name):
        with objects.watch(name, start=objects.put(name, "") + 1) as watch:
            for value in map(draw_value, range(ROUNDS)):
                objects.put(name, value)
                self.assertTrue(watch.next(PATIENCE_S)["object"].value == value)

    def test_gets(self):
        self.check(self.gets, LIARS)

    def test_lists(self):
        self.check(self.lists, LIARS)

    def test_watches(self):
        self.check(self.watches, ["body", "withhold", "abridge"])

    def test_a_watch_has_a_witness_to_spare(self):
        self.lies_during("digest", self.watches)
