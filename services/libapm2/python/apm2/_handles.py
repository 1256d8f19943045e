"""Owners of the library's sessions, calls and leases. Nothing here waits for the cluster.

A signal handler can raise an exception between any two steps of Python code. So the library writes
each pointer straight into its owner, and clears it there when it frees the object. Every owner's
finalizer frees what an interruption has left.
"""

import _thread
import atexit
import contextlib
import functools
import json
import logging
import os
import sys
import time
import weakref
from collections.abc import Callable
from ctypes import c_void_p
from typing import Any

from . import _kept
from ._errors import Closed
from ._keys import name_source
from ._library import Detail, library
from ._values import Settings

_log = logging.getLogger("apm2")
_OUTAGE_LOOK_S = 1.0


def _unpatched(name: str) -> Any:
    """A member of `_thread` as it was before gevent replaced it."""
    monkey = sys.modules.get("gevent.monkey")
    return getattr(_thread, name) if monkey is None else monkey.get_original("_thread", name)


def _kept_owners() -> dict[object, dict[object, object]]:
    return {} if _kept.owners is None else _kept.owners


def _stamp(path: str) -> object:
    try:
        status = os.stat(path)
    except OSError:
        return None  # opening the session reports it
    return status.st_dev, status.st_ino, status.st_mtime_ns


class Process:
    """The package's state in one process. A forked child makes its own, and so takes no lock that
    a thread of the parent may have held."""

    _by_pid: dict[int, Process] = {}

    def __init__(self) -> None:
        self.pid = os.getpid()
        # Keeps a thread from freeing what another passes to C. It is reentrant for signal
        # handlers and finalizers.
        self.lock = _unpatched("RLock")()
        self.shared_links: weakref.WeakValueDictionary[object, Link]
        self.shared_links = weakref.WeakValueDictionary()
        self.closings: set[Closing] = set()

    @classmethod
    def current(cls) -> Process:
        return cls._by_pid.get(os.getpid()) or cls._by_pid.setdefault(os.getpid(), cls())


class Closing:
    """The end of a session. apm2_session_close waits for the cluster, so a thread calls it."""

    def __init__(self, process: Process, session: c_void_p) -> None:
        self._process = process
        self._session = session
        self._running = _unpatched("allocate_lock")()
        self._is_finished = False
        self._finished = _unpatched("allocate_lock")()
        self._finished.acquire()
        self.run_at_exit = functools.partial(library.apm2_session_close, session)

    def start(self) -> None:
        """May be repeated."""
        if self._is_finished:
            return
        self._process.closings.add(self)
        try:
            _unpatched("start_new_thread")(self.run, ())
        except RuntimeError:  # no thread is to be had
            self.run()

    def run(self) -> None:
        with self._running:
            if not self._is_finished:
                library.apm2_session_close(self._session)
                self._is_finished = True
                self._finished.release()
        self._process.closings.discard(self)

    def is_done(self) -> bool:
        return self._is_finished or self._process.pid != os.getpid()

    def block(self, seconds: float) -> None:
        if self._finished.acquire(timeout=seconds):
            self._finished.release()


@atexit.register
def _finish_closings() -> None:
    for closing in list(Process.current().closings):
        closing.run()


