"""After a short raise, the library refuses a number that is also another record's token."""

import itertools
import sys
import unittest

import apm2

cluster, both = sys.argv[1], int(sys.argv[2])
check = unittest.TestCase()


def follow(session, n, *arguments, **options):
    return [record["seq"] for record in itertools.islice(session.follow(*arguments, **options), n)]


for trust_node in (False, True):
    with apm2.connect(
        f"{cluster}/genesis.json", f"{cluster}/operator.pem", trust_node=trust_node
    ) as session:
        for call in (
            lambda: session.ask("event_get", seq=both),
            lambda: session.prove_record(both, timeout=600),
            lambda: follow(session, 1, both),
        ):
            check.assertRaisesRegex(apm2.Error, "also the token", call)
        check.assertEqual(session.ask("event_get", seq=both, by_number=True)["seq"], both)
        session.prove_record(both, by_number=True, timeout=600)
        check.assertEqual(follow(session, 2, both, by_number=True), [both, both + 1])
        check.assertEqual(follow(session, both + 3, 0), list(range(both + 3)))
