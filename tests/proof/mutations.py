"""Changes to the text of a finished proof."""

import base64
import copy
import json
import re

TOKENS = [
    *(b"null", b"true", b"[]", b"{}", b'""', b"NaN", b"Infinity", b"-1", b"-0", b"-0.0", b"01"),
    *(b"1.0", b"1e0", b"1E+0", b"0.5", b"1e-999", b"1e999", b"+1", b"1.", b'"1"', b"9" * 5000),
    *(b"9007199254740991", b"9007199254740992", b"9007199254740993.0", b"18446744073709551617"),
    *(b"253402300799999", b"253402300800000", b"[" * 3000, b'"\\ud800"', b'"\\u0000"', b'"a\\n"'),
    *(b'"2 APPLIED, 1 APPLIED"', b'"03 APPLIED"', b'"1001 APPLIED"', b'"1 APPLIED,"', b'"UNKNOWN"'),
]
INSERTIONS = [
    *(b" ", b"\r", b"\n", b"\t", b"\f", b"\0", b"\xef\xbb\xbf", b"\xc2\xa0", b"\xff", b"\x7f"),
    *(b"=", b",", b"0", b".0", b"\\", b'"', b"}", b"/**/", "\u0661".encode()),
]
SCALAR = re.compile(rb'"[^"]*"|\d+')


def _changed_bytes(random, data):
    at = random.randrange(len(data) + 1)
    flipped = bytes(byte ^ 1 << random.randrange(8) for byte in data[at : at + 1])
    middle = random.choice([flipped, flipped, b"", data[at : at + 1] * 2])
    return data[:at] + middle + data[at + 1 :] if random.random() < 0.9 else data[:at]


def _places(value):
    """Every (container, key) of a JSON value."""
    keys = value if isinstance(value, dict) else range(len(value))
    for key in keys:
        yield value, key
        if isinstance(value[key], dict | list):
            yield from _places(value[key])


def _change_value(random, proof):
    places = list(_places(proof))
    container, key = random.choice(places)
    value, way = container[key], random.randrange(8)
    if way == 0:
        del container[key]
    elif way == 1 and isinstance(container, list):
        container.append(copy.deepcopy(value))
    elif way == 1:
        container[random.choice(["note", "content", "lease", "certificate", "holder"])] = "AA=="
    elif way == 2:
        other, other_key = random.choice(places)
        container[key] = copy.deepcopy(other[other_key])
    elif isinstance(value, int):
        container[key] = value + random.choice([-1, 1])
    elif isinstance(value, str) and re.fullmatch("([0-9a-f]{2})+", value):
        container[key] = _changed_bytes(random, bytes.fromhex(value)).hex()
    elif isinstance(value, str) and re.fullmatch("([A-Za-z0-9+/]{4})+(..==|...=)?", value):
        container[key] = base64.b64encode(_changed_bytes(random, base64.b64decode(value))).decode()
    elif isinstance(value, list):
        value.reverse()


def _change_text(random, text):
    start, end = random.choice([match.span() for match in SCALAR.finditer(text)])
    token, way = text[start:end], random.randrange(8)
    if way == 0:
        return _changed_bytes(random, text)
    if way == 1:
        at = random.choice([0, start, end - 1, end, len(text)])
        return text[:at] + random.choice(INSERTIONS) + text[at:]
    if way == 2:
        lines = text.splitlines(keepends=True)
        at = random.randrange(len(lines))
        return b"".join(lines[: at + 1] + lines[at:])
    if way == 3:
        encoding = random.choice(["utf-8", "utf-16-le", "utf-16-be", "utf-32-le"])
        data = ("\ufeff" * random.randrange(3) + text.decode()).encode(encoding)
        return data if random.random() < 0.8 else _changed_bytes(random, data)
    if way == 4:
        escaped = b'"\\u%04x' % token[1] + token[2:] if len(token) > 2 else token
        other = token + b".0" if token.isdigit() else random.choice([token.upper(), escaped])
    else:
        other = random.choice(TOKENS)
    return text[:start] + other + text[end:]


def mutated(random, proof):
    if random.random() < 0.5:
        return _change_text(random, json.dumps(proof, indent=1).encode())
    proof = copy.deepcopy(proof)
    _change_value(random, proof)
    return json.dumps(proof).encode()
