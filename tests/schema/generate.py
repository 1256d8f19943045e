"""Random schemas within the language, values near their edges, and changed versions of them."""

import copy
import re

TYPES = ["null", "boolean", "integer", "number", "string", "array", "object"]
UNIONS = ["allOf", "anyOf", "oneOf"]
NAMES = ["a", "b", "ab", "", "é", "type"]
SMALL = [-2, -1, 0, 1, 2, 3, 4, 6, -1.5, -0.5, -0.0, 0.5, 1.0, 2.0, 2.5]
LARGE = [2**53, 2**53 + 1, 2.0**53, 2**63 - 1, -(2**63), 2.0**63, -(2.0**63), 3 * 2.0**70, -1e300]
LETTERS = "ab0-.Z_\n\0é😀"
CLASSES = ["a", "b", "0", "-", r"\.", r"\d", r"\w", "[ab]", "[a-z0]", "[^a]", r"[^\w-]", r"[\d.-]"]
COUNTS = ["", "", "?", "*", "+", "{2}", "{0,2}", "{1,3}", "{2,}"]


def number(rng):
    return rng.choice(SMALL if rng.random() < 0.85 else LARGE)


def text(rng):
    return "".join(rng.choices(LETTERS[: rng.choice([2, 5, 99])], k=rng.randrange(5)))


def expression(rng, depth=0):
    def part():
        if depth < 2 and rng.random() < 0.3:
            opening = rng.choice(["(", "(", "(?:", "(?=", "(?!"])
            repeats = "" if opening[-1] in "=!" else rng.choice(COUNTS)
            return f"{opening}{expression(rng, depth + 1)}){repeats}"
        if rng.random() < 0.1:
            return rng.choice("^$")
        return rng.choice([*CLASSES, ".", r"\s", r"\W", "é", "[^é-ü]", "😀"]) + rng.choice(COUNTS)

    branches = range(rng.choice([1, 1, 2]))
    return "|".join("".join(part() for _ in range(rng.randrange(1, 4))) for _ in branches)


def pattern(rng):
    if rng.random() < 0.5:
        return rng.choice(["(%s)", "^(%s)$", "^(%s)$"]) % expression(rng)
    atoms = (rng.choice(CLASSES) + rng.choice(COUNTS) for _ in range(rng.choice([0, 1, 1, 2, 3])))
    return "^" + "".join(atoms) + "$"


def text_for(rng, source):
    """Mostly a text that matches."""
    if "(" in source:
        return text(rng)
    result = ""
    for atom, count in re.findall(r"(\[.*?\]|\\?.)([?*+]|\{.*?\})?", source[1:-1]):
        letters = [c for c in LETTERS if re.fullmatch(atom, c, re.ASCII)]
        result += "".join(rng.choices(letters, k=rng.randrange(4) if count else 1))
    return result


def value(rng, schema=True, depth=0):
    """A value that the schema is likely to accept, but often only almost."""
    if not isinstance(schema, dict) or rng.random() < 0.05:
        schema = {}
    branches = [branch for name in UNIONS for branch in schema.get(name, [])]
    if branches and rng.random() < 0.7:
        return value(rng, rng.choice(branches), depth)
    listed = schema.get("enum", []) + ([schema["const"]] if "const" in schema else [])
    if listed and rng.random() < 0.8:
        return rng.choice(listed)
    kinds = schema.get("type", TYPES if depth < 3 else TYPES[:5])
    kind = kinds if isinstance(kinds, str) else rng.choice(kinds)
    if kind == "string":
        return text_for(rng, schema["pattern"]) if "pattern" in schema else text(rng)
    if kind == "array":
        items = schema.get("prefixItems", []) + [schema.get("items", schema.get("contains"))] * 3
        return [value(rng, item, depth + 1) for item in items[: rng.randrange(4)]]
    if kind == "object":
        fields, other = schema.get("properties", {}), schema.get("additionalProperties")
        names = schema.get("required", []) + [name for name in fields if rng.random() < 0.6]
        names += rng.sample(NAMES, rng.choice([0, 0, 1, 2]))
        return {name: value(rng, fields.get(name, other), depth + 1) for name in names}
    if kind in ("null", "boolean"):
        return None if kind == "null" else rng.random() < 0.5
    return number(rng)


def count(rng, _):
    return rng.choice([0, 1, 1, 2, 2.0, 3, 4, 70000, 1e30])


def bound(rng, _):
    return number(rng)


def inner(rng, depth):
    return schema(rng, depth + 1)


def fields(rng, depth):
    return {name: inner(rng, depth) for name in rng.sample(NAMES, rng.randrange(4))}


def several(rng, depth):
    n = rng.randrange(1, 4)
    if rng.random() < 0.7:
        return [inner(rng, depth) for _ in range(n)]
    tagged = ({"a": {"const": rng.randrange(5)}, "b": inner(rng, depth + 1)} for _ in range(n))
    return [{"type": "object", "properties": one, "required": ["a"]} for one in tagged]


