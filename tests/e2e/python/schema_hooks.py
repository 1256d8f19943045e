"""For schemathesis: ends watches and waits at once, which would otherwise last up to a day, and
keeps the caller from revoking itself."""

import json

import schemathesis

WAIT_MAX_MS = 86400000
POLL_MAX_MS = 10000


def is_long_wait(value):
    is_number = type(value) is int or (
        isinstance(value, str) and value.isascii() and value.isdigit()
    )
    return is_number and 20 < int(value) <= WAIT_MAX_MS


@schemathesis.hook
def before_call(context, case, kwargs):
    if isinstance(case.body, dict) and is_long_wait(case.body.get("wait_ms")):
        case.body["wait_ms"] = 20 if type(case.body["wait_ms"]) is int else "20"
    if case.path == "/v1/capabilities/revoke" and isinstance(case.body, dict):
        if str(case.body.get("id")).startswith("gateway-tester-"):
            case.body["id"] = "another"
    is_stream = case.path.startswith(("/v1/watch/", "/v1/history"))
    query = case.query or {}
    if is_stream and (query.get("for_ms") in (None, []) or is_long_wait(query["for_ms"])):
        case.query = {**query, "for_ms": 0}
    if case.path == "/v1/observations/watch":
        wait = query.get("wait_ms")
        if wait in (None, []) or (is_long_wait(wait) and int(wait) <= POLL_MAX_MS):
            case.query = {**query, "wait_ms": 20}


@schemathesis.deserializer("application/x-ndjson")
def first_line(context, response):
    """The file describes one line of a stream."""
    return [json.loads(line) for line in response.content.splitlines()][0]
