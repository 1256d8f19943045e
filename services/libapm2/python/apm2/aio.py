"""The calls of `apm2` for asyncio.

    async with apm2.aio.lease("db/primary") as lease:
        await work(lease.token)

Cancelling a call takes its request back. A release or a close goes on in the background.
"""

import asyncio
import contextlib
import inspect
import math
import os
import time
import weakref
from collections.abc import AsyncIterator, Awaitable, Callable, Coroutine, Generator, Iterable
from types import TracebackType
from typing import TYPE_CHECKING, Any

from . import _base, _values, _waiting, _watch
from ._approvals import AsyncApprovals
from ._base import BaseLease, BaseSession
from ._errors import Closed, Error
from ._handles import Call, Closing, Held
from ._library import LeaseOptions, ProofOptions
from ._objects import AsyncObjects
from ._observations import AsyncObservations
from ._values import Duration, Path

__all__ = ["Election", "Error", "Lease", "LeaseRequest", "Session", "Watch", "connect", "lease"]


# A watch with a backlog lets other tasks run this often.
_BACKLOG_SLICE_S = 0.005

# An event loop refers to its tasks only weakly.
_loss_watches: set[asyncio.Task[None]] = set()


async def _wait_for(pending: Call | Closing | None, limit_s: float = math.inf) -> None:
    if pending is None:
        return
    loop, event, pid = asyncio.get_running_loop(), asyncio.Event(), os.getpid()

    def watch(descriptor: int, on_readable: Callable[[], None]) -> Callable[[], object]:
        loop.add_reader(descriptor, on_readable)
        # A forked child would remove the descriptor from its parent's epoll set.
        return lambda: os.getpid() == pid and loop.remove_reader(descriptor)

    def wake() -> None:
        with contextlib.suppress(RuntimeError):  # the loop is closed
            loop.call_soon_threadsafe(event.set)

    with _waiting.woken(pending, loop, watch, wake) as longest_s:
        for pause_s in _waiting.pauses(pending, limit_s, longest_s):
            timer = loop.call_later(pause_s, event.set)
            try:
                await event.wait()
            finally:
                timer.cancel()
            event.clear()


def _check_on_lost(on_lost: object) -> None:
    if on_lost is not None and not callable(on_lost):
        raise TypeError("on_lost has to be a function that takes the lease")


class _AsyncOnly:
    """Answers a plain `with`. Type checkers do not see the methods, and so still refuse it."""

    def _abandon(self) -> None:
        """Gives back what the refused block would have given back at its end."""

    if not TYPE_CHECKING:

        def __enter__(self, *_):
            self._abandon()
            raise TypeError("the objects of apm2.aio need `async with`, not `with`")

        __exit__ = __enter__


class Lease(BaseLease, _AsyncOnly):
    """A lease that is renewed until it is released or its session closes, even if the program
    keeps no reference to it or the event loop is blocked."""

    _on_lost: Callable[[Lease], object]
    _loss_watch: asyncio.Task[None] | None = None

    @classmethod
    async def _take(
        cls,
        new_held: Callable[[], Held],
        options: LeaseOptions,
        on_lost: Callable[[Lease], object] | None,
    ) -> Lease:
        held = new_held()
        try:
            self = cls(held, options)
            _check_on_lost(on_lost)
            with Call(held.link) as call:
                self._start_take(call, options)
                await _wait_for(call)
                self._accept(call)
            if on_lost is not None:
                self._watch(on_lost)
            # Nothing is awaited between here and the caller, so no cancellation loses the lease.
            held.keep(self)
            return self
        except BaseException as error:
            closing = held.give_up()
            if isinstance(error, Error):
                await _wait_for(closing, _base.CLOSE_AFTER_FAILURE_S)
            raise

    def _watch(self, on_lost: Callable[[Lease], object]) -> None:
        self._on_lost = on_lost
        if self._loss_watch is not None and not self._loss_watch.done():
            return
        # The task must not keep the lease alive when the interpreter exits.
        call = Call(self._held.link)
        self._start_loss(call)
        task = self._loss_watch = asyncio.create_task(_tell_of_loss(call, weakref.ref(self)))
        _loss_watches.add(task)
        task.add_done_callback(_loss_watches.discard)

    async def check(self, timeout: Duration | None = None) -> None:
        """See apm2.Lease.check."""
        with self._lost_if_closed(), Call(self._held.link) as call:
            self._start_check(call, timeout)
            await _wait_for(call)
            call.check()

    async def wait_lost(self, timeout: Duration | None = None) -> bool:
        """See apm2.Lease.wait_lost."""
        limit_s = _values.seconds(timeout, "timeout")
        with contextlib.suppress(Closed), Call(self._held.link) as call:
            self._start_loss(call)
            await _wait_for(call, limit_s)
            return call.is_done() or self.seconds_left == 0
        return True

    async def release(self, timeout: Duration | None = 30) -> None:
        """See apm2.Lease.release."""
        try:
            with contextlib.suppress(Closed), Call(self._held.link) as call:
                self._start_release(call, _values.timeout_ms(timeout))
                await _wait_for(call)
                call.check()
        except Error:
            await _wait_for(self._held.give_up(), _base.CLOSE_AFTER_FAILURE_S)
            raise
        except BaseException:
            self._held.give_up()
            raise
        await _wait_for(self._held.give_up())

    def _abandon(self) -> None:
        self._held.give_up()

    async def __aenter__(self) -> Lease:
        return self

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        if kind is GeneratorExit:  # the coroutine is being destroyed, and may not wait
            self._held.give_up()
            return
        try:
            await self.release()
        except Error:
            if kind is None:  # else the block's own exception says more
                raise


