"""The structures and functions of libapm2 that the package uses. Its headers explain them."""

import ctypes
import os
from ctypes import POINTER, Structure, c_bool, c_char, c_char_p, c_int, c_size_t, c_uint64, c_void_p
from typing import Any

from ._errors import Closed, Code, Error

FOREVER = 2**64 - 1


class Detail(Structure):
    _fields_ = [("error", c_char * 32), ("text", c_char * 320)]

    def raise_unless(self, is_good: bool) -> None:
        if is_good:
            return
        name = self.error.decode()
        if Code.of(name) is Code.CLOSED:
            raise Closed()
        raise Error(name, self.text.decode(errors="replace"))


class Question(Structure):
    _fields_ = [("verb", c_char_p), ("args", c_char_p), ("timeout_ms", c_uint64)]


class Place(Structure):
    _fields_ = [("space", c_char_p), ("seq", c_uint64), ("wait_ms", c_uint64)]


class LeaseOptions(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("resource", c_char_p),
        ("holder", c_char_p),
        ("ttl_ms", c_uint64),
        ("wait_ms", c_uint64),
        ("timeout_ms", c_uint64),
        ("is_standalone", c_bool),
    ]


class WatchOptions(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("resource", c_char_p),
        ("prefix", c_char_p),
        ("start", c_char_p),
        ("timeout_ms", c_uint64),
        ("silence_max_ms", c_uint64),
        ("lag_max_ms", c_uint64),
        ("types", c_char_p),
        ("n_before", c_uint64),
        ("ends_at_newest", c_bool),
        ("is_stale", c_bool),
    ]


class Item(Structure):
    _fields_ = [
        ("kind", c_int),
        ("resource", c_char_p),
        ("holder", c_char_p),
        ("token", c_uint64),
        ("seq", c_uint64),
        ("cursor", c_char_p),
        ("json", c_char_p),
    ]


class ReportItem(Structure):
    _fields_ = [
        ("op", c_int),
        ("id", c_char_p),
        ("kind", c_char_p),
        ("json", c_char_p),
        ("amount", c_uint64),
        ("file", c_char_p),
        ("file_size", c_size_t),
    ]


class Report(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("items", POINTER(ReportItem)),
        ("n_items", c_size_t),
        ("instance", c_char_p),
        ("request_id", c_char_p),
        ("copies", ctypes.c_uint32),
        ("space", c_char_p),
        ("timeout_ms", c_uint64),
        ("before_ms", c_uint64),
    ]


class ObserveQuery(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("what", c_int),
        ("id", c_char_p),
        ("prefix", c_char_p),
        ("kind", c_char_p),
        ("after", c_char_p),
        ("limit", ctypes.c_uint32),
        ("copies", ctypes.c_uint32),
        ("since_ms", c_uint64),
        ("wait_ms", c_uint64),
        ("space", c_char_p),
        ("timeout_ms", c_uint64),
        ("member", c_char_p),
        ("complete", c_bool),
        ("flags", c_uint64),
    ]


class Cleanup(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("prefix", c_char_p),
        ("kind", c_char_p),
        ("older_than_ms", c_uint64),
        ("all", c_bool),
        ("dry_run", c_bool),
        ("after", c_char_p),
        ("space", c_char_p),
        ("timeout_ms", c_uint64),
    ]


class ProofOptions(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("resource", c_char_p),
        ("nonce", c_char_p),
        ("bundle", c_char_p),
        ("seq", c_uint64),
        ("with_content", c_bool),
        ("timeout_ms", c_uint64),
        ("object", c_char_p),
        ("without_voters", c_bool),
        ("flags", c_uint64),
    ]


class Expectation(Structure):
    _fields_ = [("name", c_char_p), ("revision", c_uint64)]


class Change(Structure):
    _fields_ = [
        ("name", c_char_p),
        ("is_delete", c_bool),
        ("value", c_char_p),
        ("value_size", c_size_t),
        ("lease", c_char_p),
        ("lease_id", c_char_p),
    ]


class Transaction(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("expectations", POINTER(Expectation)),
        ("n_expectations", ctypes.c_uint32),
        ("ranges", c_void_p),
        ("n_ranges", ctypes.c_uint32),
        ("changes", POINTER(Change)),
        ("n_changes", ctypes.c_uint32),
        ("before_ms", c_uint64),
        ("timeout_ms", c_uint64),
        ("request_id", c_char_p),
    ]


class Step(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("event", c_char_p),
        ("name", c_char_p),
        ("payload", c_char_p),
        ("state", c_char_p),
        ("ttl_ms", c_uint64),
        ("has_condition", c_bool),
        ("if_revision", c_uint64),
        ("lease", c_char_p),
        ("lease_id", c_char_p),
        ("timeout_ms", c_uint64),
        ("request_id", c_char_p),
    ]


class Selection(Structure):
    _fields_ = [
        ("size", c_size_t),
        ("space", c_char_p),
        ("name", c_char_p),
        ("prefix", c_char_p),
        ("start", c_char_p),
        ("stop", c_char_p),
        ("lease", c_char_p),
        ("limit", c_uint64),
        ("omits_values", c_bool),
        ("only_counts", c_bool),
        ("skips_revision", c_bool),
        ("is_stale", c_bool),
        ("bytes_max", c_uint64),
        ("timeout_ms", c_uint64),
    ]


