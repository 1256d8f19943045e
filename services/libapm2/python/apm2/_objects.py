"""Objects and the steps of registered types: everything but the waiting."""

import base64
import ctypes
import dataclasses
import functools
import json
import operator
from collections.abc import Callable, Coroutine, Iterable, Mapping, Sequence
from typing import Any, Concatenate

from . import _values, _watch
from ._base import PROOF_PARTY, BaseLease, BaseSession
from ._errors import Error
from ._handles import Call, Link
from ._library import Change, Expectation, ProofOptions, Selection, Step, Transaction, library
from ._values import Duration

type Value = bytes | bytearray | memoryview | str


@dataclasses.dataclass(frozen=True)
class Object:
    """An object as it was when it was read."""

    name: str
    value: bytes
    """Empty for a typed object, and in a list without values."""
    revision: int
    created_revision: int
    changes: int
    lease: str | None = None
    """The resource of the lease with which it ends."""
    type: str | None = None
    state: str | None = None
    data: dict[str, Any] | None = None
    """What the steps of a typed object have stored."""

    @property
    def text(self) -> str:
        """The value as UTF-8."""
        return self.value.decode()


class ObjectList(list[Object]):
    """Objects in the order of their names, as of one revision."""

    revision: int
    """A watch that starts at the next revision continues the list."""
    total: int
    """How many objects were selected, whatever the limit was."""


def _value_in(fields: dict[str, Any]) -> bytes:
    if "value_base64" in fields:
        return base64.b64decode(fields["value_base64"])
    return str(fields.get("value", "")).encode()


def _object(fields: dict[str, Any]) -> Object:
    known = {field.name: fields.get(field.name) for field in dataclasses.fields(Object)}
    arguments: dict[str, Any] = {**known, "value": _value_in(fields)}
    return Object(**arguments)


def _list_of(call: Call) -> ObjectList:
    answer = call.answer()
    objects = ObjectList(map(_object, answer["objects"]))
    objects.revision, objects.total = answer["revision"], answer["count"]
    return objects


def _first_of(call: Call) -> Object | None:
    return next(iter(_list_of(call)), None)


def _revision_of(call: Call) -> int:
    call.check()
    return int(call.link.use(call.pointer, library.apm2_call_revision, call.pointer))


def _with_object(item: dict[str, Any]) -> dict[str, Any]:
    item["object"] = _object(item) if item["change"] in ("present", "put") else None
    return item


def _number(value: int, what: str) -> int:
    if not 0 <= operator.index(value) < 2**63:  # ctypes would cut it to 64 bits
        raise Error("BAD_INPUT", f"{what} is at least 0 and below 2^63")
    return value


def _name(name: str) -> bytes:
    return _values.text(name, "an object's name")


def _bytes(value: Value) -> bytes:
    if isinstance(value, str):
        return value.encode()
    if not isinstance(value, bytes | bytearray | memoryview):
        raise TypeError(f"a value has to be bytes or a string, not {type(value).__name__}")
    return bytes(value)


def _hex(value: object) -> str:
    if not isinstance(value, bytes | bytearray):
        raise TypeError(f"a payload cannot hold {type(value).__name__}")
    return value.hex()


def _lease_fields(lease: BaseLease | str | None) -> dict[str, bytes | None]:
    """A Lease stands for its own grant, and the library finds that of a resource's name."""
    if not isinstance(lease, BaseLease):
        return {"lease": _values.optional_text(lease, "lease")}
    with lease._lost_if_closed():
        return {"lease": lease.resource.encode(), "lease_id": lease._held.id()}


def _array(kind: type[ctypes.Structure], items: Sequence[ctypes.Structure]) -> Any:
    return (kind * len(items))(*items)


@dataclasses.dataclass(frozen=True)
class Request[T]:
    """A call that is still to be started, and what reads its result."""

    function: Callable[..., Any]
    options: ctypes.Structure
    read: Callable[[Call], T]

    def start(self, call: Call) -> None:
        call.start(call.link.pointer, self.function, self.options)