async def _tell_of_loss(call: Call, reference: weakref.ref[Lease]) -> None:
    with call:
        await _wait_for(call)
        lost = reference() if _base.is_loss(call) else None
    if lost is not None and inspect.isawaitable(result := lost._on_lost(lost)):
        await result


class LeaseRequest(Coroutine[Any, Any, Lease], _AsyncOnly):
    """A coroutine that takes a lease. With `async with`, the end of the block releases it."""

    _lease: Lease

    def __init__(self, taking: Coroutine[Any, Any, Lease]) -> None:
        self._taking = taking

    def __await__(self) -> Generator[Any, None, Lease]:
        return self._taking.__await__()

    def send(self, value: Any) -> Any:
        return self._taking.send(value)

    def throw(self, *args: Any) -> Any:
        return self._taking.throw(*args)

    def close(self) -> None:
        self._taking.close()

    def _abandon(self) -> None:
        self.close()

    async def __aenter__(self) -> Lease:
        self._lease = await self._taking
        return self._lease

    async def __aexit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        await self._lease.__aexit__(kind, error, trace)


class Watch(_watch.BaseWatch, _AsyncOnly):
    """See apm2.Watch. Cancelling a read loses no item."""

    _yielded_at = 0.0

    async def next(self, timeout: Duration | None = None) -> dict[str, Any] | None:
        """See apm2.Watch.next."""
        end = time.monotonic() + _values.seconds(timeout, "timeout")
        if time.monotonic() > self._yielded_at + _BACKLOG_SLICE_S:
            await asyncio.sleep(0)
            self._yielded_at = time.monotonic()
        while (item := self._take()) is None and self._may_wait(end):
            with contextlib.suppress(Closed), Call(self._link) as call:
                self._start_wait(call)
                await _wait_for(call, end - time.monotonic())
        return item

    async def reach(self, revision: int, timeout: Duration | None = 30) -> None:
        """See apm2.Watch.reach."""
        with Call(self._link) as call:
            self._start_reach(call, revision, timeout)
            await _wait_for(call)
            call.check()

    def __aiter__(self) -> Watch:
        return self

    async def __anext__(self) -> dict[str, Any]:
        if (item := await self.next()) is None:
            raise StopAsyncIteration
        return item

    def _abandon(self) -> None:
        self.close()

    async def __aenter__(self) -> Watch:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()


