"""Checks what callers pass, and converts it for C."""

import ctypes
import datetime
import math
import os
from typing import NamedTuple

from . import _keys
from ._errors import Error
from ._library import FOREVER, Detail, library

Duration = float | str | datetime.timedelta
type Path = str | bytes | os.PathLike[str] | os.PathLike[bytes]

# Longer durations count as unlimited, so that adding them to a clock cannot overflow.
_FINITE_MS_MAX = 2**53


def text(value: str, what: str) -> bytes:
    if not isinstance(value, str):
        raise TypeError(f"{what} has to be a string, not {type(value).__name__}")
    if "\0" in value:  # C would read a shorter name
        raise Error("BAD_INPUT", f"{value!r} contains NUL")
    return value.encode()


def optional_text(value: str | None, what: str) -> bytes | None:
    return None if value is None else text(value, what)


def seconds(duration: Duration | None, what: str) -> float:
    """None is infinite."""
    if duration is None:
        return math.inf
    if isinstance(duration, datetime.timedelta):
        return duration.total_seconds()
    if isinstance(duration, str):
        ms, detail = ctypes.c_uint64(), Detail()
        detail.raise_unless(library.apm2_duration_read(text(duration, what), ms, detail))
        return ms.value / 1000
    if not hasattr(duration, "__float__"):
        raise TypeError(
            f'{what} has to be seconds, a timedelta or a text such as "1m30s", not {duration!r}'
        )
    if math.isnan(duration):
        raise ValueError(f"{what} is not a number")
    return float(duration)


def milliseconds(duration: Duration | None, what: str) -> int:
    """A negative one is 0, because it usually is the rest of a time that has passed."""
    ms = max(seconds(duration, what), 0) * 1000
    return FOREVER if ms > _FINITE_MS_MAX else round(ms)


def timeout_ms(timeout: Duration | None) -> int:
    """Never 0, which the library would replace by its default."""
    return max(milliseconds(timeout, "timeout"), 1)


class Settings(NamedTuple):
    """All that a session is opened with."""

    genesis: str
    key: str
    ttl_ms: int | None


def settings(genesis: Path | None, key: Path | None, ttl: Duration | None) -> Settings:
    ttl_ms = None if ttl is None else milliseconds(ttl, "ttl")
    if ttl_ms in (0, FOREVER):
        raise ValueError("ttl has to be positive and finite")
    genesis = genesis or os.environ.get("APM2_CLUSTER")
    key = _keys.find(os.fsdecode(key) if key else None)
    if not genesis or not key:
        raise Error("USAGE", "name a genesis file and a key, or set APM2_CLUSTER and APM2_KEY")
    if os.path.isdir(genesis):  # as the command takes it
        genesis = os.path.join(os.fsdecode(genesis), "genesis.json")
    return Settings(_absolute(genesis), _absolute(key), ttl_ms)


def default_namespace(opened: Settings) -> str:
    """`apm2 login` gives its key rights in one namespace."""
    try:
        is_login = os.path.samefile(opened.key, os.environ.get("APM2_KEY", ""))
    except OSError:
        is_login = False
    return (is_login and os.environ.get("APM2_LOGIN_NAMESPACE")) or "kernel"


def _absolute(path: Path) -> str:
    """The library reads the files again later, perhaps after the program has changed directory."""
    name = os.fsdecode(path)
    if "\0" in name:
        raise Error("BAD_INPUT", f"{name!r} contains NUL")
    return name if os.path.isabs(name) else os.path.join(os.getcwd(), name)