class Requests:
    """The calls of `session.objects`. Each module of the package adds its way of waiting."""

    def __init__(self, session: BaseSession) -> None:
        self._session = session

    def _options[T](self, kind: type[T], namespace: str | None, timeout: Duration | None) -> T:
        options: Any = kind()
        options.size = ctypes.sizeof(options)
        options.space = _values.text(self._session._namespace(namespace), "namespace")
        options.timeout_ms = _values.timeout_ms(timeout)
        result: T = options
        return result

    def change(
        self,
        *,
        expect: Mapping[str, int] | None = None,
        put: Mapping[str, Value] | None = None,
        delete: Iterable[str] = (),
        lease: BaseLease | str | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[int]:
        """Changes up to 128 objects if each name in `expect` has that revision; 0 means absent.
        Returns their new revision. Otherwise nothing changes, and it raises REVISION_MISMATCH.

        The objects of `put` end with `lease`. After UNDECIDED the change may still take effect;
        a repeat with the same `request_id` does so only once.
        """
        if isinstance(delete, str):
            raise TypeError("delete has to be a list of names, not one string")
        expectations = [
            Expectation(_name(name), _number(revision, "a revision"))
            for name, revision in (expect or {}).items()
        ]
        values = {_name(name): _bytes(value) for name, value in (put or {}).items()}
        changes = [
            Change(name=name, value=value, value_size=len(value), **_lease_fields(lease))
            for name, value in values.items()
        ]
        changes += [Change(name=_name(name), is_delete=True) for name in delete]
        options = self._options(Transaction, namespace, timeout)
        options.expectations = _array(Expectation, expectations)
        options.n_expectations = len(expectations)
        options.changes, options.n_changes = _array(Change, changes), len(changes)
        options.request_id = _values.optional_text(request_id, "request_id")
        return Request(library.apm2_call_change, options, _revision_of)

    def put(
        self,
        name: str,
        value: Value,
        *,
        if_revision: int | None = None,
        lease: BaseLease | str | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[int]:
        """Stores the value, and returns its revision. See `change` for the other arguments."""
        return self.change(
            expect=None if if_revision is None else {name: if_revision},
            put={name: value},
            lease=lease,
            request_id=request_id,
            namespace=namespace,
            timeout=timeout,
        )

    def delete(
        self,
        name: str,
        *,
        if_revision: int | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[int]:
        """Deletes the object if it exists, and returns the revision of that."""
        return self.change(
            expect=None if if_revision is None else {name: if_revision},
            delete=[name],
            request_id=request_id,
            namespace=namespace,
            timeout=timeout,
        )

    def step(
        self,
        name: str,
        event: str,
        data: Mapping[str, object] | None = None,
        *,
        state: str | None = None,
        ttl: Duration | None = None,
        if_revision: int | None = None,
        lease: BaseLease | str | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[int]:
        """Takes a step of the object's registered type, and returns its revision. The text of a
        rejection names the field, or the state that the object is in.

        `state` chooses among the step's targets, and `ttl` makes the new state lapse sooner.
        """
        if isinstance(data, (str, bytes)):
            raise TypeError("a step's data have to be a dict; read JSON text with json.loads")
        options = self._options(Step, namespace, timeout)
        options.name, options.event = _name(name), _values.text(event, "event")
        options.payload = json.dumps(dict(data or {}), default=_hex, ensure_ascii=False).encode()
        options.state = _values.optional_text(state, "state")
        options.ttl_ms = 0 if ttl is None else max(_values.milliseconds(ttl, "ttl"), 1)
        options.has_condition = if_revision is not None
        options.if_revision = _number(if_revision or 0, "a revision")
        options.request_id = _values.optional_text(request_id, "request_id")
        for field, value in _lease_fields(lease).items():
            setattr(options, field, value)
        return Request(library.apm2_call_step, options, _revision_of)

    def get(
        self, name: str, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Request[Object | None]:
        """The object, or None if it does not exist."""
        options = self._options(Selection, namespace, timeout)
        options.name, options.skips_revision = _name(name), True
        return Request(library.apm2_call_list, options, _first_of)

    def list(
        self,
        prefix: str | None = None,
        *,
        start: str | None = None,
        stop: str | None = None,
        lease: str | None = None,
        limit: int | None = None,
        values: bool = True,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[ObjectList]:
        """The objects below a prefix, or from the name `start` to before `stop`. With `lease`,
        only those that end with the lease of that resource."""
        options = self._options(Selection, namespace, timeout)
        options.prefix = _values.optional_text(prefix, "prefix")
        options.start = _values.optional_text(start, "start")
        options.stop = _values.optional_text(stop, "stop")
        options.lease = _values.optional_text(lease, "lease")
        options.limit = _number(limit or 0, "limit")
        options.only_counts = limit == 0
        options.omits_values = not values
        return Request(library.apm2_call_list, options, _list_of)

    def prove(
        self,
        name: str,
        nonce: str | int | None = None,
        *,
        namespace: str | None = None,
        timeout: Duration | None = 10,
        without_voters: bool = False,
        party: bool = False,
    ) -> Request[str]:
        """A proof of the object as it is now, or of its absence, as the text of its file. `nonce`
        is the verifier's. apm2_proof.verify checks it, with genesis alone. `without_voters` gives
        the proof of an approval a form without its requester and voters. `party` adds who
        wrote it, or who asked and voted, for verifiers newer than 0.4.0."""
        options = self._options(ProofOptions, namespace, timeout)
        options.without_voters = without_voters
        options.flags = PROOF_PARTY if party else 0
        options.object = _name(name)
        options.nonce = _values.optional_text(None if nonce is None else str(nonce), "nonce")
        return Request(library.apm2_call_proof, options, Call.text)


class BaseObjects[W: _watch.BaseWatch]:
    """`wait` waits for a call, and `watch` makes a watch, each in its module's way."""

    def __init__(
        self,
        session: BaseSession,
        wait: Callable[[Call], Any],
        watch: Callable[[Link, _watch.Plan], W],
    ) -> None:
        self._requests = Requests(session)
        self._session = session
        self._wait = wait
        self._new_watch = watch

    def watch(
        self,
        name: str | None = None,
        *,
        prefix: str | None = None,
        start: int | str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = None,
        max_lag: Duration | None = 30,
    ) -> W:
        """The present object, or all below a prefix, and then each change. An item's "object" is
        an Object, or None if it tells of an absence. With a cursor or a revision as `start`, only
        the changes from there on come. See Session.watch for the other arguments."""
        plan = self._plan(namespace, name, prefix, start)
        return self._new_watch(self._session._link, _watch.limited(plan, timeout, max_lag))

    def history(
        self, name: str, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> W:
        """All changes of the object that are not pruned, up to the newest."""
        plan = self._plan(namespace, name, None, "oldest")
        plan.options.ends_at_newest = True
        return self._new_watch(self._session._link, _watch.limited(plan, timeout, 30))

    def _plan(
        self, namespace: str | None, name: str | None, prefix: str | None, start: int | str | None
    ) -> _watch.Plan:
        plan = _watch.of_leases(self._session._namespace(namespace), name, prefix, start)
        return plan._replace(open=library.apm2_watch_objects, finish=_with_object)


def _blocking[T, **P](
    make: Callable[Concatenate[Any, P], Request[T]],
) -> Callable[Concatenate[Any, P], T]:
    @functools.wraps(make)
    def method(self: Any, /, *args: P.args, **keywords: P.kwargs) -> T:
        request = make(self._requests, *args, **keywords)
        with Call(self._session._link) as call:
            request.start(call)
            self._wait(call)
            return request.read(call)

    return method


def _awaitable[T, **P](
    make: Callable[Concatenate[Any, P], Request[T]],
) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]:
    @functools.wraps(make)
    async def method(self: Any, /, *args: P.args, **keywords: P.kwargs) -> T:
        request = make(self._requests, *args, **keywords)
        with Call(self._session._link) as call:
            request.start(call)
            await self._wait(call)
            return request.read(call)

    return method


class Objects[W: _watch.BaseWatch](BaseObjects[W]):
    """`session.objects`: named values with revisions. f + 1 validators confirm every result."""

    put = _blocking(Requests.put)
    delete = _blocking(Requests.delete)
    change = _blocking(Requests.change)
    step = _blocking(Requests.step)
    get = _blocking(Requests.get)
    list = _blocking(Requests.list)
    prove = _blocking(Requests.prove)


class AsyncObjects[W: _watch.BaseWatch](BaseObjects[W]):
    """The same for asyncio. A write that was sent may take effect although it is cancelled."""

    put = _awaitable(Requests.put)
    delete = _awaitable(Requests.delete)
    change = _awaitable(Requests.change)
    step = _awaitable(Requests.step)
    get = _awaitable(Requests.get)
    list = _awaitable(Requests.list)
    prove = _awaitable(Requests.prove)