def model(rng):
    """A branch as generators print it: mostly closed, and with a tag that need not be required."""
    leaves = [{}, {"const": 0}, {"const": 1}, {"type": "string"}]
    leaves += [{"type": "number", name: 1} for name in NUMBER_KEYWORDS]
    names = rng.sample("abc", rng.randrange(1, 4))
    branch = {
        "type": "object",
        "properties": {name: rng.choice(leaves) for name in names},
        "required": [name for name in names if rng.random() < 0.4],
        "additionalProperties": False,
    }
    if rng.random() < 0.1:
        branch["patternProperties"] = {rng.choice("abc"): rng.choice(leaves)}
    return {name: part for name, part in branch.items() if rng.random() < 0.9}


def growing_union(rng):
    """Two versions of a oneOf. The second has a further branch, or other fields in one."""
    older = [model(rng) for _ in range(rng.choice([1, 2, 2, 3]))]
    newer = copy.deepcopy(older)
    if rng.random() < 0.3:
        newer.append(model(rng))
    else:
        had, more = newer[0].get("properties", {}), model(rng).get("properties", {})
        newer[0]["properties"] = more | had if rng.random() < 0.7 else had | more
    rng.shuffle(newer)
    return {"oneOf": older}, {"oneOf": newer}


def patterned(rng, depth):
    patterns = ["^a", "b", "^.$", "^b", "^[ac]"]
    return {name: inner(rng, depth) for name in rng.sample(patterns, rng.randrange(3))}


NUMBER_KEYWORDS = {
    "minimum": bound,
    "maximum": bound,
    "exclusiveMinimum": bound,
    "exclusiveMaximum": bound,
    "multipleOf": lambda rng, _: rng.choice([1, 2, 3, 4, 6, 2**40, 0.5, 1.5]),
}
KEYWORDS_OF = {
    "integer": NUMBER_KEYWORDS,
    "number": NUMBER_KEYWORDS,
    "string": {"minLength": count, "maxLength": count, "pattern": lambda rng, _: pattern(rng)},
    "array": {
        "items": inner,
        "prefixItems": several,
        "contains": inner,
        "minContains": count,
        "maxContains": count,
        "minItems": count,
        "maxItems": count,
        "uniqueItems": lambda rng, _: rng.random() < 0.8,
    },
    "object": {
        "properties": fields,
        "patternProperties": patterned,
        "required": lambda rng, _: rng.sample(NAMES, rng.randrange(3)),
        "additionalProperties": lambda rng, depth: rng.random() < 0.5 and inner(rng, depth),
        "propertyNames": lambda rng, depth: schema(rng, depth + 1, "string"),
        "minProperties": count,
        "maxProperties": count,
    },
}
KEYWORDS = {
    "type": lambda rng, _: rng.sample(TYPES, rng.randrange(1, 4)),
    "enum": lambda rng, _: [value(rng, depth=2) for _ in range(rng.randrange(6))],
    "const": lambda rng, _: value(rng, depth=2),
    **dict.fromkeys(UNIONS, several),
    "not": inner,
    "description": lambda rng, _: text(rng),
    "default": lambda rng, _: value(rng, depth=2),
    **{name: make for keywords in KEYWORDS_OF.values() for name, make in keywords.items()},
}


def schema(rng, depth=0, kind=None):
    if depth > 2 or (depth > 0 and rng.random() < 0.1):
        return rng.random() < 0.8
    if rng.random() < 0.25:
        return {rng.choice(UNIONS): several(rng, depth)}
    kind = kind or rng.choice(TYPES + TYPES[2:])
    result = {"type": kind} if rng.random() < 0.8 else {}
    names = [name for name in KEYWORDS_OF.get(kind, {}) if rng.random() < 0.35]
    names += rng.sample(sorted(KEYWORDS), rng.choice([0, 0, 1, 2]))
    return result | {name: KEYWORDS[name](rng, depth) for name in names}


def parts(whole):
    """The schema and those inside it, except true and false."""
    if isinstance(whole, dict):
        yield whole
        nested = [whole.get(name) for name in ("items", "additionalProperties", "propertyNames")]
        nested += [whole.get("not"), whole.get("contains")]
        nested += [part for name in [*UNIONS, "prefixItems"] for part in whole.get(name, [])]
        nested += whole.get("patternProperties", {}).values()
        for part in nested + list(whole.get("properties", {}).values()):
            yield from parts(part)


def changed(rng, older):
    """A version in which a few keywords are removed, added or given new values."""
    newer = copy.deepcopy(older)
    for _ in range(rng.choice([1, 1, 2, 3])):
        part = rng.choice(list(parts(newer)))
        related = KEYWORDS_OF.get(str(part.get("type")), KEYWORDS)
        name = rng.choice(sorted(rng.choice([part, part, related, related, KEYWORDS]) or KEYWORDS))
        if name in part and rng.random() < 0.3:
            del part[name]
        elif name in part and name in ("properties", "enum", *UNIONS) and rng.random() < 0.7:
            more = KEYWORDS[name](rng, 1)
            part[name] = more + part[name] if name != "properties" else more | part[name]
        else:
            part[name] = KEYWORDS[name](rng, 1)
    return newer