class ApprovalTask(Structure):
    _fields_ = [
        ("verb", c_int),
        ("space", c_char_p),
        ("policy", c_char_p),
        ("id", c_char_p),
        ("payload", c_char_p),
        ("ttl_ms", c_uint64),
        ("needs_use", c_bool),
        ("request_id", c_char_p),
        ("reason", c_char_p),
        ("digest", c_char_p),
        ("includes_ended", c_bool),
        ("includes_history", c_bool),
        ("since_s", ctypes.c_uint32),
        ("timeout_ms", c_uint64),
    ]


_SLOT = POINTER(c_void_p)
_RESULTS = [_SLOT, POINTER(Detail)]

# name: (result, arguments)
_FUNCTIONS: dict[str, tuple[Any, list[Any]]] = {
    "apm2_duration_read": (c_bool, [c_char_p, POINTER(c_uint64), POINTER(Detail)]),
    "apm2_session_open": (c_bool, [c_char_p, c_char_p, *_RESULTS]),
    "apm2_session_close": (None, [_SLOT]),
    "apm2_session_set_namespace": (c_bool, [c_void_p, c_char_p, POINTER(Detail)]),
    "apm2_session_set_ttl": (None, [c_void_p, c_uint64]),
    "apm2_session_set_reads": (None, [c_void_p, c_int]),
    "apm2_session_is_in_touch": (c_bool, [c_void_p, POINTER(Detail)]),
    "apm2_session_fd": (c_int, [c_void_p]),
    "apm2_session_next": (c_void_p, [c_void_p]),
    "apm2_call_ask": (c_bool, [c_void_p, POINTER(Question), *_RESULTS]),
    "apm2_call_record": (c_bool, [c_void_p, POINTER(Place), *_RESULTS]),
    "apm2_call_apply": (c_bool, [c_void_p, c_char_p, c_uint64, *_RESULTS]),
    "apm2_call_take": (c_bool, [c_void_p, POINTER(LeaseOptions), *_RESULTS]),
    "apm2_call_check": (c_bool, [c_void_p, c_uint64, *_RESULTS]),
    "apm2_call_release": (c_bool, [_SLOT, c_uint64, *_RESULTS]),
    "apm2_call_loss": (c_bool, [c_void_p, *_RESULTS]),
    "apm2_call_proof": (c_bool, [c_void_p, POINTER(ProofOptions), *_RESULTS]),
    "apm2_call_report": (c_bool, [c_void_p, POINTER(Report), *_RESULTS]),
    "apm2_call_observations": (c_bool, [c_void_p, POINTER(ObserveQuery), *_RESULTS]),
    "apm2_call_cleanup": (c_bool, [c_void_p, POINTER(Cleanup), *_RESULTS]),
    "apm2_call_change": (c_bool, [c_void_p, POINTER(Transaction), *_RESULTS]),
    "apm2_call_step": (c_bool, [c_void_p, POINTER(Step), *_RESULTS]),
    "apm2_call_approval": (c_bool, [c_void_p, POINTER(ApprovalTask), *_RESULTS]),
    "apm2_call_approval_wait": (c_bool, [c_void_p, POINTER(ApprovalTask), *_RESULTS]),
    "apm2_call_list": (c_bool, [c_void_p, POINTER(Selection), *_RESULTS]),
    "apm2_call_revision": (c_uint64, [c_void_p]),
    "apm2_call_is_done": (c_bool, [c_void_p]),
    "apm2_call_wait": (c_bool, [c_void_p, c_uint64]),
    "apm2_call_result": (c_bool, [c_void_p, POINTER(Detail)]),
    "apm2_call_json": (c_char_p, [c_void_p]),
    "apm2_call_held": (c_void_p, [c_void_p]),
    "apm2_call_close": (None, [_SLOT]),
    "apm2_watch_leases": (c_bool, [c_void_p, POINTER(WatchOptions), *_RESULTS]),
    "apm2_watch_records": (c_bool, [c_void_p, POINTER(WatchOptions), *_RESULTS]),
    "apm2_watch_objects": (c_bool, [c_void_p, POINTER(WatchOptions), *_RESULTS]),
    "apm2_watch_next": (c_bool, [c_void_p, c_uint64, POINTER(POINTER(Item)), POINTER(Detail)]),
    "apm2_watch_cursor": (c_char_p, [c_void_p]),
    "apm2_watch_silence_ms": (c_uint64, [c_void_p]),
    "apm2_watch_close": (None, [_SLOT]),
    "apm2_call_watch": (c_bool, [c_void_p, *_RESULTS]),
    "apm2_call_watch_reach": (c_bool, [c_void_p, c_uint64, c_uint64, *_RESULTS]),
    "apm2_held_token": (c_uint64, [c_void_p]),
    "apm2_held_id": (POINTER(c_char * 32), [c_void_p]),
    "apm2_held_left_ms": (c_uint64, [c_void_p]),
}


def _find() -> str:
    """pip puts the library into the package; other installations leave it to the system."""
    own = os.path.join(os.path.dirname(os.path.abspath(__file__)), "libapm2.so")
    return os.environ.get("APM2_LIBRARY") or (own if os.path.exists(own) else "libapm2.so.0")


def _load() -> ctypes.CDLL:
    try:
        loaded = ctypes.CDLL(_find())
        for name, (result, arguments) in _FUNCTIONS.items():
            function = getattr(loaded, name)
            function.restype = result
            function.argtypes = arguments
    except (OSError, AttributeError) as error:
        raise OSError(
            f"libapm2 is missing, or older than this package ({error}): install both from the "
            "same version, or set APM2_LIBRARY to the library's file"
        ) from None
    return loaded


library = _load()
