"""A user's program. `mypy --strict` has to accept it, and to find each mistake that it marks."""

import datetime
from typing import Any, assert_type

import apm2


def blocking() -> None:
    with apm2.lease("a", wait=None, ttl=datetime.timedelta(seconds=5), namespace="n") as lease:
        assert_type(lease.token, int)
        assert_type(lease.seconds_left, float)
        assert_type(lease.wait_lost("1s"), bool)
    with apm2.connect() as session:
        assert_type(session.lease("a", on_lost=lambda lost: lost.token), apm2.Lease)
        assert_type(session.holder("a"), str | None)
        assert_type(next(session.follow()), dict[str, Any])
        assert_type(session.election("a").run(lambda held: held.token), int)
        assert_type(session.objects.put("a", b"1", if_revision=0, lease=lease), int)
        assert_type(session.objects.get("a"), apm2.Object | None)
        assert_type(session.objects.list("a/")[0].value, bytes)
        assert_type(session.objects.watch(prefix="a/"), apm2.Watch)
        session.objects.put("a", 1)  # type: ignore[arg-type]
    assert_type(apm2.Error("NAME", "text").name, str)
    apm2.lease(7)  # type: ignore[arg-type]
    apm2.leese("a")  # type: ignore[attr-defined]


async def token_of(lease: apm2.aio.Lease) -> int:
    return lease.token


async def asynchronous() -> None:
    async with apm2.aio.connect() as session, session.lease("a") as lease:
        assert_type(lease, apm2.aio.Lease)
        assert_type(await apm2.aio.lease("b"), apm2.aio.Lease)
        assert_type(await session.election("a").run(token_of), int)
        assert_type(await session.objects.step("a", "order.Placed", {"n": 1}), int)
        lease.check()  # type: ignore[unused-coroutine]
