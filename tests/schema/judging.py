"""Asks our validator, through the program of judge.c, about plain JSON Schemas."""

import json
import os
import subprocess


def wrap(schema):
    """A definition whose only payload has one field, so that the schema may be of any type."""
    if "$ref" in json.dumps(schema):
        schema = {"$id": "v"} | schema  # its references start from here
    payload = {"properties": {"v": schema}}
    return {"type": "t", "steps": {"t.Step": {"to": "none", "payload": payload}}}


class Judge:
    def __init__(self):
        program = os.environ.get("SCHEMA_JUDGE", "build/tests/schema/schema_judge")
        self.process = subprocess.Popen(
            [program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8"
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.communicate()
        assert self.process.returncode == 0, f"the judge ended with {self.process.returncode}"

    def ask(self, schema, values=(), **more):
        question = {"definition": wrap(schema), "payloads": [{"v": v} for v in values], **more}
        self.process.stdin.write(json.dumps(question) + "\n")
        self.process.stdin.flush()
        answer = self.process.stdout.readline()
        assert answer, f"the judge crashed on {json.dumps(question)}"
        return json.loads(answer)

    def compare(self, older, newer, values=()):
        """The values are judged by the newer schema."""
        return self.ask(newer, values, older=wrap(older))