class Session(BaseSession, _AsyncOnly):
    """A connection to the cluster as one actor. It is not tied to one event loop."""

    @property
    def approvals(self) -> AsyncApprovals:
        """Requests that k of n keys approve."""
        return AsyncApprovals(self, _wait_for)

    @property
    def objects(self) -> AsyncObjects[Watch]:
        """See apm2.Session.objects."""
        return AsyncObjects(self, _wait_for, Watch)

    @property
    def observations(self) -> AsyncObservations:
        """See apm2.Session.observations."""
        return AsyncObservations(self, _wait_for)

    def lease(
        self,
        resource: str,
        holder: str | None = None,
        wait: Duration | None = 60,
        *,
        namespace: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
        timeout: Duration | None = None,
    ) -> LeaseRequest:
        """See apm2.Session.lease. `on_lost` runs in the event loop, and may be `async`."""
        options = _base.lease_options(resource, holder, self._namespace(namespace), wait, timeout)
        return LeaseRequest(Lease._take(lambda: Held(self._link), options, on_lost))

    def election(
        self, resource: str, holder: str | None = None, *, namespace: str | None = None
    ) -> Election:
        """See apm2.Session.election."""
        return Election(self, resource, holder, namespace=namespace)

    async def ask(self, verb: str, timeout: Duration | None = 30, **args: object) -> dict[str, Any]:
        """See apm2.Session.ask."""
        with Call(self._link) as call:
            self._start_ask(call, verb, timeout, args)
            await _wait_for(call)
            return self._answer(call, verb)

    async def follow(
        self, seq: int = 0, namespace: str | None = None, *, by_number: bool = False
    ) -> AsyncIterator[dict[str, Any]]:
        """See apm2.Session.follow."""
        while self._trust.asks_one:
            with Call(self._link) as call:
                self._start_record(call, seq, by_number, namespace)
                await _wait_for(call)
                record = self._record(call)
            if record is not None:
                seq, by_number = record["seq"] + 1, True
                yield record
        start = f"record:{seq}" if by_number else seq
        plan = _watch.of_records(self._namespace(namespace), None, None, start, True)
        async with Watch(self._link, plan) as watch:
            async for confirmed in watch:
                yield confirmed

    def watch(
        self,
        resource: str | None = None,
        *,
        prefix: str | None = None,
        start: int | str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = None,
        max_lag: Duration | None = 30,
    ) -> Watch:
        """See apm2.Session.watch. Read it with `async for`."""
        plan = _watch.of_leases(self._namespace(namespace), resource, prefix, start)
        return Watch(self._link, _watch.limited(plan, timeout, max_lag))

    def records(
        self,
        start: int | str | None = None,
        *,
        resource: str | None = None,
        types: str | Iterable[str] | None = None,
        follow: bool = True,
        namespace: str | None = None,
        timeout: Duration | None = None,
        max_lag: Duration | None = 30,
    ) -> Watch:
        """See apm2.Session.records."""
        plan = _watch.of_records(self._namespace(namespace), resource, types, start, follow)
        return Watch(self._link, _watch.limited(plan, timeout, max_lag))

    def history(
        self, resource: str, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Watch:
        """See apm2.Session.history."""
        return self.records(
            "oldest", resource=resource, follow=False, namespace=namespace, timeout=timeout
        )

    async def holder(self, resource: str, *, namespace: str | None = None) -> str | None:
        """See apm2.Session.holder."""
        answer = await self.ask("leases", resource=resource, namespace=self._namespace(namespace))
        return _base.holder_in(answer)

    async def apply(self, kind: str, timeout: Duration | None = 30, **payload: object) -> None:
        """See apm2.Session.apply. An event that was sent may take effect although the call is
        cancelled."""
        with Call(self._link) as call:
            self._start_apply(call, kind, timeout, payload)
            await _wait_for(call)
            call.check()

    async def prove_lease(
        self,
        resource: str,
        nonce: str | int | None = None,
        *,
        party: bool = False,
        namespace: str | None = None,
        timeout: Duration | None = 10,
    ) -> str:
        """See apm2.Session.prove_lease."""
        return await self._prove(_base.lease_proof(resource, nonce, party), namespace, timeout)

    async def prove_record(
        self,
        seq: int,
        *,
        content: bool = False,
        whole_bundle: bool = False,
        by_number: bool = False,
        party: bool = False,
        namespace: str | None = None,
        timeout: Duration | None = 10,
    ) -> str:
        """See apm2.Session.prove_record."""
        options = _base.record_proof(seq, by_number, content, party, whole_bundle)
        return await self._prove(options, namespace, timeout)

    async def prove_bundle(
        self,
        bundle: str,
        *,
        content: bool = False,
        party: bool = False,
        timeout: Duration | None = 10,
    ) -> str:
        """See apm2.Session.prove_bundle."""
        return await self._prove(_base.bundle_proof(bundle, content, party), None, timeout)

    async def _prove(
        self, options: ProofOptions, namespace: str | None, timeout: Duration | None
    ) -> str:
        with Call(self._link) as call:
            self._start_proof(call, options, namespace, timeout)
            await _wait_for(call)
            return call.text()

    async def close(self) -> None:
        """Releases all leases of the session. Tasks that wait in it get an Error."""
        await _wait_for(self._link.close())

    async def __aenter__(self) -> Session:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is GeneratorExit:  # the coroutine is being destroyed, and may not wait
            self._link.close()
        else:
            await self.close()


class Election(_base.BaseElection[Session, Lease]):
    """See apm2.Election."""

    async def leader(self) -> str | None:
        """The leader's name, as the cluster tells it; None: nobody leads."""
        return await self._session.holder(self._resource, namespace=self._namespace)

    def campaign(
        self, wait: Duration | None = None, *, on_lost: Callable[[Lease], object] | None = None
    ) -> LeaseRequest:
        """See apm2.Election.campaign."""

        async def take() -> Lease:
            _check_on_lost(on_lost)
            lease = self._lease
            if lease is not None and lease.seconds_left > 0:
                if on_lost is not None:
                    lease._watch(on_lost)
                return lease
            await self.resign()
            self._lease = await self._session.lease(
                self._resource, self._holder, wait, namespace=self._namespace, on_lost=on_lost
            )
            return self._lease

        return LeaseRequest(take())

    async def resign(self) -> None:
        """See apm2.Election.resign."""
        lease, self._lease = self._lease, None
        if lease is not None:
            with contextlib.suppress(Error):
                await lease.release(timeout=lease.seconds_left)

    async def run[T](self, work: Callable[[Lease], Awaitable[T]]) -> T:
        """Awaits `work(lease)` as the leader, resigns, and returns the result. If the lease is
        lost, `work` is cancelled, and the candidate campaigns and calls it again."""
        try:
            while True:
                lease = await self.campaign()
                working = asyncio.ensure_future(work(lease))
                await _until_done_or_lost(working, lease)
                if working.cancelled() and lease._held.link.is_closed:
                    raise Closed()
                if not lease._is_lost():
                    return working.result()
                if not working.cancelled() and not isinstance(working.exception(), Error):
                    working.result()  # raises what the loss does not explain
        finally:
            await self.resign()


async def _until_done_or_lost[T](working: asyncio.Future[T], lease: Lease) -> None:
    """The work has ended when this returns, so that it never runs beside the next leader's."""
    losing = asyncio.create_task(lease.wait_lost())
    both: list[asyncio.Future[Any]] = [working, losing]
    try:
        await asyncio.wait(both, return_when=asyncio.FIRST_COMPLETED)
        if not working.done() and not lease._is_lost() and not lease._held.link.is_closed:
            await asyncio.wait([working])  # it has resigned itself, and may finish
    finally:
        losing.cancel()
        working.cancel()
        cancellation = None
        while not (working.done() and losing.done()):
            try:
                await asyncio.wait(both)
            except asyncio.CancelledError as again:
                cancellation = again
                working.cancel()
        if cancellation is not None:
            raise cancellation


def connect(
    genesis: Path | None = None,
    key: Path | None = None,
    ttl: Duration | None = None,
    *,
    namespace: str | None = None,
    confirmed: bool = False,
    trust_node: bool = False,
) -> Session:
    """See apm2.connect. It only reads the two files, so it is not awaited."""
    return Session(
        genesis, key, ttl, namespace=namespace, confirmed=confirmed, trust_node=trust_node
    )


def lease(
    resource: str,
    holder: str | None = None,
    wait: Duration | None = 60,
    ttl: Duration | None = None,
    *,
    namespace: str | None = None,
    on_lost: Callable[[Lease], object] | None = None,
    timeout: Duration | None = None,
) -> LeaseRequest:
    """See apm2.lease."""
    settings = _values.settings(None, None, ttl)
    space = _values.default_namespace(settings) if namespace is None else namespace
    options = _base.lease_options(resource, holder, space, wait, timeout)
    return LeaseRequest(Lease._take(lambda: Held.in_shared_session(settings), options, on_lost))
