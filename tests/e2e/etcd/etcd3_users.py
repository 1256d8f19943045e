"""etcd3_users.py URL: python-etcd3 at work. Reads ETCDCTL_CACERT and ETCDCTL_USER."""

import os
import sys
import urllib.parse

import etcd3


def main(url: str) -> None:
    place = urllib.parse.urlsplit(url)
    user, _, password = os.environ.get("ETCDCTL_USER", "").partition(":")
    client = etcd3.client(
        place.hostname,
        place.port,
        ca_cert=os.environ.get("ETCDCTL_CACERT"),
        user=user or None,
        password=password or None,
        timeout=60,
        grpc_options=[("grpc.enable_http_proxy", 0)],
    )
    events, cancel = client.watch_prefix("py/", prev_kv=True)
    lease = client.lease(600)
    client.put("py/a", "1")
    assert client.replace("py/a", "1", "2") and not client.replace("py/a", "1", "3")
    client.put("py/b", "4", lease=lease)
    assert [value for value, _ in client.get_prefix("py/", sort_order="descend")] == [b"4", b"2"]
    assert lease.refresh()[0].TTL == 600 and list(lease.keys) == [b"py/b"]
    lease.revoke()
    assert [next(events).prev_value for _ in range(4)] == [b"", b"1", b"", b"4"]
    cancel()
    with client.lock("py") as lock:
        assert lock.is_acquired()
    assert client.status().leader.id in [member.id for member in client.members]
    assert client.delete_prefix("py/").deleted == 1


if __name__ == "__main__":
    main(sys.argv[1])
