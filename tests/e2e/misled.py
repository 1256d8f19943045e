#!/usr/bin/env python3
"""A session that begins at a lying node (`babble ... eager`). Exit 0: it was not fooled for long.

    misled.py GENESIS KEY.pem NODE      NODE is the liar's index
"""
import sys

import apm2
from apm2._library import library

TRIES = 40
ATTEMPTS = 3


def error_of(session, kind, timeout, **payload):
    try:
        session.apply(kind, timeout=timeout, **payload)
    except apm2.Error as error:
        return error.name
    return None


def issue(session, resource):
    return error_of(session, "LeaseIssued", 10, resource=resource, holder="h" * 60, ttl_ms=1000)


with apm2.connect(sys.argv[1], sys.argv[2]) as session:
    library.apm2_session_prefer(session._handle, int(sys.argv[3]))
    for _ in range(TRIES):
        if not error_of(session, "LeaseReleased", 0.03, resource="never", lease_id="11" * 32):
            sys.exit("one node made the session believe that an event was applied")
    if (error := issue(session, "x" * 250)) is not None:
        sys.exit(f"one node's refusal is believed, as {error}")
    if all(issue(session, "misled") for _ in range(ATTEMPTS)):
        sys.exit("the session does not get over the height that one node told")
