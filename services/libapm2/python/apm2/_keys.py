"""Turns a key from a variable or a pipe into a file that exists only in this process's memory.

The library opens a key's file for each session, and again after a fork, while these sources give
their key once. The file's descriptor is closed on exec, so no child command gets the key.
"""

import ctypes
import errno
import os
import re
import stat
import threading

from ._errors import Error

VARIABLE = "APM2_KEY_PEM"
_BYTES_MAX = 16384
_MFD_CLOEXEC = 1

# The files' paths by source, which is the variable's name or a pipe's device and inode.
_paths: dict[str | tuple[int, int], str] = {}
_labels: dict[str, str] = {}
# Re-entrant, because an exception can arrive between taking it and the start of a `with` block.
_lock = threading.RLock()


def _forget_lock() -> None:
    global _lock
    _lock = threading.RLock()


os.register_at_fork(after_in_child=_forget_lock)


def _store(text: bytes, label: str) -> str:
    # Some builds of Python lack os.memfd_create.
    descriptor = ctypes.CDLL(None, use_errno=True).memfd_create(b"apm2-key", _MFD_CLOEXEC)
    if descriptor < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    os.fchmod(descriptor, 0o600)
    os.write(descriptor, text[:_BYTES_MAX])
    path = f"/proc/self/fd/{descriptor}"
    _labels[path] = label
    return path


def _read_pipe(descriptor: int, label: str) -> str:
    status = os.fstat(descriptor)
    if not stat.S_ISFIFO(status.st_mode) and not stat.S_ISSOCK(status.st_mode):
        return label
    source = (status.st_dev, status.st_ino)
    if source not in _paths:
        with open(descriptor, "rb", closefd=False) as pipe:
            _paths[source] = _store(pipe.read(_BYTES_MAX) or b"", label)
    return _paths[source]


def _find(given: str | None) -> str | None:
    text = os.environb.get(VARIABLE.encode())
    if text:
        del os.environb[VARIABLE.encode()]
        _paths[VARIABLE] = _store(text, VARIABLE)
    elif text is not None and not given:
        raise Error("USAGE", f"{VARIABLE} is empty; set it to the key's text, or unset it")
    path = given or os.environ.get("APM2_KEY")
    if not path:
        return _paths.get(VARIABLE)
    if not given and VARIABLE in _paths:
        raise Error("USAGE", f"both APM2_KEY and {VARIABLE} are set; unset one, or name the key")
    inherited = re.fullmatch(r"/dev/stdin|/(?:dev|proc/self)/fd/([0-9]{1,9})", path)
    return _read_pipe(int(inherited[1] or 0), path) if inherited else path


def find(given: str | None) -> str | None:
    """Returns the path that the library can open, or None if no key is named."""
    with _lock:
        try:
            return _find(given)
        except OSError as error:
            name = "NOT_FOUND" if error.errno == errno.EBADF else "KEY_FILE"
            raise Error(name, f"{given or 'the key'}: cannot read it: {error.strerror}") from None


def name_source(message: bytes, path: str) -> bytes:
    """Replaces the file's path in a message of the library with what the user has named."""
    return message.replace(os.fsencode(path), os.fsencode(_labels.get(path, path)))
