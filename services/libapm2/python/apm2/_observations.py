"""Observations: signed reports and merged values."""

import base64
import ctypes
import dataclasses
import functools
import json
import operator
import warnings
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator, Mapping
from typing import Any, Concatenate

from . import _values
from ._base import BaseSession
from ._errors import Code, Error
from ._handles import Call
from ._library import Cleanup, ObserveQuery, Report, ReportItem, library
from ._objects import Request
from ._values import Duration

type Json = dict[str, Any]

_OPS = ("put", "add", "remove", "subtract")
_ITEM_MEMBERS = {"op", "id", "kind", "value", "amount", "file"}
_LIST, _GET, _WATCH, _CONFLICTS, _LATE, _FILE, _PROOF = range(7)
_WAIT_MS = 5000
_STALE = 1
_OUTAGES = {Code.UNREACHABLE, Code.DB_UNREACHABLE, Code.TIMED_OUT, Code.BUSY, Code.NOT_CURRENT}
_NOTHING = sentinel("_NOTHING")


@dataclasses.dataclass(frozen=True)
class Reported:
    """A write that has been stored."""

    nodes: int
    """How many nodes have stored it."""
    time_ms: int
    late: int
    """How many earlier writes of this key came too late to count."""
    newer: int = 0
    """How many of its removals leave a value that was written meanwhile, or that is spared."""


@dataclasses.dataclass(frozen=True)
class Observation:
    """The merged value of one kind of one id."""

    id: str
    kind: str
    nodes: int
    """How many nodes gave this answer."""
    value: Any = None
    author: str | None = None
    """A key or a node. It is empty for a sum that several keys share."""
    time_ms: int = 0
    anchor: int = 0
    """The anchor since which it is as shown, or 0."""
    provisional: bool = False
    """A once: value that no anchor has made final yet."""
    defects: list[Json] = dataclasses.field(default_factory=list)
    partial: bool = False
    """In a list or a watch: these are only some members of a large set."""
    removed: bool = False
    """In a watch: it has no value any more."""
    updated_ms: int | None = None
    """Its last write, while `time_ms` of a set or a counter is the first."""
    increases: int | None = None
    decreases: int | None = None
    """Of a counter that was ever lowered: `value` is `increases` minus `decreases`."""


@dataclasses.dataclass(frozen=True)
class Cleaned:
    """What a clean-up has done so far, or in a dry run would have done."""

    removed: int = 0
    listed: int = 0
    undated: int = 0
    """Always 0."""
    page: tuple[tuple[str, str], ...] = ()
    """The id and kind of each value that the last page has removed."""
    next: str | None = None
    """Pass it as `after` to continue from here. None at the end."""
    newer: int = 0
    """Values that stay, and do not count as removed, because they were written meanwhile."""


_FIELDS = {field.name for field in dataclasses.fields(Observation)} - {"nodes"}


def _observations(page: Json) -> list[Observation]:
    return [
        Observation(nodes=page["nodes"], **{name: row[name] for name in _FIELDS & row.keys()})
        for row in page["values"]
    ]


def _number(value: int, name: str, bits: int) -> int:
    if not 0 <= operator.index(value) < 2**bits:  # ctypes would cut it
        raise Error("BAD_INPUT", f"{name} must be at least 0 and below 2^{bits}")
    return value


def _item(item: Mapping[str, Any]) -> ReportItem:
    if item.get("op", "put") not in _OPS or "id" not in item or item.keys() - _ITEM_MEMBERS:
        raise Error("BAD_INPUT", f"an item has an id, an op of {_OPS}, and kind, value or amount")
    op, amount = item.get("op", "put"), operator.index(item.get("amount", 1))
    if op == "add" and amount < 0:
        op, amount = "subtract", -amount
    made = ReportItem(
        op=_OPS.index(op),
        id=_values.text(item["id"], "the id"),
        kind=_values.optional_text(item.get("kind"), "the kind"),
        amount=_number(amount, "the size of the amount", 63),
    )
    if item.get("value", _NOTHING) is not _NOTHING:
        made.json = json.dumps(item["value"]).encode()
    if item.get("file") is not None:
        content = memoryview(item["file"]).tobytes()
        made.file, made.file_size = content, len(content)
    return made


def _json(call: Call) -> Json:
    return dict(json.loads(call.text()))


