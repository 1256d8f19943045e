"""A user's program that calls what release 0.2.0 has added to the Python packages.

    calls.py RESOURCE

It is started as client.py is. The type shop.order is registered for orders/. Each fixture has its
own copy of this file: an edit here reaches only the next release.
"""

import asyncio
import datetime
import os
import sys

import apm2
import apm2.aio
import apm2_proof

resource = sys.argv[1]
genesis = apm2_proof.Genesis.read(os.environ["APM2_CLUSTER"])


def use_objects(objects, lease):
    first = objects.put(resource, "one", if_revision=0)
    with objects.watch(resource) as watch:
        assert watch.next(timeout=60)["object"].revision == first
        second = objects.change(expect={resource: first}, put={resource: b"\0"}, lease=lease)
        assert watch.next(timeout=60)["change"] == "put"
    found = objects.get(resource)
    assert isinstance(found, apm2.Object)
    assert (found.value, found.revision, found.lease) == (b"\0", second, resource)
    listed = objects.list(resource)
    assert isinstance(listed, apm2.ObjectList) and listed.revision >= second and found in listed
    assert apm2_proof.verify(objects.prove(resource, "n"), genesis, nonce="n")["sentence"]
    objects.delete(resource, if_revision=second)
    assert [item["change"] for item in objects.history(resource)] == ["put", "put", "deleted"]
    objects.step(f"orders/{resource}", "shop.Placed", {"cents": 1})
    order = objects.get(f"orders/{resource}")
    assert (order.type, order.state, order.data) == ("shop.order", "open", {"cents": 1})
    named = objects.prove(f"orders/{resource}", "n", party=True)
    assert apm2_proof.verify(named, genesis, nonce="n")["object"]["party"]["key"]


def use_proofs(session, lease):
    record = session.ask("event_get", namespace="kernel", seq=lease.token)
    for proof in (session.prove_record(record["seq"]), session.prove_bundle(record["bundle"])):
        assert apm2_proof.verify(proof, genesis, min_epoch=1)["sentence"]
    named = apm2_proof.verify(session.prove_record(record["seq"], party=True), genesis)
    assert named["record"]["party"]["key"] == record["actor"]
    assert apm2_proof.verify(session.prove_bundle(record["bundle"], party=True), genesis)
    try:
        apm2_proof.verify(session.prove_lease(resource, "n"), genesis, nonce="other")
    except apm2_proof.NotValid as error:
        assert error.cause == "WRONG_NONCE"
    else:
        raise AssertionError("a proof for another nonce is valid")


with apm2.connect(ttl="10m", namespace="kernel", confirmed=True) as session:
    with session.watch(resource) as watch:
        assert isinstance(watch, apm2.Watch) and watch.next(timeout=60)["change"] == "free"
        cursor = watch.cursor
    options = {"timeout": datetime.timedelta(minutes=1), "on_lost": lambda _: os._exit(1)}
    with session.lease(resource, "first", wait=0, **options) as lease:
        assert (lease.resource, lease.namespace) == (resource, "kernel")
        assert not lease.wait_lost(timeout=0) and session.outage is None
        use_objects(session.objects, lease)
        use_proofs(session, lease)
    with session.watch(resource, start=cursor) as watch:
        assert [watch.next(timeout=60)["holder"] for _ in range(2)] == ["first", None]
    assert "LeaseReleased" in [record["type"] for record in session.history(resource)]
    with session.records(lease.token, follow=False) as records:
        granted = session.ask("event_get", namespace="kernel", token=lease.token)
        assert next(iter(records))["seq"] == granted["seq"]

    election = session.election(resource, holder="candidate")
    assert isinstance(election, apm2.Election) and election.leader() is None
    assert election.run(lambda _: (election.is_leader, election.leader())) == (True, "candidate")


async def use_asyncio():
    async with apm2.aio.connect(ttl=600) as session:
        election = session.election(resource, holder="async")
        lease = await election.campaign()
        await lease.check()
        waiter = asyncio.ensure_future(session.lease(resource, "waiter", wait=None))
        revision = await session.objects.put(resource, "async")
        assert (await session.objects.get(resource)).revision == revision
        await election.resign()
        async with await waiter as second:
            assert second.token > lease.token and await session.holder(resource) == "waiter"


asyncio.run(use_asyncio())
