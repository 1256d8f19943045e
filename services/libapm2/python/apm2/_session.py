import contextlib
import ctypes
import datetime
import json
import os
import random
import threading
import time
import warnings

from ._library import Detail, Place, Question, Wish, byref, c_void_p, libc_free, library

TIMEOUT_S = 30
# After a request in vain, doubled each time: many who wait for one lease would all ask at once, and
# each request stands in the ledger.
PAUSE_S = 0.25
PAUSE_MAX_S = 4

# What the nodes read of each question. They ignore any other argument.
_ARGUMENTS = {
    "leases": ("namespace", "resource", "cursor", "stale"),
    "capabilities": ("namespace", "id", "cursor", "stale"),
    "actors": ("key", "cursor", "stale"),
    "event_get": ("bundle", "namespace", "seq", "stale"),
}


class Error(Exception):
    """`name` is the error's or outcome's name, as in "LEASE_CONFLICT"."""

    def __init__(self, name, text):
        super().__init__(f"{name}: {text}")
        self.name = name


class Closed(Error):
    """The session was closed."""

    def __init__(self):
        super().__init__("CLOSED", "the session was closed")


def _check(is_good, detail):
    if not is_good:
        raise Error(detail.error.decode(), detail.text.decode(errors="replace"))


def _text(value):
    if value is not None and "\0" in value:  # C would read a shorter name
        raise Error("BAD_INPUT", f"{value!r} contains NUL")
    return None if value is None else value.encode()


def _seconds(duration: "float | str | datetime.timedelta") -> float:
    if isinstance(duration, datetime.timedelta):
        return duration.total_seconds()
    if not isinstance(duration, str):
        return duration
    ms = ctypes.c_uint64()
    detail = Detail()
    _check(library.apm2_duration_read(_text(duration), byref(ms), byref(detail)), detail)
    return ms.value / 1000


def _warn_of_unknown(verb: str, args: "dict[str, object]") -> None:
    """Only a warning, because programs that pass such an argument have to keep working."""
    known = _ARGUMENTS.get(verb)
    for name in args:
        if known is not None and name not in known:
            warnings.warn(
                f"ask({verb!r}) ignores the unknown argument {name!r}; it takes {', '.join(known)}",
                stacklevel=3,
            )


def _parse(answer):
    try:
        return json.loads(ctypes.string_at(answer.value))
    finally:
        libc_free(answer)


class Lease:
    """A lease that the session renews until it is released. All threads may use it."""

    def __init__(self, session, resource, handle, owns_session):
        self._session = session  # which has to live as long
        self._resource = resource
        self._handle = handle
        self._owns_session = owns_session
        self._changed = threading.Condition()
        self._users = []  # threads, once for each call under way
        self._is_released = False
        self.token = library.apm2_held_token(handle)

    @contextlib.contextmanager
    def _use(self):
        thread = threading.get_ident()
        with self._session._use():
            with self._changed:
                if self._is_released:
                    raise Closed()
                self._users.append(thread)
            try:
                yield self._handle
            finally:
                with self._changed:
                    self._users.remove(thread)
                    self._changed.notify_all()

    @property
    def seconds_left(self):
        """For so long nobody else gets the resource; 0: the lease is lost. Does not wait. That
        somebody else released it shows after a quarter of the session's ttl."""
        try:
            with self._use() as handle:
                return library.apm2_held_left_ms(handle) / 1000
        except Closed:
            return 0

    def check(self):
        """Raises an Error unless the lease is in force: for long work, before each step. Asks the
        cluster."""
        detail = Detail(b"LEASE_LOST", f"the lease on {self._resource} was released".encode())
        is_held = False
        with contextlib.suppress(Closed), self._use() as handle:
            is_held = library.apm2_lease_check(handle, byref(detail))
        _check(is_held, detail)

    def _take_from_others(self):
        """The release frees the handle, so no other thread may be in a call with it."""
        own = {threading.get_ident()}
        with self._changed:
            if self._is_released:
                raise Closed()
            self._is_released = True
            self._changed.wait_for(lambda: own.issuperset(self._users))

    def release(self):
        """Others can have the resource at once."""
        detail = Detail()
        try:
            with self._session._use():
                self._take_from_others()
                is_free = library.apm2_lease_release(byref(self._handle), byref(detail))
        except Closed:
            return  # an earlier call has released it, or the session's end
        if self._owns_session:
            self._session.close()
        _check(is_free, detail)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            self.release()
        except Error:
            if kind is None:  # else the block's own exception says more
                raise