def _reported(call: Call) -> Reported:
    result = _json(call)
    if result["late"] > 0:
        text = (
            "earlier writes of this key came too late to count, because they were cut off for too "
            "long, stamped before a removal, or accepted by too few validators so far: "
            "see observations.late()"
        )
        warnings.warn(text, RuntimeWarning, stacklevel=4)
    return Reported(result["nodes"], result["time_ms"], result["late"], result.get("newer", 0))


class _Changes:
    """When a watch's list begins again, only what differs from the told values is news."""

    def __init__(self) -> None:
        self._told: dict[tuple[str, str], int] = {}
        self._unlisted: set[tuple[str, str]] = set()

    def __call__(self, page: Json) -> Iterator[Observation]:
        if page["reset"]:
            self._unlisted = set(self._told)
        for value in _observations(page):
            name = (value.id, value.kind)
            self._unlisted.discard(name)
            before = self._told.pop(name, None)
            if not value.removed:
                self._told[name] = hash(repr((value.value, value.time_ms, value.provisional)))
            if before != self._told.get(name) or value.partial:
                yield value
        while self._unlisted and not page["listing"]:
            name = self._unlisted.pop()
            del self._told[name]
            yield Observation(*name, nodes=1, removed=True)


@dataclasses.dataclass
class Pages[T]:
    """A query that goes on from page to page."""

    query: ObserveQuery
    items_of: Callable[[Json], Iterable[T]]
    is_done: bool = False

    def request(self) -> Request[Iterable[T]]:
        return Request(library.apm2_call_observations, self.query, self._read)

    def _read(self, call: Call) -> Iterable[T]:
        try:
            page = _json(call)
        except Error as error:
            if self.query.what == _WATCH and self.query.after and Code.of(error.name) in _OUTAGES:
                return ()
            raise
        self.query.after = str(page.get("cursor", page.get("next", ""))).encode()
        self.is_done = not self.query.after
        return self.items_of(page)


@dataclasses.dataclass
class Cleaning:
    """A clean-up that goes on from page to page."""

    options: Cleanup
    progress: Callable[[Cleaned], object] | None
    done: Cleaned = Cleaned()

    def request(self) -> Request[Cleaned]:
        return Request(library.apm2_call_cleanup, self.options, self._read)

    def _read(self, call: Call) -> Cleaned:
        page = _json(call)
        self.done = Cleaned(
            removed=self.done.removed + len(page["values"]) - page.get("newer", 0),
            listed=self.done.listed + page["listed"],
            page=tuple((value["id"], value["kind"]) for value in page["values"]),
            next=page.get("next"),
            newer=self.done.newer + page.get("newer", 0),
        )
        self.options.after = _values.optional_text(self.done.next, "after")
        if self.progress is not None:
            self.progress(self.done)
        return self.done


