"""Sessions, leases and elections for threads and greenlets."""

import contextlib
import inspect
import time
import weakref
from collections.abc import Callable, Iterable, Iterator
from types import TracebackType
from typing import TYPE_CHECKING, Any

from . import _base, _values, _watch
from ._approvals import Approvals
from ._base import SESSION_NAMESPACE, BaseLease, BaseSession
from ._errors import Closed, Error
from ._handles import Call, Held
from ._library import LeaseOptions, ProofOptions
from ._loss_watch import LossWatch
from ._objects import Objects
from ._observations import Observations
from ._values import Duration, Path
from ._waiting import wait_for


def _check_function(function: object, name: str) -> None:
    if not callable(function):
        raise TypeError(f"{name} has to be a function that takes the lease")
    if any(map(inspect.iscoroutinefunction, (function, type(function).__call__))):
        raise _not_awaited(name)


def _not_awaited(name: str) -> TypeError:
    return TypeError(f"{name} is async, and nothing would await it; use apm2.aio, or a plain `def`")


class Lease(BaseLease):
    """A lease that is renewed until it is released or its session closes, even if the program
    keeps no reference to it. All threads may use it."""

    _on_lost: Callable[[Lease], object]
    _is_watched = False

    @classmethod
    def _take(
        cls, held: Held, options: LeaseOptions, on_lost: Callable[[Lease], object] | None
    ) -> Lease:
        try:
            self = cls(held, options)
            if on_lost is not None:
                _check_function(on_lost, "on_lost")
            with Call(held.link) as call:
                self._start_take(call, options)
                wait_for(call)
                self._accept(call)
            if on_lost is not None:
                self._watch(on_lost)
            held.keep(self)
            return self
        except BaseException as error:
            closing = held.give_up()
            if isinstance(error, Error):
                wait_for(closing, _base.CLOSE_AFTER_FAILURE_S)
            raise

    def _watch(self, on_lost: Callable[[Lease], object]) -> None:
        self._on_lost = on_lost
        if self._is_watched:
            return
        # The watch's thread must not keep the lease alive when the interpreter exits.
        reference = weakref.ref(self)

        def tell() -> None:
            if (lease := reference()) is not None:
                lease._on_lost(lease)

        call = Call(self._held.link)
        self._start_loss(call)
        LossWatch.current().add(call, tell)
        self._is_watched = True

    def check(self, timeout: Duration | None = None) -> None:
        """Raises an Error unless the lease is in force: for long work, before each step. Asks the
        cluster, by default for as long as the lease is certain to last."""
        with self._lost_if_closed(), Call(self._held.link) as call:
            self._start_check(call, timeout)
            wait_for(call)
            call.check()

    def wait_lost(self, timeout: Duration | None = None) -> bool:
        """Sleeps until the lease is lost or released, and returns True. Returns False if it is
        still held after `timeout`."""
        limit_s = _values.seconds(timeout, "timeout")
        with contextlib.suppress(Closed), Call(self._held.link) as call:
            self._start_loss(call)
            wait_for(call, limit_s)
            return call.is_done() or self.seconds_left == 0
        return True

    def release(self, timeout: Duration | None = 30) -> None:
        """Others can have the resource at once. If this fails or is interrupted, the release goes
        on in the background. A second call does nothing. Raises LEASE_LOST if the lease had ended
        already."""
        try:
            # Closed: an earlier call has released it, or the session's end.
            with contextlib.suppress(Closed), Call(self._held.link) as call:
                self._start_release(call, _values.timeout_ms(timeout))
                wait_for(call)
                call.check()
        except Error:
            wait_for(self._held.give_up(), _base.CLOSE_AFTER_FAILURE_S)
            raise
        except BaseException:
            self._held.give_up()
            raise
        wait_for(self._held.give_up())

    def __enter__(self) -> Lease:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        try:
            self.release()
        except Error:
            if kind is None:  # else the block's own exception says more
                raise
        except BaseException:  # it may have come before the first step of release()
            self._held.give_up()
            raise

    if not TYPE_CHECKING:

        async def __aenter__(self):
            self._held.give_up()
            raise TypeError("this call has blocked the event loop; use apm2.aio with `async with`")

        __aexit__ = __aenter__


