"""Waits for a call in a thread or a greenlet, and has what waiting in any event loop needs."""

import contextlib
import functools
import math
import os
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from ._handles import Call, Closing, Link

# A thread waits in C for so long at a time. Python runs signal handlers in between.
_SLICE_S = 0.02
# An event loop looks this often at what has no descriptor.
_POLL_S = 0.005
# With a descriptor it still looks now and then, because an exception can swallow a wake-up.
_RECHECK_S = 1.0

# Makes an event loop call a function whenever a descriptor is readable. Returns what ends that.
Watch = Callable[[int, Callable[[], None]], Callable[[], object]]


class _Reader:
    """One event loop's watch over one session, for as long as something waits there."""

    def __init__(self, descriptor: int, stop: Callable[[], object]) -> None:
        self.descriptor = descriptor
        self.stop = stop
        self.n_waiters = 0


# Only the thread of an event loop touches that loop's entries.
_readers: dict[tuple[Link, object], _Reader] = {}


@contextlib.contextmanager
def woken(
    pending: Call | Closing, loop: object, watch: Watch, wake: Callable[[], object]
) -> Iterator[float]:
    """Has `wake` called, from any thread, when `pending` is done. Yields how long the waiter may
    sleep at most."""
    if isinstance(pending, Closing):
        yield _POLL_S
        return
    link, address = pending.link, pending.pointer.value
    reader = _readers.get((link, loop))
    if reader is None:
        descriptor = link.descriptor()
        if descriptor is None:
            yield _POLL_S
            return
        reader = _readers[link, loop] = _Reader(descriptor, watch(descriptor, link.dispatch))
    reader.n_waiters += 1
    try:
        link.wakers[address] = wake
        yield _RECHECK_S
    finally:
        if link.wakers.get(address) is wake:
            del link.wakers[address]
        reader.n_waiters -= 1
        if reader.n_waiters == 0:
            del _readers[link, loop]
            reader.stop()
            os.close(reader.descriptor)


def pauses(pending: Call | Closing, limit_s: float, longest_s: float) -> Iterator[float]:
    """Yields how long to sleep next, until `pending` is done or the limit is reached."""
    end = time.monotonic() + limit_s
    while not pending.is_done() and (left_s := end - time.monotonic()) > 0:
        if isinstance(pending, Call):
            pending.link.log_outage()
        yield min(left_s, longest_s)


def _gevent_hub() -> Any:
    """The hub to which this thread has to yield, or None. A thread without one has no greenlets,
    whether or not the program has patched the standard library."""
    module = sys.modules.get("gevent.hub")
    hub = getattr(module, "_get_hub", lambda: None)()
    return None if hub is None or hub is sys.modules["greenlet"].getcurrent() else hub


def _wait_in_gevent(hub: Any, pending: Call | Closing, limit_s: float) -> None:
    def watch(descriptor: int, on_readable: Callable[[], None]) -> Callable[[], None]:
        watcher = hub.loop.io(descriptor, 1)
        watcher.start(on_readable)

        def stop() -> None:
            watcher.stop()
            watcher.close()

        return stop

    event = __import__("gevent.event").event.Event()
    wake = functools.partial(hub.loop.run_callback_threadsafe, event.set)
    with woken(pending, hub, watch, wake) as longest_s:
        for pause_s in pauses(pending, limit_s, longest_s):
            event.wait(pause_s)
            event.clear()


def wait_for(pending: Call | Closing | None, limit_s: float = math.inf) -> None:
    """Returns when `pending` is done or the limit is reached."""
    if pending is None:
        return
    if (hub := _gevent_hub()) is not None:
        _wait_in_gevent(hub, pending, limit_s)
        return
    for pause_s in pauses(pending, limit_s, _SLICE_S):
        pending.block(pause_s)
