"""The kinds of cluster that rows need. A lane makes one, and then runs rows of that shape."""

import database
import disks
import lines
import network
import processes
from gateway import Gateway


def plain(cluster):
    cluster.up()


def seven(cluster):
    cluster.up(n_nodes=7)


def named(cluster):
    network.write_hosts(cluster, [f"n{i}" for i in range(1, 5)])
    cluster.up("--domain", network.DOMAIN)


def with_lines(cluster):
    lines.make_lines(cluster)


def with_standbys(cluster):
    cluster.up()
    database.allow_standbys(cluster)


def with_proxies(cluster):
    cluster.up()
    database.put_behind_proxies(cluster)


def with_disks(cluster):
    cluster.up()
    disks.give_own_disks(cluster)


def with_module(cluster):
    cluster.up()
    processes.give_module(cluster)


def with_gateway(cluster):
    cluster.up()
    cluster.gateway = Gateway(cluster)


def for_load(cluster):
    cluster.up()


def for_routine(cluster):
    """The drill of routine changes founds its own."""


# The rows of these shapes are watched with the waits as they are shipped.
WITH_SHIPPED_WAITS = for_load, for_routine
