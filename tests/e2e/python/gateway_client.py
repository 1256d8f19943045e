"""A client of the gateway's native API, which checks each answer against docs/openapi.json.

GATEWAYS lists the gateways' URLs with blanks. APM2_BIN and APM2_CLUSTER name the command and the
cluster.
"""

import functools
import http.client
import json
import os
import pathlib
import subprocess
import time
import unittest
import urllib.parse

import jsonschema

ROOT = pathlib.Path(__file__).resolve().parents[3]
OPENAPI = json.loads((ROOT / "docs/openapi.json").read_text())
GATEWAYS = os.environ["GATEWAYS"].split()
PATIENCE_S = int(os.environ.get("E2E_PATIENCE_S", 90))
# In the sets `main` and `ci`, this replaces the commands' own time-outs.
PATIENT = [f"--timeout={PATIENCE_S}s"] if "E2E_PATIENCE_S" in os.environ else []

succeeded = set()
"""The paths that have answered with 200."""


def command(*words, stdin=None):
    done = subprocess.run(
        [os.environ["APM2_BIN"], *PATIENT, *map(str, words)],
        input=stdin,
        capture_output=True,
        text=True,
        timeout=2 * PATIENCE_S,
    )
    assert done.returncode == 0, f"{words}: {done.stderr}"
    return done.stdout


def add_caller(name, *options):
    """Returns its token."""
    return json.loads(command("gateway", "add", name, "--json", *options))["token"]


def strict(part):
    """The same as plain JSON Schema, in which an answer may have no member that is not listed."""
    if isinstance(part, list):
        return [strict(item) for item in part]
    if not isinstance(part, dict):
        return part
    if "$ref" in part:
        section, name = part["$ref"].split("/")[2:]
        return strict(OPENAPI["components"][section][name])
    schema = {name: strict(value) for name, value in part.items()}
    if schema.get("type") == "object" and "properties" in schema:
        schema["additionalProperties"] = False
    if schema.get("nullable") is True:
        schema["type"] = [schema["type"], "null"]
    return schema


@functools.cache
def validator_of(method, path, status, media_type):
    response = strict(OPENAPI["paths"][path][method.lower()]["responses"][str(status)])
    return jsonschema.Draft4Validator(response["content"][media_type]["schema"])


class Refused(Exception):
    def __init__(self, status, body):
        super().__init__(status, body)
        self.status, self.body = status, body


class Request:
    """A request that has been sent."""

    def __init__(self, connection, method, path):
        self.connection, self.method, self.path = connection, method, path
        self.response = self.validator = None

    def _begin(self):
        self.response = self.connection.getresponse()
        media_type = self.response.getheader("Content-Type")
        self.validator = validator_of(self.method, self.path, self.response.status, media_type)
        if self.response.status != 200:
            with self:
                raise Refused(self.response.status, self._checked(self.response.read()))
        succeeded.add(self.path)

    def _checked(self, text):
        body = json.loads(text)
        errors = [error.message for error in self.validator.iter_errors(body)]
        assert not errors, f"{self.path}: {errors} in {body}"
        return body

    def answer(self):
        with self:
            self._begin()
            return self._checked(self.response.read())

    def line(self):
        """The next line of a stream; None at its end."""
        if self.response is None:
            self._begin()
        text = self.response.readline()
        return self._checked(text) if text else None

    def item(self):
        while (line := self.line()).get("notice") == "progress":
            pass
        return line

    def items(self):
        """All items of a stream that ends."""
        with self:
            lines = list(iter(self.line, None))
        assert lines[-1].get("notice") == "end", lines[-1]
        return [line for line in lines if "notice" not in line]

    def hang_up(self):
        if self.response is not None:
            self.response.close()
        self.connection.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.hang_up()


class Client:
    def __init__(self, url, token=None):
        self.url, self.token = url, token

    def send(self, method, path, query=None, body=None, key=None):
        connection = http.client.HTTPConnection(self.url.split("//")[1], timeout=PATIENCE_S)
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        if key is not None:
            headers["Idempotency-Key"] = key
        texts = {n: str(v).lower() if isinstance(v, bool) else v for n, v in (query or {}).items()}
        connection.request(method, f"/v1/{path}?{urllib.parse.urlencode(texts)}", body, headers)
        return Request(connection, method, f"/v1/{path}")

    def start(self, path, /, key=None, **members):
        return self.send("POST", path, body=json.dumps(members), key=key)

    def post(self, path, /, key=None, **members):
        return self.start(path, key, **members).answer()

    def get(self, path, /, **query):
        return self.send("GET", path, query).answer()

    def watch(self, path, /, start=None, **query):
        return self.send("GET", path, query if start is None else {**query, "from": start})


def grant_name(grant):
    return {"resource": grant["resource"], "lease_id": grant["lease_id"]}


class Case(unittest.TestCase):
    """`self.name` belongs to this test alone. `self.one` and `self.two` are different gateways."""

    maxDiff = None

    def setUp(self):
        self.name = self.id().rsplit(".test_", 1)[1]
        self.one, self.two = Client(GATEWAYS[0]), Client(GATEWAYS[1])

    def until(self, condition, what):
        end = time.monotonic() + PATIENCE_S
        while not (result := condition()):
            self.assertLess(time.monotonic(), end, f"waited in vain for {what}")
            time.sleep(0.02)
        return result

    def refused(self, status, code, call, /, *args, **keywords):
        """Returns the error's body."""
        with self.assertRaises(Refused) as caught:
            call(*args, **keywords)
        refusal = caught.exception
        self.assertEqual((refusal.status, refusal.body["code"]), (status, code), refusal.body)
        return refusal.body

    def acquire(self, resource=None, **members):
        members = {"resource": resource or self.name, "ttl_ms": 600000, **members}
        return self.one.post("leases/acquire", **members)

    def until_waiters(self, *holders):
        def are_waiting():
            queue = self.one.get("lease", resource=self.name)["queue"]
            return tuple(waiter["holder"] for waiter in queue) == holders

        self.until(are_waiting, f"the queue {holders}")

    def caller(self, name, *options):
        """A client of the first gateway for a new caller, once the gateways know it."""
        token = add_caller(name, *options)

        def is_known(url):
            try:
                return Client(url, token).get("caller")
            except Refused:
                return False

        self.until(lambda: all(map(is_known, GATEWAYS[:2])), f"the caller {name}")
        return Client(GATEWAYS[0], token)