class Requests:
    """The arguments and results of all calls, for both kinds of session."""

    def __init__(self, session: BaseSession) -> None:
        self._session = session

    def report(
        self,
        items: Iterable[Mapping[str, Any]],
        *,
        instance: str | None = None,
        request_id: str | None = None,
        before_ms: int = 0,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Reported]:
        """Up to 1000 writes under one signature. Each has "id" and "kind", "op" unless that is
        "put", and "value", "amount" or "file". f + 1 nodes must store them, or `copies`.
        Removals spare what was stamped from `before_ms` on, a Unix time in the last 5 minutes."""
        made = [_item(item) for item in items]
        report = Report(
            size=ctypes.sizeof(Report),
            items=(ReportItem * len(made))(*made),
            n_items=len(made),
            instance=_values.optional_text(instance, "instance"),
            request_id=_values.optional_text(request_id, "request_id"),
            copies=_number(copies, "copies", 32),
            space=self._space(namespace),
            timeout_ms=_values.timeout_ms(timeout),
            before_ms=_number(before_ms, "before_ms", 63),
        )
        return Request(library.apm2_call_report, report, _reported)

    def put(
        self,
        id: str,
        kind: str,
        value: Any = _NOTHING,
        *,
        file: bytes | None = None,
        instance: str | None = None,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Reported]:
        """Reports any JSON, or a file of up to 1 MiB. For a counter, the value is the running
        total of `instance`."""
        item = {"id": id, "kind": kind, "value": value, "file": file}
        return self.report(
            [item], instance=instance, copies=copies, namespace=namespace, timeout=timeout
        )

    def add(
        self,
        id: str,
        kind: str,
        amount: int = 1,
        *,
        request_id: str | None = None,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Reported]:
        """Adds to a counter, or with a negative amount lowers it. Repeated with its `request_id`
        within 5 minutes, it counts once."""
        item = {"op": "add", "id": id, "kind": kind, "amount": amount}
        return self.report(
            [item], request_id=request_id, copies=copies, namespace=namespace, timeout=timeout
        )

    def remove(
        self,
        id: str,
        kind: str | None = None,
        member: Any = _NOTHING,
        *,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Reported]:
        """Removes all kinds of the id, one kind, or one member of a set. It needs n - f nodes."""
        item = {"op": "remove", "id": id, "kind": kind, "value": member}
        return self.report([item], copies=copies, namespace=namespace, timeout=timeout)

    def cleanup(
        self,
        prefix: str = "",
        *,
        all: bool = False,
        kind: str | None = None,
        older_than: Duration | None = None,
        dry_run: bool = False,
        progress: Callable[[Cleaned], object] | None = None,
        after: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 180,
    ) -> Cleaning:
        """Removes the values whose ids begin with `prefix`, or `all` of the namespace, unless they
        were written within `older_than`. It calls `progress` after each page, and `timeout` is for
        each request. After an error, it is safe to repeat."""
        age_ms = 0 if older_than is None else _values.milliseconds(older_than, "older_than")
        if older_than is not None and age_ms == 0:
            raise Error("BAD_INPUT", "older_than has to be positive; leave it out for any age")
        options = Cleanup(
            size=ctypes.sizeof(Cleanup),
            prefix=_values.text(prefix, "the prefix"),
            kind=_values.optional_text(kind, "the kind"),
            older_than_ms=age_ms,
            all=all,
            dry_run=dry_run,
            after=_values.optional_text(after, "after"),
            space=self._space(namespace),
            timeout_ms=_values.timeout_ms(timeout),
        )
        return Cleaning(options, progress)

    def _space(self, namespace: str | None) -> bytes:
        return _values.text(self._session._namespace(namespace), "namespace")

    def _query(
        self,
        what: int,
        namespace: str | None,
        timeout: Duration | None,
        copies: int,
        **names: str | None,
    ) -> ObserveQuery:
        return ObserveQuery(
            size=ctypes.sizeof(ObserveQuery),
            what=what,
            copies=_number(copies, "copies", 32),
            wait_ms=_WAIT_MS,
            space=self._space(namespace),
            timeout_ms=_values.timeout_ms(timeout),
            **{name: _values.optional_text(text, f"the {name}") for name, text in names.items()},
        )

    def get(
        self,
        id: str,
        kind: str,
        *,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Observation | None]:
        """The merged value, or None. f + 1 nodes must agree, or `copies`."""
        return Request(
            library.apm2_call_observations,
            self._query(_GET, namespace, timeout, copies, id=id, kind=kind),
            lambda call: next(iter(_observations(_json(call))), None),
        )

    def file(
        self,
        id: str,
        kind: str | None = None,
        *,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[bytes]:
        """The newest file of the id, checked against its hash."""
        return Request(
            library.apm2_call_observations,
            self._query(_FILE, namespace, timeout, copies, id=id, kind=kind),
            lambda call: base64.b64decode(_json(call)["base64"]),
        )

    def prove(
        self,
        id: str,
        kind: str | None = None,
        *,
        member: Any = _NOTHING,
        complete: bool = False,
        stale: bool = False,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[str]:
        """The text of a proof of the id's anchored values, or of one `member` of a set. A set or
        a counter is proven whole, which `complete` spells out. With `stale`, it proves the older
        value if newer writes get no anchor."""
        text = None if member is _NOTHING else json.dumps(member)
        query = self._query(_PROOF, namespace, timeout, 0, id=id, kind=kind, member=text)
        query.complete, query.flags = complete, _STALE if stale else 0
        return Request(library.apm2_call_observations, query, Call.text)

    def list(
        self,
        prefix: str = "",
        *,
        id: str | None = None,
        kind: str | None = None,
        copies: int = 0,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Pages[Observation]:
        """The values by id and kind, read page by page."""
        query = self._query(_LIST, namespace, timeout, copies, prefix=prefix, id=id, kind=kind)
        return Pages(query, _observations)

    def watch(
        self,
        id: str | None = None,
        *,
        prefix: str = "",
        kind: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Pages[Observation]:
        """The values, and then their changes, through restarts and outages. `timeout` is for the
        first answer. Of values that follow each other quickly, only the last may come."""
        query = self._query(_WATCH, namespace, timeout, 0, prefix=prefix, id=id, kind=kind)
        return Pages(query, _Changes())

    def conflicts(
        self, prefix: str = "", *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Pages[Json]:
        """Values that lost to a concurrent one, as `apm2 observe conflicts --json` has them."""
        query = self._query(_CONFLICTS, namespace, timeout, 0, prefix=prefix)
        return Pages(query, operator.itemgetter("conflicts"))

    def late(
        self, prefix: str = "", *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Pages[Json]:
        """Writes that came too late to count, as `apm2 observe late --json` has them."""
        query = self._query(_LATE, namespace, timeout, 0, prefix=prefix)
        return Pages(query, operator.itemgetter("late"))


class _Base:
    def __init__(self, session: BaseSession, wait: Callable[[Call], Any]) -> None:
        self._requests = Requests(session)
        self._session = session
        self._wait = wait

    def _run[T](self, request: Request[T]) -> T:
        with Call(self._session._link) as call:
            request.start(call)
            self._wait(call)
            return request.read(call)

    async def _await[T](self, request: Request[T]) -> T:
        with Call(self._session._link) as call:
            request.start(call)
            await self._wait(call)
            return request.read(call)


def _blocking[T, **P](
    make: Callable[Concatenate[Requests, P], Request[T]],
) -> Callable[Concatenate[_Base, P], T]:
    @functools.wraps(make)
    def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> T:
        return self._run(make(self._requests, *args, **keywords))

    return method


def _awaitable[T, **P](
    make: Callable[Concatenate[Requests, P], Request[T]],
) -> Callable[Concatenate[_Base, P], Coroutine[Any, Any, T]]:
    @functools.wraps(make)
    async def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> T:
        return await self._await(make(self._requests, *args, **keywords))

    return method


def _iterated[T, **P](
    make: Callable[Concatenate[Requests, P], Pages[T]],
) -> Callable[Concatenate[_Base, P], Iterator[T]]:
    @functools.wraps(make)
    def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> Iterator[T]:
        pages = make(self._requests, *args, **keywords)
        while not pages.is_done:
            yield from self._run(pages.request())

    return method


def _iterated_async[T, **P](
    make: Callable[Concatenate[Requests, P], Pages[T]],
) -> Callable[Concatenate[_Base, P], AsyncIterator[T]]:
    @functools.wraps(make)
    async def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> AsyncIterator[T]:
        pages = make(self._requests, *args, **keywords)
        while not pages.is_done:
            for item in await self._await(pages.request()):
                yield item

    return method


def _to_the_end[**P](
    make: Callable[Concatenate[Requests, P], Cleaning],
) -> Callable[Concatenate[_Base, P], Cleaned]:
    @functools.wraps(make)
    def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> Cleaned:
        cleaning = make(self._requests, *args, **keywords)
        while self._run(cleaning.request()).next is not None:
            pass
        return cleaning.done

    return method


def _to_the_end_async[**P](
    make: Callable[Concatenate[Requests, P], Cleaning],
) -> Callable[Concatenate[_Base, P], Coroutine[Any, Any, Cleaned]]:
    @functools.wraps(make)
    async def method(self: _Base, /, *args: P.args, **keywords: P.kwargs) -> Cleaned:
        cleaning = make(self._requests, *args, **keywords)
        while (await self._await(cleaning.request())).next is not None:
            pass
        return cleaning.done

    return method


class Observations(_Base):
    """`session.observations`. Each result says how many nodes it rests on."""

    put = _blocking(Requests.put)
    add = _blocking(Requests.add)
    remove = _blocking(Requests.remove)
    cleanup = _to_the_end(Requests.cleanup)
    report = _blocking(Requests.report)
    get = _blocking(Requests.get)
    file = _blocking(Requests.file)
    prove = _blocking(Requests.prove)
    list = _iterated(Requests.list)
    watch = _iterated(Requests.watch)
    conflicts = _iterated(Requests.conflicts)
    late = _iterated(Requests.late)


class AsyncObservations(_Base):
    """The same for asyncio. A write that was sent may count although it is cancelled."""

    put = _awaitable(Requests.put)
    add = _awaitable(Requests.add)
    remove = _awaitable(Requests.remove)
    cleanup = _to_the_end_async(Requests.cleanup)
    report = _awaitable(Requests.report)
    get = _awaitable(Requests.get)
    file = _awaitable(Requests.file)
    prove = _awaitable(Requests.prove)
    list = _iterated_async(Requests.list)
    watch = _iterated_async(Requests.watch)
    conflicts = _iterated_async(Requests.conflicts)
    late = _iterated_async(Requests.late)
