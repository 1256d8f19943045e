"""One thread for all blocking leases that have an `on_lost`. It runs only while there are some."""

import os
import threading
import time
from collections.abc import Callable

from ._base import is_loss
from ._handles import Call, Process

# The calls belong to any number of sessions, and looking at them needs no descriptor.
_LOOK_EVERY_S = 0.05


class LossWatch:
    _by_pid: dict[int, LossWatch] = {}

    def __init__(self) -> None:
        self._lock = Process.current().lock
        self._callbacks: dict[Call, Callable[[], None]] = {}
        self._is_running = False

    @classmethod
    def current(cls) -> LossWatch:
        return cls._by_pid.get(os.getpid()) or cls._by_pid.setdefault(os.getpid(), cls())

    def add(self, call: Call, callback: Callable[[], None]) -> None:
        """Takes over a call of apm2_call_loss."""
        with self._lock:
            self._callbacks[call] = callback
            if self._is_running:
                return
        threading.Thread(target=self._run, name="apm2 loss watch", daemon=True).start()

    def _run(self) -> None:
        with self._lock:
            if self._is_running:
                return
            self._is_running = True
        # A forked child inherits this loop if it runs in a greenlet.
        while LossWatch.current() is self:
            with self._lock:
                if not self._callbacks:
                    self._is_running = False
                    return
                calls = list(self._callbacks)
            for call in filter(Call.is_done, calls):
                self._finish(call)
            time.sleep(_LOOK_EVERY_S)

    def _finish(self, call: Call) -> None:
        with call:
            if is_loss(call):
                # In its own thread, so that a slow callback delays no other lease's.
                thread = threading.Thread(
                    target=self._callbacks[call], name="apm2 on_lost", daemon=True
                )
                try:
                    thread.start()
                except RuntimeError:  # no thread is to be had
                    self._run_here(thread)
        with self._lock:
            del self._callbacks[call]

    @staticmethod
    def _run_here(thread: threading.Thread) -> None:
        try:
            thread.run()
        except Exception as error:
            trace = error.__traceback__
            threading.excepthook(threading.ExceptHookArgs((type(error), error, trace, thread)))
