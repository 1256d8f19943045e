#!/usr/bin/env python3
"""Replays the ledger of the history test against a model of the queue: lease_order.py HISTORY...

A grant may pass an earlier waiter only if the ledger shows why that waiter's place could end. A
waiter that was passed never gets the lease, each end stands before the next grant, and each grant
that a client noted is in the ledger. Prints what is wrong, one a line, and then figures.
"""

import collections
import dataclasses
import itertools
import json
import sys

import apm2

PLACE_MS = 600_000
ENDS = ("LeaseReleased", "LeaseExpired")


@dataclasses.dataclass
class Place:
    holder: str
    session: str | None
    heard_ms: int
    is_called: bool = False


def applied_records():
    with apm2.connect() as session:
        apm2._library.library.apm2_session_prefer(session._handle, 0)  # n4 lies
        for seq in itertools.count():
            try:
                record = session.ask("event_get", namespace="kernel", seq=seq, stale=True)
            except apm2.Error as error:
                if error.name != "NOT_FOUND":
                    raise
                return
            if record["outcome"] == "APPLIED" and record["type"].startswith("Lease"):
                yield {**record["event"]["payload"], **record}


def id_made_by(record):
    return f"{record['bundle'][:-4]}{record['position']:04x}"


class Queue:
    """Of one resource. A derived grant does not name its place, so the lease's end tells."""

    def __init__(self, ended_at, counts):
        self.ended_at, self.counts = ended_at, counts
        self.places = {}  # by id, in their order
        self.is_held = self.is_claimed = False

    def may_have_ended(self, place, grant):
        return (
            place.is_called
            or self.ended_at.get(place.session, grant["seq"]) < grant["seq"]
            or grant["time_ms"] >= place.heard_ms + PLACE_MS
        )

    def grant(self, record, lease_id):
        is_waiter = record["kind"] == "derived"
        if self.is_held:
            yield "is a grant before the last lease's end"
        self.is_held, self.is_claimed = True, not is_waiter
        if lease_id is None:  # it is still in force
            return
        if is_waiter and lease_id not in self.places:
            yield f"grants to {record['holder']}, who has no place"
            return
        self.counts["grants_with_others_waiting"] += is_waiter and len(self.places) > 1
        for place_id in list(self.places):
            place = self.places.pop(place_id)
            if place_id == lease_id:
                break
            self.counts["dead_waiters_passed"] += 1
            if not self.may_have_ended(place, record):
                yield f"lets {record['holder']} overtake {place.holder}"

    def follow(self, record):
        kind, lease_id = record["type"], record.get("lease_id")
        if kind == "LeaseAwaited":
            place = Place(record["holder"], record.get("session"), record["time_ms"])
            self.places[id_made_by(record)] = place
        elif kind == "LeaseClaimed" and lease_id in self.places:
            self.places[lease_id].heard_ms = record["time_ms"]
            self.places[lease_id].is_called = False
        elif kind in ("LeaseClaimed", "LeaseRenewed"):
            self.is_claimed = True
        elif kind == "LeaseAbandoned":
            self.places.pop(lease_id, None)
        elif kind in ENDS:
            self.is_held = False
            if kind == "LeaseExpired" and not self.is_claimed:
                for place in self.places.values():
                    place.is_called = True


def check_resource(records, queue):
    for i, record in enumerate(records):
        if record["type"] != "LeaseIssued":
            queue.follow(record)
            continue
        ends = (later["lease_id"] for later in records[i:] if later["type"] in ENDS)
        for fault in queue.grant(record, next(ends, None)):
            yield f"{record['resource']}: record {record['seq']} {fault}"


def believed_grants(paths):
    for path in paths:
        with open(path) as file:
            notes = [json.loads(line) for line in file if line.endswith("\n")]
        yield from (
            (note["resource"], note["token"], note["client"])
            for note in notes
            if note["kind"] == "granted"
        )


def main():
    records = list(applied_records())
    ended_at = {record["lease_id"]: record["seq"] for record in records if record["type"] in ENDS}
    counts = collections.Counter(records=len(records))
    wrong = []
    for resource in ("history/a", "history/b", "history/c"):
        own = [record for record in records if record["resource"] == resource]
        wrong += check_resource(own, Queue(ended_at, counts))
    real = {(r["resource"], r["seq"], r["holder"]) for r in records if r["type"] == "LeaseIssued"}
    wrong += (f"the ledger has no grant {g}" for g in set(believed_grants(sys.argv[1:])) - real)
    if counts["grants_with_others_waiting"] == 0:
        wrong.append("nobody waited behind a waiter: the test tried too little")
    print(*wrong, " ".join(f"{name}={n}" for name, n in counts.items()), sep="\n")
    sys.exit(1 if wrong else 0)


main()