class Session:
    """A connection to the cluster as one actor. All threads may use it; for a process that was
    forked meanwhile it is closed, and the leases stay the parent's."""

    def __init__(self, genesis=None, key=None, ttl=None):
        self._handle = c_void_p()
        self._changed = threading.Condition()
        self._users = []  # threads, once for each call under way
        self._is_closed = False
        self._process = os.getpid()
        detail = Detail()
        ttl = None if ttl is None else _seconds(ttl)
        genesis = genesis or os.environ.get("APM2_CLUSTER")
        key = key or os.environ.get("APM2_KEY")
        if not genesis or not key:
            raise Error("USAGE", "name a genesis file and a key, or set APM2_CLUSTER and APM2_KEY")
        if os.path.isdir(genesis):  # as the command takes it
            genesis = os.path.join(os.fsdecode(genesis), "genesis.json")
        _check(
            library.apm2_session_open(
                os.fsencode(genesis), os.fsencode(key), byref(self._handle), byref(detail)
            ),
            detail,
        )
        if ttl is not None:
            if ttl < 0.001:
                self.close()
                raise ValueError("ttl has to be positive")
            library.apm2_session_set_ttl(self._handle, int(ttl * 1000))

    @contextlib.contextmanager
    def _use(self):
        thread = threading.get_ident()
        with self._changed:
            if self._is_closed or self._process != os.getpid():
                raise Closed()
            self._users.append(thread)
        try:
            yield self._handle
        finally:
            with self._changed:
                self._users.remove(thread)
                self._end_if_unused()

    def _end_if_unused(self):
        if self._is_closed and not self._users and self._handle:
            library.apm2_session_close(byref(self._handle))
            self._changed.notify_all()

    def lease(self, resource, holder=None, wait=60):
        """Takes the resource; waits so many seconds for its present holder."""
        return Lease(self, resource, self._take(resource, holder, wait), False)

    def _take(self, resource, holder, wait):
        if not isinstance(resource, str):
            raise TypeError("the resource's name has to be a string")
        end = time.monotonic() + _seconds(wait)
        wish = Wish(_text(resource), _text(holder), 0)
        pause = PAUSE_S
        while True:
            held = c_void_p()
            detail = Detail()
            with self._use() as handle:
                if library.apm2_lease_take(handle, byref(wish), byref(held), byref(detail)):
                    return held
            is_passing = detail.error in (b"LEASE_CONFLICT", b"LEASE_LOST", b"LEASE_NO_SESSION")
            if not is_passing or time.monotonic() >= end:
                _check(False, detail)
            time.sleep(min(random.uniform(0.5, 1.5) * pause, max(0, end - time.monotonic())))
            pause = min(2 * pause, PAUSE_MAX_S)
            # In short steps: Python handles signals in between.
            is_free = False
            while time.monotonic() < end and not is_free:
                with self._use() as handle:
                    is_free = library.apm2_lease_await(handle, _text(resource), 500)

    def ask(self, verb, timeout=TIMEOUT_S, **args):
        """What is current now: "leases", "capabilities", "actors" or "event_get". An argument
        that the question does not take is ignored, with a warning."""
        _warn_of_unknown(verb, args)
        answer = c_void_p()
        detail = Detail()
        question = Question(_text(verb), _text(json.dumps(args)), int(_seconds(timeout) * 1000))
        with self._use() as handle:
            is_told = library.apm2_session_ask(
                handle, byref(question), byref(answer), byref(detail)
            )
        if not is_told and detail.error == b"DENIED" and verb not in _ARGUMENTS:
            verbs = ", ".join(_ARGUMENTS)
            raise Error("DENIED", f"{verb!r} is not a verb of ask(); the verbs are {verbs}")
        _check(is_told, detail)
        return _parse(answer)

    def follow(self, seq=0, namespace="kernel"):
        """The records of the ledger from this number on, for ever; waits for those to come."""
        while True:
            answer = c_void_p()
            detail = Detail()
            place = Place(_text(namespace), seq, 1000)
            with self._use() as handle:
                is_there = library.apm2_session_record(
                    handle, byref(place), byref(answer), byref(detail)
                )
            if is_there:
                yield _parse(answer)
                seq += 1
            elif detail.error != b"NOT_FOUND":
                _check(False, detail)

    def holder(self, resource):
        """Who holds it now; None: nobody."""
        leases = self.ask("leases", resource=resource)["leases"]
        return leases[0]["holder"] if leases and leases[0]["state"] == "held" else None

    def apply(self, kind, timeout=TIMEOUT_S, **payload):
        """Submits one event of this type and waits until it is applied."""
        detail = Detail()
        event = json.dumps({"type": kind, "payload": payload})
        with self._use() as handle:
            is_applied = library.apm2_session_apply(
                handle, _text(event), int(_seconds(timeout) * 1000), byref(detail)
            )
        _check(is_applied, detail)

    def close(self):
        """Releases all leases of the session. Other threads that wait in it get an Error."""
        if self._process != os.getpid():
            return
        with self._changed:
            self._is_closed = True
            self._end_if_unused()
            # A signal handler may have interrupted a call of this thread: then that ends it.
            while self._handle and threading.get_ident() not in self._users:
                self._changed.wait()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def connect(genesis=None, key=None, ttl=None):
    """A session. If this process dies, others get its leases after `ttl` seconds (10)."""
    return Session(genesis, key, ttl)


def lease(resource, holder=None, wait=60, ttl=None):
    """Takes a lease with a session of its own, which ends with it; see Session.lease."""
    session = connect(ttl=ttl)
    try:
        return Lease(session, resource, session._take(resource, holder, wait), True)
    except BaseException:
        session.close()
        raise
