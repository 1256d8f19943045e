"""The package's exceptions."""

import enum
from typing import Any


class Code(enum.Enum):
    """The errors of libapm2 that the package itself acts on. OTHER stands for all the rest."""

    BUSY = enum.auto()
    CLOSED = enum.auto()
    DB_UNREACHABLE = enum.auto()
    DENIED = enum.auto()
    HISTORY_CUT = enum.auto()
    NOT_CURRENT = enum.auto()
    NOT_FOUND = enum.auto()
    PRUNED = enum.auto()
    TIMED_OUT = enum.auto()
    UNDECIDED = enum.auto()
    UNREACHABLE = enum.auto()
    OTHER = enum.auto()

    @classmethod
    def of(cls, name: str) -> Code:
        return cls.__members__.get(name, cls.OTHER)


class Error(Exception):
    """`name` is the error's or outcome's name, as in "LEASE_CONFLICT"; `text` explains it."""

    name: str
    text: str

    def __init__(self, name: str, text: str) -> None:
        super().__init__(f"{name}: {text}")
        self.name = name
        self.text = text

    def __reduce__(self) -> tuple[Any, ...]:
        # The default calls the class with `args`, which are not the constructor's arguments.
        return _restore, (type(self), self.args), self.__dict__


def _restore(kind: type[Error], args: tuple[object, ...]) -> Error:
    error = kind.__new__(kind)
    error.args = args
    return error


class Closed(Error):
    """The session was closed, or belongs to the process that forked this one."""

    def __init__(self, text: str = "the session was closed") -> None:
        super().__init__("CLOSED", text)
