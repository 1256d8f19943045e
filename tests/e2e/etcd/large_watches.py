"""large_watches.py HOST TOKEN KIND: each of many watches of the caller `app` gets a large value."""

import concurrent.futures
import http.client
import json
import sys

from client import Client, b64

HOST, TOKEN, KIND = sys.argv[1:]
N_WATCHES = 300
VALUE = "v" * (1 << 20)
CLIENT = Client(f"http://{HOST}:2379", 120, {"Authorization": f"Bearer {TOKEN}"})


def watch(start: str = "now") -> http.client.HTTPResponse:
    if KIND == "etcd":
        return CLIENT.watch(key=b64(KIND)).response
    connection = CLIENT.connect()
    path = "records?prefix" if KIND == "records" else "object?name"
    connection.request("GET", f"/v1/watch/{path}=app/{KIND}&from={start}", headers=CLIENT.headers)
    response = connection.getresponse()
    assert response.status == 200, response.read()
    return response


def await_value(response: http.client.HTTPResponse) -> None:
    last = b""
    while len(line := response.readline()) < len(VALUE):
        assert line, f"the watch has ended after {last[:300]!r}"
        last = line
        if b"FELL_BEHIND" in line:  # a slow machine takes over 30 s for all watches
            response = watch(json.loads(line)["cursor"])


def put() -> None:
    CLIENT.call("kv/put", key=b64(KIND), value=b64(VALUE))


def main() -> None:
    watches = []
    if KIND == "present":
        put()
        for _ in range(N_WATCHES):
            watches.append(watch())
            await_value(watches[-1])
        return
    with concurrent.futures.ThreadPoolExecutor(N_WATCHES) as pool:
        watches = list(pool.map(lambda _: watch(), range(N_WATCHES)))
        readers = pool.map(await_value, watches)
        put()
        list(readers)


if __name__ == "__main__":
    main()
