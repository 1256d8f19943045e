"""What the blocking watches and those for asyncio share: everything but the waiting."""

import ctypes
import json
import operator
import sys
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple, NoReturn

from . import _values
from ._errors import Closed
from ._handles import Call, Link
from ._library import Detail, Item, WatchOptions, library
from ._values import Duration

# follow() waits this long for confirmation, and then asks one node for a while.


class Plan(NamedTuple):
    open: Callable[..., Any]
    options: WatchOptions
    finish: Callable[[dict[str, Any]], dict[str, Any]] = lambda item: item


def _options(namespace: str, resource: str | None, start: int | str | None) -> WatchOptions:
    if start is not None and not isinstance(start, str):
        start = str(operator.index(start))
    return WatchOptions(
        size=ctypes.sizeof(WatchOptions),
        space=_values.text(namespace, "namespace"),
        resource=_values.optional_text(resource, "the resource's name"),
        start=_values.optional_text(start, "start"),
    )


def of_leases(
    namespace: str, resource: str | None, prefix: str | None, start: int | str | None
) -> Plan:
    if (resource is None) == (prefix is None):
        raise TypeError('name either a resource or a prefix; prefix="" watches all resources')
    options = _options(namespace, resource, start)
    options.prefix = _values.optional_text(prefix, "prefix")
    return Plan(library.apm2_watch_leases, options)


def of_records(
    namespace: str,
    resource: str | None,
    types: str | Iterable[str] | None,
    start: int | str | None,
    follow: bool,
) -> Plan:
    options = _options(namespace, resource, start)
    if types is not None:
        options.types = _values.text(types if isinstance(types, str) else ",".join(types), "types")
    options.ends_at_newest = not follow
    return Plan(library.apm2_watch_records, options)


def limited(plan: Plan, timeout: Duration | None, max_lag: Duration | None) -> Plan:
    if timeout is not None:
        plan.options.timeout_ms = plan.options.silence_max_ms = _values.timeout_ms(timeout)
    plan.options.lag_max_ms = max(_values.milliseconds(max_lag, "max_lag"), 1)
    return plan


class BaseWatch:
    def __init__(self, link: Link, plan: Plan) -> None:
        self._link = link
        self._finish = plan.finish
        self._pointer = ctypes.c_void_p()
        self._has_ended = False
        self._cursor: str = (plan.options.start or b"now").decode()
        detail = Detail()
        detail.raise_unless(
            link.use(link.pointer, plan.open, link.pointer, plan.options, self._pointer, detail)
        )

    @property
    def cursor(self) -> str:
        """As `start`, it continues this watch, also after an Error or the end. It advances while
        nothing happens to the watched resources."""
        if not self._link.is_inherited:
            with self._link.process.lock:
                if self._pointer:
                    self._cursor = library.apm2_watch_cursor(self._pointer).decode()
        return self._cursor

    @property
    def seconds_silent(self) -> float:
        """For how long the validators have not confirmed that nothing is missing. Up to 4 s are
        normal."""
        silence_ms = self._link.use(self._pointer, library.apm2_watch_silence_ms, self._pointer)
        return int(silence_ms) / 1000

    def _next_json(self) -> bytes | None:
        item, detail = ctypes.POINTER(Item)(), Detail()
        detail.raise_unless(library.apm2_watch_next(self._pointer, 0, item, detail))
        text: bytes | None = item.contents.json if item else None
        self._has_ended = bool(item) and text is None
        return text

    def _take(self) -> dict[str, Any] | None:
        """None: there is no item now."""
        try:
            text = None if self._has_ended else self._link.use(self._pointer, self._next_json)
        except Closed:
            if not self._has_ended:  # else another thread has just closed the watch
                raise
            return None
        return None if text is None else self._finish(json.loads(text))

    def _may_wait(self, end: float) -> bool:
        return not self._has_ended and time.monotonic() < end

    def _start_wait(self, call: Call) -> None:
        call.start(self._pointer, library.apm2_call_watch)

    def _start_reach(self, call: Call, revision: int, timeout: Duration | None) -> None:
        if not 0 < operator.index(revision) < 2**64:
            raise ValueError(f"revision: {revision} is none; the first one is 1")
        timeout_ms = _values.timeout_ms(timeout)
        call.start(self._pointer, library.apm2_call_watch_reach, revision, timeout_ms)

    def close(self) -> None:
        """Ends the iteration, also where another thread or task waits in it."""
        if self._link.is_inherited:
            return
        with self._link.process.lock:
            self._cursor = self.cursor
            self._has_ended = True
            library.apm2_watch_close(self._pointer)

    def __reduce__(self) -> NoReturn:
        raise TypeError("a watch cannot be copied or pickled; pass its cursor instead")

    def __del__(self, is_exiting: Callable[[], bool] = sys.is_finalizing) -> None:
        if not is_exiting() and getattr(self, "_pointer", None):
            self.close()
