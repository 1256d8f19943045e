"""Leases, objects and authority of an APM2 cluster, from Python.

    import apm2

    with apm2.lease("db/primary") as lease:
        work(lease.token)

The cluster is the one that APM2_CLUSTER and APM2_KEY name: a genesis file, and an actor's key.
Copies of these two files are all that a host needs. The lease is renewed by itself until the block
ends. Give `lease.token` to whatever the lease protects: a later holder has a higher one, so a
process that was paused can be refused.

A duration (`ttl`, `wait`, `timeout`) is a number of seconds, a `datetime.timedelta`, or a text
such as "1m30s".

These calls block the calling thread or greenlet. `apm2.aio` has the same calls for asyncio.
"""

from ._blocking import Election, Lease, Session, Watch, connect, lease
from ._errors import Error
from ._objects import Object, ObjectList
from ._observations import Cleaned, Observation, Reported
from ._values import Duration as Duration

# asyncio takes long to import.
lazy from . import aio as aio

__all__ = [
    "Election",
    "Error",
    "Lease",
    "Object",
    "ObjectList",
    "Observation",
    "Reported",
    "Cleaned",
    "Session",
    "Watch",
    "connect",
    "lease",
]
