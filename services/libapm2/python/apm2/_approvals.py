"""Requests that k of n keys approve. Results are dicts, as `apm2 approval show --json` prints."""

import enum
import json
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Protocol

from . import _values
from ._base import BaseSession
from ._handles import Call
from ._library import ApprovalTask, library
from ._objects import Request, _awaitable, _blocking, _hex
from ._values import Duration

type Approval = dict[str, Any]

_Verb = enum.IntEnum(
    "_Verb", "GET LIST REQUEST APPROVE DENY USE WITHDRAW RETRACT CANCEL POLICIES", start=0
)


class _Act(Protocol):
    def __call__(
        self,
        requests: Requests,
        /,
        id: str,
        *,
        reason: str | None = None,
        digest: str | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Approval]: ...


def _act(verb: _Verb, text: str) -> _Act:
    def act(
        requests: Requests,
        /,
        id: str,
        *,
        reason: str | None = None,
        digest: str | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Approval]:
        task = requests.task(
            verb, namespace, timeout, reason=reason, digest=digest, request_id=request_id
        )
        task.id = _values.text(id, "the request's id")
        return Request(library.apm2_call_approval, task, Call.answer)

    act.__name__, act.__doc__ = verb.name.lower(), text
    return act


class Requests:
    """The calls of `session.approvals`, without the waiting."""

    def __init__(self, session: BaseSession) -> None:
        self._session = session

    def task(
        self, verb: _Verb, namespace: str | None, timeout: Duration | None, **texts: str | None
    ) -> ApprovalTask:
        return ApprovalTask(
            verb=verb,
            space=_values.text(self._session._namespace(namespace), "namespace"),
            timeout_ms=_values.timeout_ms(timeout),
            **{name: _values.optional_text(text, name) for name, text in texts.items()},
        )

    def request(
        self,
        policy: str,
        payload: Mapping[str, object],
        *,
        ttl: Duration | None = None,
        request_id: str | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Approval]:
        """Asks for an approval of the payload, usually {"action": {...}, "reason": "..."}. The
        same payload and `request_id` give the same request."""
        if not isinstance(payload, Mapping):
            raise TypeError('the payload has to be a dict, as in {"action": {...}}')
        task = self.task(_Verb.REQUEST, namespace, timeout, request_id=request_id)
        task.policy = _values.text(policy, "policy")
        task.payload = json.dumps(dict(payload), default=_hex, ensure_ascii=False).encode()
        task.ttl_ms = 0 if ttl is None else max(_values.milliseconds(ttl, "ttl"), 1)
        return Request(library.apm2_call_approval, task, Call.answer)

    def get(
        self, id: str, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Request[Approval]:
        """The request with each vote and its reason, also from the ledger. Raises NOT_FOUND."""
        task = self.task(_Verb.GET, namespace, timeout)
        task.id = _values.text(id, "the request's id")
        return Request(library.apm2_call_approval, task, Call.answer)

    def wait(
        self, id: str, *, namespace: str | None = None, timeout: Duration | None = None
    ) -> Request[Approval]:
        """The request once it is no longer pending. Outlasts outages. TIMED_OUT leaves it open."""
        task = self.task(_Verb.GET, namespace, timeout)
        task.id = _values.text(id, "the request's id")
        return Request(library.apm2_call_approval_wait, task, Call.answer)

    def list(
        self,
        policy: str | None = None,
        *,
        state: str | None = None,
        ended: bool = False,
        history: bool = False,
        since: Duration | None = None,
        namespace: str | None = None,
        timeout: Duration | None = 30,
    ) -> Request[Sequence[Approval]]:
        """The pending and approved requests, with `ended` all, or only those in `state`.
        `history` adds those that are only left in the ledger, and `since` those of them that ended
        within that time."""

        def read(call: Call) -> Sequence[Approval]:
            return [one for one in call.answer()["approvals"] if state in (None, one["state"])]

        task = self.task(_Verb.LIST, namespace, timeout, policy=policy)
        task.includes_ended = ended or state is not None
        task.includes_history = history or since is not None
        if since is not None:
            seconds = (_values.milliseconds(since, "since") + 999) // 1000
            task.since_s = min(max(seconds, 1), 2**32 - 1)
        return Request(library.apm2_call_approval, task, read)

    def policies(
        self, *, namespace: str | None = None, timeout: Duration | None = 30
    ) -> Request[Sequence[dict[str, Any]]]:
        """The policies with their voters and pending changes."""
        task = self.task(_Verb.POLICIES, namespace, timeout)
        return Request(library.apm2_call_approval, task, lambda call: call.answer()["policies"])

    approve = _act(_Verb.APPROVE, "Votes yes. An id that is not `bound` needs the `digest`.")
    deny = _act(_Verb.DENY, "Votes no, also in place of an earlier yes.")
    retract = _act(_Verb.RETRACT, "Takes a yes back, until the request is used.")
    cancel = _act(_Verb.CANCEL, "Stops an approved request before it is used.")
    use = _act(_Verb.USE, "Succeeds once, for the requester. Carry out the action afterwards.")
    withdraw = _act(_Verb.WITHDRAW, "Takes back a request of this session's key.")


class BaseApprovals:
    def __init__(self, session: BaseSession, wait: Callable[[Call], Any]) -> None:
        self._session = session
        self._requests = Requests(session)
        self._wait = wait


class Approvals(BaseApprovals):
    """`session.approvals`. f + 1 validators confirm every result."""

    request = _blocking(Requests.request)
    get = _blocking(Requests.get)
    wait = _blocking(Requests.wait)
    list = _blocking(Requests.list)
    policies = _blocking(Requests.policies)
    approve = _blocking(Requests.approve)
    deny = _blocking(Requests.deny)
    retract = _blocking(Requests.retract)
    cancel = _blocking(Requests.cancel)
    use = _blocking(Requests.use)
    withdraw = _blocking(Requests.withdraw)


class AsyncApprovals(BaseApprovals):
    """The same for asyncio."""

    request = _awaitable(Requests.request)
    get = _awaitable(Requests.get)
    wait = _awaitable(Requests.wait)
    list = _awaitable(Requests.list)
    policies = _awaitable(Requests.policies)
    approve = _awaitable(Requests.approve)
    deny = _awaitable(Requests.deny)
    retract = _awaitable(Requests.retract)
    cancel = _awaitable(Requests.cancel)
    use = _awaitable(Requests.use)
    withdraw = _awaitable(Requests.withdraw)
