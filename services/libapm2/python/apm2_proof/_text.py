"""JSON as editors save it."""

import json
from typing import Any

NUMBER_MAX = 2**53 - 1


def _decode(data: bytes) -> str:
    zeros = tuple(byte == 0 for byte in data[:4].ljust(4))
    if data.startswith(b"\xff\xfe") or zeros == (False, True, False, True):
        return data.decode("utf-16-le")
    if data.startswith(b"\xfe\xff") or zeros == (True, False, True, False):
        return data.decode("utf-16-be")
    return data.decode()


def _real(text: str) -> int | float:
    """60000.0 is the integer 60000, as in RFC 8785."""
    number = float(text)
    return int(number) if number.is_integer() and abs(number) <= NUMBER_MAX else number


def _object(members: list[tuple[str, Any]]) -> dict[str, Any]:
    result = dict(members)
    if len(result) != len(members):
        raise ValueError("a member is given twice")
    return result


def parse(data: bytes | str) -> Any:
    """Raises ValueError with the cause."""
    try:
        text = data if isinstance(data, str) else _decode(data)
        return json.loads(text.lstrip("\ufeff"), parse_float=_real, object_pairs_hook=_object)
    except UnicodeDecodeError:
        raise ValueError("it is not text in UTF-8 or UTF-16") from None
    except RecursionError:
        raise ValueError("not JSON: it is nested too deeply") from None
    except ValueError as error:
        raise ValueError(f"not JSON: {error}") from None
