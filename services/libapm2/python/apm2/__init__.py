"""Leases and authority of an APM2 cluster, from Python.

    import apm2

    with apm2.lease("db/primary") as lease:
        work(lease.token)

The cluster is the one that APM2_CLUSTER and APM2_KEY name: a genesis file, and an actor's key.
Copies of these two files are all that a host needs. The lease is renewed by itself until the block
ends. Give `lease.token` to whatever the lease protects: a later holder has a higher one, so a
process that was paused can be refused.

A duration (`ttl`, `wait`, `timeout`) is a number of seconds, a `datetime.timedelta`, or a text
such as "1m30s".
"""

from ._session import Error, Lease, Session, connect, lease

__all__ = ["Error", "Lease", "Session", "connect", "lease"]
