"""What the blocking classes and those for asyncio share: everything but the waiting."""

import contextlib
import ctypes
import json
import operator
from collections.abc import Iterator
from typing import Any, NoReturn

from . import _values
from ._errors import Closed, Code, Error
from ._handles import Call, Held, Link
from ._library import LeaseOptions, Place, ProofOptions, Question, library
from ._trust import Trust
from ._values import Duration, Path

# How long a call that has failed waits for its own session to close, before it raises.
CLOSE_AFTER_FAILURE_S = 1.0

# What the library and the nodes read of each question.
_TRUST = ("stale", "confirmed", "trust_node")
_ARGUMENTS = {
    "leases": ("namespace", "resource", "cursor", "queue", *_TRUST),
    "capabilities": ("namespace", "id", "cursor", *_TRUST),
    "actors": ("key", "cursor", *_TRUST),
    "event_get": ("bundle", "namespace", "seq", "by_number", "token", *_TRUST),
    "namespaces": _TRUST,
    "parameters": _TRUST,
}
_RECORD_WAIT_MS = 1000


class _SessionNamespace(str):
    """A default that stands for the session's namespace."""


SESSION_NAMESPACE: str = _SessionNamespace("kernel")


def lease_options(
    resource: str,
    holder: str | None,
    namespace: str | None,
    wait: Duration | None,
    timeout: Duration | None,
) -> LeaseOptions:
    return LeaseOptions(
        size=ctypes.sizeof(LeaseOptions),
        space=_values.optional_text(namespace, "namespace"),
        resource=_values.text(resource, "the resource's name"),
        holder=_values.optional_text(holder, "holder"),
        wait_ms=_values.milliseconds(wait, "wait"),
        timeout_ms=0 if timeout is None else _values.timeout_ms(timeout),
    )


PROOF_PARTY = 1
_PROOF_WHOLE_BUNDLE = 2
_BY_NUMBER = 1 << 62


def lease_proof(resource: str, nonce: str | int | None, party: bool = False) -> ProofOptions:
    return ProofOptions(
        flags=PROOF_PARTY if party else 0,
        resource=_values.text(resource, "the resource's name"),
        nonce=_values.optional_text(str(nonce) if isinstance(nonce, int) else nonce, "nonce"),
    )


def record_proof(
    seq: int, by_number: bool, content: bool, party: bool, whole_bundle: bool
) -> ProofOptions:
    if not 0 <= operator.index(seq) < 2**53:  # ctypes would cut it to 64 bits
        raise Error("BAD_INPUT", "a record's number is at least 0 and below 2^53")
    flags = (PROOF_PARTY if party else 0) | (_PROOF_WHOLE_BUNDLE if whole_bundle else 0)
    seq |= _BY_NUMBER if by_number else 0
    return ProofOptions(seq=seq, with_content=content, flags=flags)


def bundle_proof(bundle: str, content: bool, party: bool) -> ProofOptions:
    return ProofOptions(
        bundle=_values.text(bundle, "the bundle's id"),
        with_content=content,
        flags=PROOF_PARTY if party else 0,
    )


def holder_in(answer: dict[str, Any]) -> str | None:
    leases = answer["leases"]
    return str(leases[0]["holder"]) if leases and leases[0]["state"] == "held" else None


def is_loss(call: Call) -> bool:
    """Whether a finished call of apm2_call_loss tells of a loss, and not of an orderly end."""
    try:
        call.check()
    except Error as error:
        return not isinstance(error, Closed)
    return False