class Watch(_watch.BaseWatch):
    """An iterator over confirmed changes or records. One thread at a time may read it, and any
    may close it."""

    def next(self, timeout: Duration | None = None) -> dict[str, Any] | None:
        """The next item. None: none has come within `timeout`, or the watch has ended."""
        end = time.monotonic() + _values.seconds(timeout, "timeout")
        while (item := self._take()) is None and self._may_wait(end):
            with contextlib.suppress(Closed), Call(self._link) as call:
                self._start_wait(call)
                wait_for(call, end - time.monotonic())
        return item

    def reach(self, revision: int, timeout: Duration | None = 30) -> None:
        """Asks the validators at once, and returns when `next(0)` can give all changes up to
        this revision. Another thread has to read meanwhile if those may exceed a MiB."""
        with Call(self._link) as call:
            self._start_reach(call, revision, timeout)
            wait_for(call)
            call.check()

    def __iter__(self) -> Watch:
        return self

    def __next__(self) -> dict[str, Any]:
        if (item := self.next()) is None:
            raise StopIteration
        return item

    def __enter__(self) -> Watch:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Session(BaseSession):
    """A connection to the cluster as one actor. All threads may use it; for a process that was
    forked meanwhile it is closed, and the leases stay the parent's."""

    @property
    def approvals(self) -> Approvals:
        """Requests that k of n keys approve."""
        return Approvals(self, wait_for)

    @property
    def objects(self) -> Objects[Watch]:
        """Named values with revisions, and the steps of registered types."""
        return Objects(self, wait_for, Watch)

    @property
    def observations(self) -> Observations:
        """Progress, counters and evidence, which need no quorum."""
        return Observations(self, wait_for)

    def lease(
        self,
        resource: str,
        holder: str | None = None,
        wait: Duration | None = 60,
        *,
        namespace: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
        timeout: Duration | None = None,
    ) -> Lease:
        """Takes the resource. Waits in its queue for `wait`, or without limit if that is None.

        `timeout` limits the whole call, even if the cluster does not answer. If the lease is lost,
        `on_lost` is called once with it, in a thread of its own.
        """
        options = _base.lease_options(resource, holder, self._namespace(namespace), wait, timeout)
        return Lease._take(Held(self._link), options, on_lost)

    def election(
        self, resource: str, holder: str | None = None, *, namespace: str | None = None
    ) -> Election:
        """An election whose leader holds this resource; `holder` is this candidate's name."""
        return Election(self, resource, holder, namespace=namespace)

    def ask(self, verb: str, timeout: Duration | None = 30, **args: object) -> dict[str, Any]:
        """What is current now: "leases", "capabilities", "actors", "event_get", "namespaces" or
        "parameters". It fails unless f + 1 validators agree on the answer. With
        `trust_node=True` or `stale=True` it asks one node, and "confirmed" is false."""
        with Call(self._link) as call:
            self._start_ask(call, verb, timeout, args)
            wait_for(call)
            return self._answer(call, verb)

    def follow(
        self, seq: int = 0, namespace: str | None = SESSION_NAMESPACE, *, by_number: bool = False
    ) -> Iterator[dict[str, Any]]:
        """The records of the ledger from this number on, for ever; waits for those to come.
        `by_number` says that `seq` is no token, which matters after an import from etcd."""
        while self._trust.asks_one:
            with Call(self._link) as call:
                self._start_record(call, seq, by_number, namespace)
                wait_for(call)
                record = self._record(call)
            if record is not None:
                seq, by_number = record["seq"] + 1, True
                yield record
        start = f"record:{seq}" if by_number else seq
        plan = _watch.of_records(self._namespace(namespace), None, None, start, True)
        with Watch(self._link, plan) as watch:
            yield from watch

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
        """The present holders of a resource, or of all below a prefix, and then each change of
        holder. With an item's "cursor" as `start`, it continues after that item instead.

        With a `timeout`, reading raises an Error when the validators have confirmed nothing for
        that long. A reader that stays behind for `max_lag` gets FELL_BEHIND.
        """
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
        """The ledger's records from `start` on: a number, a cursor, "oldest", or by default now.
        Without `follow` it ends at the newest record. See `watch` for the other arguments."""
        plan = _watch.of_records(self._namespace(namespace), resource, types, start, follow)
        return Watch(self._link, _watch.limited(plan, timeout, max_lag))

    def history(
        self, resource: str, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Watch:
        """All records about the resource that are not pruned, up to the newest."""
        return self.records(
            "oldest", resource=resource, follow=False, namespace=namespace, timeout=timeout
        )

    def holder(self, resource: str, *, namespace: str | None = None) -> str | None:
        """The name of the resource's current holder, or None if nobody holds it."""
        answer = self.ask("leases", resource=resource, namespace=self._namespace(namespace))
        return _base.holder_in(answer)

    def apply(self, kind: str, timeout: Duration | None = 30, **payload: object) -> None:
        """Submits one event of this type and waits until it is applied."""
        with Call(self._link) as call:
            self._start_apply(call, kind, timeout, payload)
            wait_for(call)
            call.check()

    def prove_lease(
        self,
        resource: str,
        nonce: str | int | None = None,
        *,
        party: bool = False,
        namespace: str | None = None,
        timeout: Duration | None = 10,
    ) -> str:
        """A proof of who holds the resource now, or that nobody does, as the text of its file.
        `nonce` is the verifier's. apm2_proof.verify checks it, with genesis alone. `party` adds the
        key and the member that took the lease."""
        return self._prove(_base.lease_proof(resource, nonce, party), namespace, timeout)

    def prove_record(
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
        """A proof that the record is final, with its outcome. `content` adds its bundle, which
        needs `whole_bundle` if that has other events too. `party` adds who acted. `by_number`
        is as in `follow`."""
        options = _base.record_proof(seq, by_number, content, party, whole_bundle)
        return self._prove(options, namespace, timeout)

    def prove_bundle(
        self,
        bundle: str,
        *,
        content: bool = False,
        party: bool = False,
        timeout: Duration | None = 10,
    ) -> str:
        """A proof that the bundle with this id is final, with the outcomes of its events."""
        return self._prove(_base.bundle_proof(bundle, content, party), None, timeout)

    def _prove(
        self, options: ProofOptions, namespace: str | None, timeout: Duration | None
    ) -> str:
        with Call(self._link) as call:
            self._start_proof(call, options, namespace, timeout)
            wait_for(call)
            return call.text()

    def close(self) -> None:
        """Releases all leases of the session. Other threads that wait in it get an Error."""
        wait_for(self._link.close())

    def __enter__(self) -> Session:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class Election(_base.BaseElection[Session, Lease]):
    """One candidate's part in choosing a leader. Candidates lead in the order in which they ask."""

    def leader(self) -> str | None:
        """The leader's name, as the cluster tells it; None: nobody leads."""
        return self._session.holder(self._resource, namespace=self._namespace)

    def campaign(
        self, wait: Duration | None = None, *, on_lost: Callable[[Lease], object] | None = None
    ) -> Lease:
        """Waits until this candidate leads, and returns its lease. A leader gets the lease that it
        has, and an `on_lost` replaces the earlier one."""
        if on_lost is not None:
            _check_function(on_lost, "on_lost")
        lease = self._lease
        if lease is not None and lease.seconds_left > 0:
            if on_lost is not None:
                lease._watch(on_lost)
            if lease.seconds_left > 0:  # else the earlier on_lost may have got the news
                return lease
        self.resign()
        self._lease = self._session.lease(
            self._resource, self._holder, wait, namespace=self._namespace, on_lost=on_lost
        )
        return self._lease

    def resign(self) -> None:
        """Lets the next candidate lead. If the cluster does not answer, that happens later."""
        lease, self._lease = self._lease, None
        if lease is not None:
            with contextlib.suppress(Error):
                lease.release(timeout=lease.seconds_left)

    def run[T](self, work: Callable[[Lease], T]) -> T:
        """Calls `work(lease)` as the leader, resigns, and returns the result.

        `work` has to stop when the lease is lost; see Lease.check and Lease.wait_lost. If it then
        returns or raises an Error, the candidate campaigns and calls it again.
        """
        _check_function(work, "work")
        try:
            while True:
                lease = self.campaign()
                try:
                    result = work(lease)
                except Error:
                    if not lease._is_lost():
                        raise
                else:
                    if inspect.iscoroutine(result):
                        result.close()
                        raise _not_awaited("work")
                    if not lease._is_lost():
                        return result
        finally:
            self.resign()


def connect(
    genesis: Path | None = None,
    key: Path | None = None,
    ttl: Duration | None = None,
    *,
    namespace: str | None = None,
    confirmed: bool = False,
    trust_node: bool = False,
) -> Session:
    """A session. If this process dies, others get its leases after `ttl` seconds (10).

    Its reads count when f + 1 validators agree, or on one node's word if fewer can be reached.
    With `confirmed` they fail instead, and with `trust_node` they always ask one node.
    """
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
) -> Lease:
    """Takes a lease as Session.lease does, in a session that ends with the last such lease."""
    settings = _values.settings(None, None, ttl)
    space = _values.default_namespace(settings) if namespace is None else namespace
    options = _base.lease_options(resource, holder, space, wait, timeout)
    return Lease._take(Held.in_shared_session(settings), options, on_lost)
