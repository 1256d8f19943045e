"""JSON as editors save it, and as people read it."""

import json
import re
from typing import Any

NUMBER_MAX = 2**53 - 1


def _real(text: str) -> int | float:
    """60000.0 is the integer 60000, as in RFC 8785."""
    number = float(text)
    return int(number) if number.is_integer() and abs(number) <= NUMBER_MAX else number


def _object(members: list[tuple[str, Any]]) -> dict[str, Any]:
    result = dict(members)
    if len(result) != len(members):
        raise ValueError("a member is given twice")
    return result


def _check_cost(text: str) -> None:
    """Refuses a text whose values would take many times its size, as json_read.c does."""
    outside = re.sub(r'"(?:[^"\\]++|\\.)*+"?', "", text)
    cost = 288 * outside.count("{") + 136 * outside.count("[") + 72 * outside.count(",")
    if cost > 2**20 + 7 * len(text.encode(errors="replace")):
        raise ValueError("it has too many values for its size")


def parse(data: bytes | str) -> Any:
    """Raises ValueError with the cause."""
    try:
        text = data if isinstance(data, str) else data.decode()
        _check_cost(text)
        return json.loads(text.lstrip("\ufeff"), parse_float=_real, object_pairs_hook=_object)
    except UnicodeDecodeError:
        raise ValueError("not JSON: it is not UTF-8 text; save it as UTF-8") from None
    except RecursionError:
        raise ValueError("not JSON: it is nested too deeply") from None
    except ValueError as error:
        raise ValueError(f"not JSON: {error}") from None


# Controls, direction marks and invisible characters, as utf8_is_hidden lists them.
_HIDDEN = re.compile(
    r"[\x7f-\xa0\xad\u034f\u061c\u115f\u1160\u1680\u17b4\u17b5\u180e\u2000-\u200f\u2028-\u202f"
    r"\u205f-\u206f\u2800\u3164\ufeff\uffa0\ufff0-\ufffb\U0001bca0-\U0001bca3"
    r"\U0001d173-\U0001d17a\U000e0000-\U000e0fff]"
)
_TOKEN = re.compile(r'"(?:[^"\\]|\\.)*"|[0-9][0-9.e+-]*')


def _respell(match: re.Match[str]) -> str:
    token = match[0]
    if token[0] != '"':
        return re.sub(r"e\+?(-?)0*", r"e\1", token)
    token = _HIDDEN.sub(lambda hidden: json.dumps(hidden[0])[1:-1], token)
    return re.sub(r"\\u....|\\.", lambda escape: escape[0][:2] + escape[0][2:].upper(), token)


def show(value: Any, indent: int | None = None) -> str:
    """The same text as the `apm2` command prints."""
    separators = (",", ": " if indent else ":")
    text = json.dumps(value, ensure_ascii=False, indent=indent, separators=separators)
    return _TOKEN.sub(_respell, text)
