"""A user's program that calls everything in the package apm2 and checks the results.

    client.py RESOURCE

APM2_CLUSTER and APM2_KEY name the cluster and a key that may do everything. RESOURCE has never been
leased. Each fixture has its own copy of this file: an edit here reaches only the next release.
"""

import os
import sys

import apm2


def error_of(call, *args, **keywords):
    try:
        call(*args, **keywords)
    except apm2.Error as error:
        return error.name
    return None


resource = sys.argv[1]

with apm2.connect(genesis=os.environ["APM2_CLUSTER"], key=os.environ["APM2_KEY"], ttl=60) as rival:
    assert isinstance(rival, apm2.Session)
    with apm2.lease(resource, holder="first", wait=5, ttl=60) as first:
        assert isinstance(first, apm2.Lease)
        first.check()
        assert 10 < first.seconds_left <= 60
        assert rival.holder(resource) == "first"
        assert error_of(rival.lease, resource, "second", 0) == "LEASE_CONFLICT"
    assert error_of(first.check) == "LEASE_LOST"
    assert first.seconds_left == 0

    second = rival.lease(resource=resource, holder="second", wait=30)
    assert second.token > first.token
    (lease,) = rival.ask("leases", timeout=30, resource=resource)["leases"]
    assert (lease["holder"], lease["token"], lease["state"]) == ("second", second.token, "held")
    record = next(rival.follow(seq=second.token, namespace="kernel"))
    assert (record["type"], record["outcome"]) == ("LeaseIssued", "APPLIED")
    assert record["event"]["payload"]["resource"] == resource
    assert rival.ask("event_get", namespace="kernel", seq=second.token)["block"] == record["block"]
    second.release()
    assert rival.holder(resource) is None

    rival.apply("LeaseIssued", timeout=30, resource=resource, holder="third", ttl_ms=600_000)
    assert rival.holder(resource) == "third"
    assert "root/kernel" in [row["id"] for row in rival.ask("capabilities")["capabilities"]]
    assert "T2" in [row["tier"] for row in rival.ask("actors")["actors"]]

session = apm2.Session()
session.close()
assert error_of(session.holder, resource) == "CLOSED"