class Link:
    """One session of the library. Its calls and leases keep it alive."""

    _is_complete = False  # the constructor has got far enough for the finalizer

    def __init__(self, settings: Settings) -> None:
        self.process = Process.current()
        self.pointer = c_void_p()
        self.closing = Closing(self.process, self.pointer)
        # By the address of a call: what tells its waiter, from any thread, to look at it.
        self.wakers: dict[int | None, Callable[[], object]] = {}
        # If apm2.lease() has opened the session: it closes when the last of these leaves.
        self.sharers: weakref.WeakSet[Held] | None = None
        self._is_closed = False
        self._is_outage_logged = False
        self._outage_look_at = 0.0
        self._is_complete = True
        detail = Detail()
        genesis, key = os.fsencode(settings.genesis), os.fsencode(settings.key)
        is_open = library.apm2_session_open(genesis, key, self.pointer, detail)
        detail.text = name_source(detail.text, settings.key)
        detail.raise_unless(is_open)
        # Each call names its namespace unless that is the kernel, also under a login.
        library.apm2_session_set_namespace(self.pointer, b"kernel", detail)
        if settings.ttl_ms is not None:
            library.apm2_session_set_ttl(self.pointer, settings.ttl_ms)

    @property
    def is_inherited(self) -> bool:
        return self.process.pid != os.getpid()

    @property
    def is_closed(self) -> bool:
        return self._is_closed or self.is_inherited

    def use(self, needed: c_void_p, function: Callable[..., Any], *args: object) -> Any:
        """Calls a C function that does not block. Raises Closed if the session is closed, or the
        object behind `needed` is freed."""
        if self.is_inherited:
            raise Closed("the session belongs to the process that forked this one; open a new one")
        with self.process.lock:
            # No signal handler runs between this test and the call.
            if needed and not self._is_closed:
                return function(*args)
        raise Closed()

    def outage(self) -> str | None:
        detail = Detail()
        if self.use(self.pointer, library.apm2_session_is_in_touch, self.pointer, detail):
            return None
        return str(detail.text.decode(errors="replace"))

    def log_outage(self) -> None:
        """Whoever waits calls this. It logs the beginning and the end of an outage once."""
        if (now := time.monotonic()) < self._outage_look_at:
            return
        self._outage_look_at = now + _OUTAGE_LOOK_S
        try:
            outage = self.outage()
        except Closed:
            return
        was_logged, self._is_outage_logged = self._is_outage_logged, outage is not None
        if outage is not None and not was_logged:
            _log.warning("apm2: still trying, but %s", outage)
        elif outage is None and was_logged:
            _log.info("apm2: the validators answer again")

    def descriptor(self) -> int | None:
        """A new descriptor that is readable when `dispatch` has work. None: there is none left."""
        with contextlib.suppress(Closed, OSError):
            number = self.use(self.pointer, library.apm2_session_fd, self.pointer)
            return int(self.use(self.pointer, os.dup, number))
        return None

    def dispatch(self) -> None:
        """Wakes the waiters of the calls that have finished."""
        try:
            while call := self.use(self.pointer, library.apm2_session_next, self.pointer):
                if wake := self.wakers.get(call):
                    wake()
        except Closed:
            for wake in self.wakers.copy().values():
                wake()

    def close(self) -> Closing:
        if not self.is_inherited:
            with self.process.lock:
                self._is_closed = True
                _kept_owners().pop(self, None)
            self.closing.start()
            self.dispatch()
        return self.closing

    # The defaults are still there when the interpreter has emptied the module at its exit.
    def __del__(
        self,
        is_exiting: Callable[[], bool] = sys.is_finalizing,
        getpid: Callable[[], int] = os.getpid,
    ) -> None:
        if not self._is_complete or self.process.pid != getpid() or not self.pointer:
            return
        self._is_closed = True
        if not is_exiting():
            self.closing.start()
        elif self.closing not in self.process.closings:
            self.closing.run_at_exit()


