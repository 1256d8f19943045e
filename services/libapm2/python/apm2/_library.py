"""The functions of libapm2 that the package uses. apm2.h explains them."""

import ctypes
import ctypes.util
import os
from ctypes import POINTER, Structure, byref, c_bool, c_char, c_char_p, c_uint64, c_void_p


class Detail(Structure):
    _fields_ = [("error", c_char * 32), ("text", c_char * 320)]


class Wish(Structure):
    _fields_ = [("resource", c_char_p), ("holder", c_char_p), ("wait_ms", c_uint64)]


class Question(Structure):
    _fields_ = [("verb", c_char_p), ("args", c_char_p), ("timeout_ms", c_uint64)]


class Place(Structure):
    _fields_ = [("space", c_char_p), ("seq", c_uint64), ("wait_ms", c_uint64)]


# name: (result, arguments)
_FUNCTIONS = {
    "apm2_duration_read": (c_bool, [c_char_p, POINTER(c_uint64), POINTER(Detail)]),
    "apm2_session_open": (c_bool, [c_char_p, c_char_p, POINTER(c_void_p), POINTER(Detail)]),
    "apm2_session_close": (None, [POINTER(c_void_p)]),
    "apm2_session_set_ttl": (None, [c_void_p, c_uint64]),
    "apm2_session_ask": (
        c_bool,
        [c_void_p, POINTER(Question), POINTER(c_void_p), POINTER(Detail)],
    ),
    "apm2_session_record": (
        c_bool,
        [c_void_p, POINTER(Place), POINTER(c_void_p), POINTER(Detail)],
    ),
    "apm2_session_apply": (c_bool, [c_void_p, c_char_p, c_uint64, POINTER(Detail)]),
    "apm2_lease_take": (c_bool, [c_void_p, POINTER(Wish), POINTER(c_void_p), POINTER(Detail)]),
    "apm2_lease_await": (c_bool, [c_void_p, c_char_p, c_uint64]),
    "apm2_lease_check": (c_bool, [c_void_p, POINTER(Detail)]),
    "apm2_lease_release": (c_bool, [POINTER(c_void_p), POINTER(Detail)]),
    "apm2_held_token": (c_uint64, [c_void_p]),
    "apm2_held_left_ms": (c_uint64, [c_void_p]),
}


def _load():
    own = os.path.join(os.path.dirname(os.path.abspath(__file__)), "libapm2.so")  # from pip
    path = os.environ.get("APM2_LIBRARY") or (own if os.path.exists(own) else "libapm2.so.0")
    library = ctypes.CDLL(path)
    for name, (result, arguments) in _FUNCTIONS.items():
        function = getattr(library, name)
        function.restype = result
        function.argtypes = arguments
    return library


library = _load()
libc_free = ctypes.CDLL(None).free
libc_free.argtypes = [c_void_p]
libc_free.restype = None

__all__ = ["Detail", "Place", "Question", "Wish", "byref", "c_void_p", "libc_free", "library"]
