"""The approval calls, with the keys of approvals.sh. Prints the id of a request that was used."""

import asyncio
import concurrent.futures
import contextlib
from collections.abc import Callable

import apm2

AMOUNTS = [19.99, 0.1 + 0.2, 1e-7, -(2**53) - 1, None]
REFUND = {"action": {"amounts": AMOUNTS}, "reason": "返金\u202e"}


def error_of(call: Callable[[], object]) -> str:
    try:
        call()
    except apm2.Error as error:
        return error.name
    return "none"


async def give_up(request: str) -> None:
    async with apm2.aio.connect(key="robot.pem") as session:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(session.approvals.wait(request), 0.3)
        assert (await session.approvals.get(request))["stage"] == "pending"


async def cancel(request: str) -> None:
    async with apm2.aio.connect(key="alice.pem") as session:
        assert (await session.approvals.wait(request))["state"] == "approved"
        ended = await session.approvals.cancel(request, reason="paid twice")
    assert (ended["state"], ended["cancelled_by"]["reason"]) == ("denied", "paid twice"), ended


with (
    apm2.connect(key="robot.pem") as robot,
    apm2.connect(key="alice.pem") as alice,
    apm2.connect(key="carol.pem") as carol,
):
    first, second = (robot.approvals.request("deploy", REFUND)["id"] for _ in range(2))
    assert error_of(lambda: robot.approvals.wait(first, timeout=0.2)) == "TIMED_OUT"
    assert error_of(lambda: robot.approvals.wait("deploy/none")) == "NOT_FOUND"
    asyncio.run(give_up(first))
    thread = concurrent.futures.ThreadPoolExecutor()
    decided = thread.submit(robot.approvals.wait, first, timeout=90)
    for waiting in carol.approvals.list("deploy", state="pending"):
        assert waiting["waits_for_me"] and waiting["request"] == REFUND, waiting
        alice.approvals.approve(waiting["id"])
        carol.approvals.approve(waiting["id"])
    assert (decided.result()["stage"], decided.result()["yes"]) == ("approved", 2)
    asyncio.run(cancel(second))
    assert error_of(lambda: robot.approvals.use(second)) == "STEP_WRONG_STATE"
    assert robot.approvals.use(first)["end"] == "used"
    assert '"requester"' in robot.objects.prove(first)
    assert '"requester"' not in robot.objects.prove(first, without_voters=True)
    assert error_of(lambda: alice.approvals.retract(first)) == "VOTE_TOO_LATE"
    assert [policy["policy"] for policy in robot.approvals.policies()] == ["deploy", "other"]
print(first)
