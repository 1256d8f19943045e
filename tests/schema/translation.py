#!/usr/bin/env python3
"""Gives `apm2 schema check` schemas as people have them. APM2_BIN names the command."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest
from typing import Any

APM2 = os.path.abspath(os.environ.get("APM2_BIN", "build/services/cli/apm2"))
API = """
openapi: 3.0.3
x-text: &text {type: string, maxLength: 9}
components:
  schemas:
    Visit:
      properties:
        country: {<<: *text, enum: [no, se], nullable: true}
        fee: {$ref: 'shared/money.json#/definitions/Fee'}
        day: {type: string, format: date, example: 2027-01-04}
"""
MONEY = {
    "$schema": "http://json-schema.org/draft-04/schema#",
    "definitions": {
        "Fee": {"minimum": 0, "exclusiveMinimum": True, "multipleOf": 0.01, "maximum": 2**64 - 1}
    },
}


def field(schema: object) -> dict[str, Any]:
    return {"properties": {"v": schema}}


def doubling(levels: int) -> dict[str, Any]:
    below = ({"$ref": f"#/$defs/{i + 1}"} for i in range(levels))
    shared = {str(i): {"properties": {"a": one, "b": one}} for i, one in enumerate(below)}
    return {"$ref": "#/$defs/0", "$defs": shared | {str(levels): {"type": "integer"}}}


class Translation(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def save(self, content: object, name: str = "s.json") -> str:
        path = self.folder / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(content if isinstance(content, str) else json.dumps(content))
        return str(path)

    def check(self, code: int, *arguments: str) -> Any:
        command = [APM2, "schema", "check", "--json", *arguments]
        result = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, code, result.stderr)
        return json.loads(result.stdout or result.stderr)

    def verdicts(self, path: str, good: object, *bad: object) -> Any:
        for data in (*bad, good):
            event = {"type": "record.Put", "payload": {"resource": "r", "data": data}}
            result = self.check(0 if data is good else 1, path, json.dumps(event))
        return result

    def refusal(self, content: object, pattern: str, name: str = "s.json") -> None:
        self.assertRegex(self.check(64, self.save(content, name))["message"], pattern)

    def test_openapi_in_yaml_with_another_file(self) -> None:
        self.save(MONEY, "shared/money.json")
        path = self.save(API, "api.yaml") + "#/components/schemas/Visit"
        self.verdicts(path, {"country": "no", "fee": 19.99}, {"fee": 0}, {"fee": 19.999})
        result = self.verdicts(path, {"country": None, "day": "?"}, {"country": False})
        self.assertIn('`format` "date" is not checked', [n["what"] for n in result["notes"]])
        self.refusal(API, "name one of its schemas", "api.yaml")

    def test_optional_fields_need_no_new_rules(self) -> None:
        optional = field({"anyOf": [{"$ref": "#/$defs/C"}, {"type": "null"}], "default": None})
        path = self.save(optional | {"$defs": {"C": {"type": "string", "enum": ["EUR"]}}})
        self.assertEqual(self.verdicts(path, {"v": None}, {"v": "X"})["rules_version"], 3)

    def test_catalogue_names_its_files_by_id(self) -> None:
        self.save({"$id": "parts/n.json", "type": "integer"}, "parts/n.json")
        for reference in ("parts/n.json", "https://a.example/parts/n"):
            event = field({"$ref": reference}) | {"$id": "https://a.example/events/e"}
            self.verdicts(self.save(event, "events/e.json"), {"v": 1}, {"v": "1"})

    def test_large_schemas_are_shared_whatever_their_order(self) -> None:
        good, bad = 1, "1"
        for _ in range(11):
            good, bad = {"a": good}, {"b": bad}
        result = self.verdicts(self.save(doubling(11)), good, bad)
        self.assertLess(result["bytes"], 2000)
        mirrored = json.dumps(doubling(11)).replace('"a"', '"c"').replace('"b"', '"a"')
        again = self.check(0, self.save(mirrored.replace('"c"', '"b"')))
        self.assertEqual(again["digest"], result["digest"])

    def test_all_refusals_come_at_once(self) -> None:
        fields = {"a": {"pattern": r"(a)\1"}, "b": {"$ref": "https://a.example/b"}, "c": "string"}
        path = self.save({"requird": ["a"], "properties": fields, "d": {"type": "string"}})
        places = {cause.split(": ")[0] for cause in self.check(64, path)["causes"]}
        below = {f"#.properties.{place}" for place in ("a.pattern", "b.$ref", "c")}
        self.assertEqual(places, {"#.requird", "#.d"} | below)

    def test_unbounded_input_is_refused_at_its_place(self) -> None:
        nested = field({"$ref": "#"}) | {"type": "object"}
        self.refusal(nested, r"properties\.v\.\$ref: # is a cyclic")
        self.save({"$ref": "s.json"}, "t.json")
        self.refusal(field({"$ref": "t.json"}) | {"type": "object"}, "cyclic")
        self.refusal(doubling(30), r"#/\$defs/\d+.*expand to more than")
        self.refusal(field({"pattern": "a[ab]{30}$"}), r"v\.pattern: .*too many states")
        self.refusal(field({"pattern": "((a{99}){99}){99}"}), r"v\.pattern: .*too many states")
        self.refusal(field({"anyOf": [{"minLength": i} for i in range(40)]}), "v: is too costly")
        lines = ["a0: &a0 x"] + [f"a{i + 1}: &a{i + 1} [*a{i}, *a{i}]" for i in range(40)]
        self.refusal("\n".join(lines), r"line \d+ .*aliases", "s.yaml")
        self.refusal("a: &a [*a]", "line 1 .*cyclic", "s.yaml")
        self.refusal("a: 1\na: 2", "line 2 .*twice", "s.yaml")

    def test_unions_and_patterns_may_widen(self) -> None:
        def tagged(tags: str) -> object:
            common = {"type": "object", "required": ["v"]}
            return {"oneOf": [common | field({"const": tag}) for tag in tags]}

        def models(*fields: str) -> object:
            """As pydantic prints tags with defaults. Each branch requires its first field."""
            common = {"type": "object", "additionalProperties": False}
            branches = [
                {
                    "properties": {"kind": {"const": i}} | dict.fromkeys(names, True),
                    "required": list(names[:1]),
                }
                for i, names in enumerate(fields)
            ]
            return {"oneOf": [common | branch for branch in branches]}

        for narrow, wide in (
            (models("a", "b"), models("am", "b")),
            (models("a", "b"), models("a", "b", "c")),
            (models("a", "a", ""), models("am", "am", "")),
            (models(*["abcdefgh"] * 24), models(*["abcdefghm"] * 24)),
            (tagged("ab"), tagged("cab")),
            ({"pattern": r"^ENG-\d{3}$"}, {"pattern": r"^(ENG|OPS)-\d+$"}),
            ({"type": "string"}, {"anyOf": [{"type": "integer"}, {"type": "string"}]}),
        ):
            older, newer = self.save(field(narrow), "a.json"), self.save(field(wide), "b.json")
            self.check(0, newer, "--against", older)
            self.check(1, older, "--against", newer)

    def test_dropped_constraints_are_errors(self) -> None:
        slips = {
            "maxValue: 9": "`maximum`",
            "value_min: 9": "`minimum`",
            "type: array, maxCount: 9": "`maxItems`",
            "MAX_LENGTH: 9": "`maxLength`",
            "le: 9": "`maximum`",
            "gt: 9": "`exclusiveMinimum`",
            "one_of: [{}]": "`oneOf`",
            "allowed_values: [1]": "`enum`",
            "dependentRequierd: {}": "`dependentRequired`",
            "$Ref: a": "`$ref`",
            "maximum:10": "a space",
            "type:string": "a space",
            "maximum: 1,000": "commas",
            "minContains: 1": "`contains`",
            "then: {}": "`if`",
            "exclusiveMaximum: true": "the bound",
            "title: {type: string}": "`properties`",
        }
        lines = [f"  f{i}: {{items: {{not: {{{slip}}}}}}}\n" for i, slip in enumerate(slips)]
        causes = self.check(64, self.save("properties:\n" + "".join(lines), "s.yaml"))["causes"]
        by_field = {cause.split(".")[2]: cause for cause in causes}
        for i, advice in enumerate(slips.values()):
            self.assertIn(advice, by_field[f"f{i}"])
        self.refusal({"title": "T", "Properties": {}}, "write `properties`")
        self.refusal(MONEY | field({"$ref": "#/definitions/Fee", "maximum": 9}), "into `allOf`")

    def test_annotations_pass(self) -> None:
        names = """example enumNames enumDescriptions x-maximum x-nullable javaType tsType unit id
            propertyOrder errorMessage discriminator xml externalDocs contentEncoding meta:enum
            markdownDescription ui:widget minVersion admin billable self $dynamicAnchor"""
        for value in (1, "text", ["a"], {"a": "b"}):
            self.check(0, self.save(field(dict.fromkeys(names.split(), value))))

    def test_schemas_that_accept_anything(self) -> None:
        anything = {"v": {"a": [1.5, None, {"b": [True, "c"]}]}}
        for schema in (True, {}, {"title": "T"}, {"description": "D", "x-a": 1}, MONEY):
            self.verdicts(self.save(schema), anything)
        self.refusal({"title": "T", "cents": 5}, "cents")

        any_value, any_map = {"$ref": "#/$defs/value"}, {"$ref": "#/$defs/map"}
        scalar = {"type": ["string", "number", "boolean", "null"]}
        branches = [scalar, {"type": "array", "items": any_value}, any_map]

        def recursive(value: object) -> object:
            members = {"propertyNames": {"type": "string"}, "additionalProperties": any_value}
            return field(any_map) | {"$defs": {"value": value, "map": members | {"type": "object"}}}

        for value in ({"anyOf": branches}, {"oneOf": branches}, {"items": any_value}):
            self.verdicts(self.save(recursive(value)), anything, {"v": 1})
        self.refusal(recursive({"anyOf": branches[1:]}), "cyclic|2 places")
        self.refusal(recursive({"oneOf": [*branches, {"type": "integer"}]}), "cyclic|2 places")
        self.refusal(recursive({"items": any_value, "maxItems": 3}), "cyclic")
        self.refusal(recursive({"anyOf": [any_value]}), "cyclic")

    def test_scalars_of_yaml(self) -> None:
        text = "0o644, 0x1F, +12, -.5, 1., 1e3, ~, Null, TRUE, no, 0o8, 1_0, 010, '.inf'"
        values = [420, 31, 12, -0.5, 1, 1000, None, None, True, "no", "0o8", "1_0", "010", ".inf"]
        self.verdicts(self.save(f"const: {{v: [{text}]}}", "s.yaml"), {"v": values})

    def test_tags_are_refused_wherever_they_stand(self) -> None:
        for text in ("const: !ENV x", "!k const: 1", "enum: !set [1]", "--- !doc\n{}", "a: ! x"):
            self.refusal(text, "the tag !", "s.yaml")
        self.save("const: !include x", "part.yaml")
        self.refusal(field({"$ref": "part.yaml"}), "the tag !include")

    def test_documents_with_too_many_values_are_refused(self) -> None:
        self.refusal("[" + "{}," * 200_000 + "{}]", "too many JSON values", "s.json")
        self.refusal("- {}\n" * 200_000, "too many values", "s.yaml")
        for name in "abc":
            self.save('{"examples": [' + "0," * 400_000 + "0]}", f"{name}.json")
        parts = [{"$ref": f"{name}.json"} for name in "abc"]
        self.refusal({"allOf": parts}, "together have too many values")

    def test_flaws_of_copied_yaml_are_named(self) -> None:
        for text, cause in {
            "Try this:\n\n```yaml\ntype: object\n```\n": "line 3 .*cannot start any token",
            "properties:\n\u00a0 v: {}": "line 2 .*no-break",
            "type:\u00a0object": "line 1 .*no-break",
            "required: [a,\u202fb]": "no-break",
            "required: [a\u200b]": "invisible",
            "required: [\u201ca\u201d]": "typographic quotes",
            "properties:\n\tv: {}": "line 2.*tab",
            "maximum: -.inf": "Infinity",
            "type: object\nmaximum:10\n\n": "from line 2.*after a key's colon",
            "const: .NaN": "NaN",
            "maximum: Infinity": 'the text "Infinity"',
        }.items():
            self.refusal(text, cause, "s.yaml")
        self.save("const: .inf", "part.yaml")
        self.refusal(field({"$ref": "part.yaml"}), r"part\.yaml: line 1 .*Infinity")
        self.check(0, self.save("description: Note:\u00a0a\nrequired: [a\u00a0b]", "s.yaml"))


if __name__ == "__main__":
    unittest.main()