class BaseSession:
    namespace: str
    """Where the session's calls act, unless they name another namespace."""

    def __init__(
        self,
        genesis: Path | None = None,
        key: Path | None = None,
        ttl: Duration | None = None,
        *,
        namespace: str | None = None,
        confirmed: bool = False,
        trust_node: bool = False,
    ) -> None:
        _values.optional_text(namespace, "namespace")
        self._trust = Trust(confirmed, trust_node)
        settings = _values.settings(genesis, key, ttl)
        self.namespace = _values.default_namespace(settings) if namespace is None else namespace
        self._link = Link(settings)
        self._handle = self._link.pointer
        library.apm2_session_set_reads(self._handle, self._trust.reads)

    @property
    def outage(self) -> str | None:
        """None, unless fewer validators than a quorum have answered for a few seconds. Then it says
        why, and what to do. The session keeps looking for them. Does not wait."""
        return self._link.outage()

    def _namespace(self, named: str | None) -> str:
        return self.namespace if named is None or named is SESSION_NAMESPACE else named

    def _start_ask(
        self, call: Call, verb: str, timeout: Duration | None, args: dict[str, object]
    ) -> None:
        known = _ARGUMENTS.get(verb)
        for name in args:
            if known is not None and name not in known:
                raise TypeError(
                    f"ask({verb!r}) has no argument {name!r}; it takes {', '.join(known)}"
                )
        if self.namespace != "kernel" and "namespace" in (known or ()) and "bundle" not in args:
            args = {"namespace": self.namespace, **args}
        question = Question(
            _values.text(verb, "verb"), json.dumps(args).encode(), _values.timeout_ms(timeout)
        )
        call.start(self._handle, library.apm2_call_ask, question)

    def _answer(self, call: Call, verb: str) -> dict[str, Any]:
        try:
            return self._trust.review(call.answer())
        except Error as error:
            if Code.of(error.name) is not Code.DENIED or verb in _ARGUMENTS:
                raise
        verbs = ", ".join(_ARGUMENTS)
        raise Error("DENIED", f"{verb!r} is not a verb of ask(); the verbs are {verbs}")

    def _start_record(self, call: Call, seq: int, by_number: bool, namespace: str | None) -> None:
        seq |= _BY_NUMBER if by_number else 0
        place = Place(_values.text(self._namespace(namespace), "namespace"), seq, _RECORD_WAIT_MS)
        call.start(self._handle, library.apm2_call_record, place)

    def _record(self, call: Call) -> dict[str, Any] | None:
        """None: it does not exist yet."""
        try:
            return self._trust.review(call.answer())
        except Error as error:
            if Code.of(error.name) is not Code.NOT_FOUND:
                raise
        return None

    def _start_proof(
        self, call: Call, options: ProofOptions, namespace: str | None, timeout: Duration | None
    ) -> None:
        options.size = ctypes.sizeof(ProofOptions)
        options.space = _values.text(self._namespace(namespace), "namespace")
        options.timeout_ms = _values.timeout_ms(timeout)
        call.start(self._handle, library.apm2_call_proof, options)

    def _start_apply(
        self, call: Call, kind: str, timeout: Duration | None, payload: dict[str, object]
    ) -> None:
        event = json.dumps({"type": kind, "namespace": self.namespace, "payload": payload})
        call.start(
            self._handle, library.apm2_call_apply, event.encode(), _values.timeout_ms(timeout)
        )

    def __reduce__(self) -> NoReturn:
        raise TypeError("a session cannot be copied or pickled; each process opens its own")


class BaseLease:
    resource: str
    namespace: str
    token: int
    """The fencing token. A later holder of the resource has a higher one."""

    def __init__(self, held: Held, options: LeaseOptions) -> None:
        self._held = held
        self.resource = options.resource.decode()
        self.namespace = (options.space or b"kernel").decode()

    @property
    def seconds_left(self) -> float:
        """For so long nobody else gets the resource; 0: the lease is lost. Does not wait. That
        somebody else released it shows within a third of the session's ttl."""
        return self._held.left_ms() / 1000

    def _is_lost(self) -> bool:
        """Whether it has ended although the program has neither released it nor closed it."""
        return bool(self._held.pointer) and not self._held.link.is_closed and self.seconds_left == 0

    def _start_take(self, call: Call, options: LeaseOptions) -> None:
        call.start(self._held.link.pointer, library.apm2_call_take, options)

    def _accept(self, call: Call) -> None:
        call.hand_over(self._held)
        self.token = self._held.token()

    @contextlib.contextmanager
    def _lost_if_closed(self) -> Iterator[None]:
        try:
            yield
        except Closed:
            is_inherited = self._held.link.is_inherited
            fate = "belongs to the process that forked this one" if is_inherited else "was released"
            raise Error("LEASE_LOST", f"the lease on {self.resource} {fate}") from None

    def _start_check(self, call: Call, timeout: Duration | None) -> None:
        ms = 0 if timeout is None else _values.timeout_ms(timeout)
        call.start(self._held.pointer, library.apm2_call_check, ms)

    def _start_release(self, call: Call, timeout_ms: int) -> None:
        call.start(self._held.pointer, library.apm2_call_release, timeout_ms)

    def _start_loss(self, call: Call) -> None:
        call.start(self._held.pointer, library.apm2_call_loss)

    def __repr__(self) -> str:
        token = getattr(self, "token", None)
        return f"<apm2 lease on {self.resource}, token {token}, {self.seconds_left:.1f} s left>"

    def __reduce__(self) -> NoReturn:
        raise TypeError("a lease cannot be copied or pickled; pass its token instead")


class BaseElection[S: BaseSession, L: BaseLease]:
    def __init__(
        self,
        session: S,
        resource: str,
        holder: str | None = None,
        *,
        namespace: str | None = None,
    ) -> None:
        self._session = session
        self._resource = resource
        self._holder = holder
        self._namespace = namespace
        self._lease: L | None = None

    @property
    def is_leader(self) -> bool:
        """Whether this candidate leads now. Does not wait."""
        lease = self._lease
        return lease is not None and lease.seconds_left > 0