class Call:
    """One request. Only its waiter uses it. Closing it before its end takes the request back."""

    def __init__(self, link: Link) -> None:
        self.link = link
        self.pointer = c_void_p()

    def start(self, needed: c_void_p, function: Callable[..., Any], *args: object) -> None:
        """`function` is one of apm2_call_*, and `needed` its first argument."""
        detail = Detail()
        detail.raise_unless(self.link.use(needed, function, needed, *args, self.pointer, detail))

    def _use(self, function: Callable[..., Any], *args: object) -> Any:
        return self.link.use(self.pointer, function, *args)

    def is_done(self) -> bool:
        try:
            return bool(self._use(library.apm2_call_is_done, self.pointer))
        except Closed:
            return True

    def block(self, seconds: float) -> None:
        library.apm2_call_wait(self.pointer, max(round(seconds * 1000), 1))

    def check(self) -> None:
        """Raises the error of a call that is done."""
        detail = Detail()
        detail.raise_unless(self._use(library.apm2_call_result, self.pointer, detail))

    def answer(self) -> dict[str, Any]:
        self.check()
        answer: dict[str, Any] = json.loads(self._use(library.apm2_call_json, self.pointer))
        return answer

    def text(self) -> str:
        self.check()
        return str(self._use(library.apm2_call_json, self.pointer).decode())

    def hand_over(self, held: Held) -> None:
        self.check()
        # This is `held.pointer.value = apm2_call_held(call)` without a step of Python code in the
        # middle, at which an exception would lose the lease's only pointer.
        store = functools.partial(setattr, held.pointer, "value")
        self._use(next, map(store, map(library.apm2_call_held, [self.pointer])))

    def close(self) -> None:
        if self.pointer and not self.link.is_inherited:
            library.apm2_call_close(self.pointer)

    def __enter__(self) -> Call:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self, is_exiting: Callable[[], bool] = sys.is_finalizing) -> None:
        if not is_exiting() and getattr(self, "pointer", None):
            self.close()


class Held:
    """One lease of the library. It is empty before the grant and after the release."""

    def __init__(self, link: Link) -> None:
        self.link = link
        self.pointer = c_void_p()

    @classmethod
    def in_shared_session(cls, settings: Settings) -> Held:
        """Leases with the same settings share a session, so that one renewal keeps them all."""
        process = Process.current()
        # A key file that was replaced may belong to another actor.
        name = (settings, _stamp(settings.genesis), _stamp(settings.key))
        with process.lock:
            while True:
                link = process.shared_links.get(name)
                if link is None or link.is_closed:
                    link = Link(settings)
                    link.sharers = weakref.WeakSet()
                    process.shared_links[name] = link
                held = cls(link)
                assert link.sharers is not None
                link.sharers.add(held)
                if not link.is_closed:  # a finalizer may have made the last sharer leave
                    return held

    def token(self) -> int:
        return int(self.link.use(self.pointer, library.apm2_held_token, self.pointer))

    def id(self) -> bytes:
        def copy() -> bytes:
            return bytes(library.apm2_held_id(self.pointer).contents.raw)

        return bytes(self.link.use(self.pointer, copy))

    def left_ms(self) -> int:
        try:
            return int(self.link.use(self.pointer, library.apm2_held_left_ms, self.pointer))
        except Closed:
            return 0

    def keep(self, owner: object) -> None:
        """Keeps `owner` from the garbage collector until the release or the session's end."""
        with self.link.process.lock:
            if not self.link.is_closed:
                _kept_owners().setdefault(self.link, {})[self] = owner

    def _stop_keeping(self) -> None:
        kept = _kept_owners()
        of_link = kept.get(self.link, {})
        of_link.pop(self, None)
        if not of_link:
            kept.pop(self.link, None)

    def give_up(self) -> Closing | None:
        """Releases the lease in the background, unless that has happened. Returns the end of its
        shared session, if it was the last there."""
        if self.link.is_inherited:
            return None
        with self.link.process.lock:
            # Also in a closed session, where this only frees the handle.
            with Call(self.link) as call:
                if self.pointer:
                    library.apm2_call_release(self.pointer, 0, call.pointer, None)
            self._stop_keeping()
            if self.link.sharers is None:
                return None
            self.link.sharers.discard(self)
            return None if self.link.sharers else self.link.close()

    def __del__(self, is_exiting: Callable[[], bool] = sys.is_finalizing) -> None:
        if not is_exiting() and getattr(self, "pointer", None):
            self.give_up()
