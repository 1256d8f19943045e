"""The facts of the gateway's own API, from its OpenAPI file.

Other tests hold the gateway to that file, so no request is needed here.
"""

import json

LIMITS = {
    ("minimum", "maximum"): "integer",
    ("minLength", "maxLength"): "string",
    ("minItems", "maxItems"): "array",
}


class Api:
    def __init__(self, path):
        self.document = json.loads(path.read_text())

    def resolved(self, part):
        while "$ref" in part:
            names, part = part["$ref"].split("/")[1:], self.document
            for name in names:
                part = part[name]
        return part

    def schema_facts(self, label, schema, is_request, path=""):
        """A request may not get further required members, and an answer may not lose any."""
        schema = self.resolved(schema)
        kinds = schema.get("type", [])
        for kind in [kinds] if isinstance(kinds, str) else kinds:
            yield f"{label} {path or '.'} is of type {kind}"
        for word in schema.get("enum", []):
            yield f"{label} {path} may be {word}"
        for low, high in LIMITS if is_request else ():
            if schema.get("type") == LIMITS[low, high]:
                bounds = f"{schema.get(low, 0)}..{schema.get(high, 2**64)}"
                yield f"{label} {path or '.'} has {low} to {high} {bounds}"
        required = schema.get("required", [])
        if is_request and "properties" in schema:
            yield " ".join([label, path or ".", "requires", *sorted(required)])
        elif not is_request:
            yield from (f"{label} {path}.{name} is always there" for name in required)
        for name, member in schema.get("properties", {}).items():
            yield f"{label} {path}.{name}"
            yield from self.schema_facts(label, member, is_request, f"{path}.{name}")
        if "items" in schema:
            yield from self.schema_facts(label, schema["items"], is_request, f"{path}[]")
        for choice in schema.get("oneOf", []) + schema.get("anyOf", []):
            yield from self.schema_facts(label, choice, is_request, path)

    def content_facts(self, label, part, is_request):
        for media, content in self.resolved(part).get("content", {}).items():
            yield f"{label} {media}"
            yield from self.schema_facts(label, content.get("schema", {}), is_request)

    def operation_facts(self, label, operation):
        yield f"{label} is {operation['operationId']}"
        parameters = [self.resolved(part) for part in operation.get("parameters", [])]
        required = sorted(part["name"] for part in parameters if part.get("required"))
        yield " ".join([label, "requires parameters", *required])
        for part in parameters:
            where = f"{label} {part['in']} {part['name']}"
            yield from self.schema_facts(where, part["schema"], True)
        yield from self.content_facts(f"{label} takes", operation.get("requestBody", {}), True)
        yield from self.content_facts(f"{label} gives", operation["responses"]["200"], False)

    def facts(self):
        for path, operations in self.document["paths"].items():
            for method, operation in operations.items():
                yield from self.operation_facts(f"api {method.upper()} {path}", operation)
        error = self.document["components"]["schemas"]["Error"]
        yield from self.schema_facts("api error", error, False)


def api_facts(build):
    return set(Api(build.source / "docs/openapi.json").facts())
