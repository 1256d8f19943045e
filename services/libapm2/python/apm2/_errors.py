"""The package's exceptions."""

from typing import Any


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
