"""grpc_limits.py HOST GREEDY_TOKEN MODEST_TOKEN: one caller exceeds the limits of gRPC.

Prints for each case how long the other caller's slowest read took meanwhile.
"""

import concurrent.futures
import contextlib
import socket
import struct
import sys
import time
from collections.abc import Iterator

from client import b64
from grpc_client import METHODS, GrpcClient, Json, pack

HOST, GREEDY, MODEST = sys.argv[1:]
DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY = 0, 1, 3, 4, 6, 7
END_STREAM, END_HEADERS = 1, 4
CALM = struct.pack(">I", 11)
REFUSED = struct.pack(">I", 7)
BEYOND_WINDOW = struct.pack(">I", 3)
KEY = {"key": b64("k")}
MIB = 1 << 20
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"


def client_of(token: str) -> GrpcClient:
    return GrpcClient(f"grpc://{HOST}:2379", headers={"token": token} if token else {})


def refused(path: str, body: Json | bytes, code: int, token: str = GREEDY) -> None:
    answer = client_of(token).send(path, body)[1]
    assert answer.get("code") == code, answer


def frame(kind: int, flags: int, stream: int, payload: bytes = b"") -> bytes:
    return struct.pack(">IBBI", len(payload), kind, flags, stream)[1:] + payload


def head(stream: int, path: str, token: str = GREEDY) -> bytes:
    fields = {":method": "POST", ":scheme": "http", ":path": METHODS[path][0], ":authority": HOST}
    fields |= {"content-type": "application/grpc", "token": token}
    block = "".join(f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in fields.items())
    return frame(HEADERS, END_HEADERS, stream, block.encode())


def call(stream: int, path: str, body: Json) -> bytes:
    data = pack(path, body)
    message = struct.pack(">BI", 0, len(data)) + data
    return head(stream, path) + frame(DATA, END_STREAM, stream, message)


def streams(n: int) -> range:
    return range(1, 2 * n, 2)


def converse(frames: list[bytes]) -> Iterator[tuple[int, int, bytes]]:
    """The server's frames until it closes. No window is ever opened, so data stalls at 64 KiB."""
    preface = PREFACE + frame(SETTINGS, 0, 0)
    data = b"".join([preface, *frames])  # first, because a connection may be silent for only 5 s
    with (
        concurrent.futures.ThreadPoolExecutor() as pool,
        socket.create_connection((HOST, 2379), 40) as link,
        link.makefile("rb") as reader,
        contextlib.suppress(ConnectionError),
    ):
        pool.submit(link.sendall, data)
        while len(start := reader.read(9)) == 9:
            size, kind, flags, _ = struct.unpack(">IBBI", b"\0" + start)
            yield kind, flags, reader.read(size)


def expect_reset(answers: Iterator[tuple[int, int, bytes]], code: bytes = CALM) -> None:
    last = None
    assert any((last := answer) == (RESET, 0, code) for answer in answers), f"closed after {last}"


def expect_early_end(frames: list[bytes]) -> None:
    assert (PING, 1, b"the last") not in converse([*frames, frame(PING, 0, 0, b"the last")])


def nest(tag: int, data: bytes) -> bytes:
    size = len(data)
    return bytes([tag, size & 127 | 128, size >> 7 & 127 | 128, size >> 14]) + data


def messages() -> None:
    refused("kv/put", bytes(20 * MIB), 8)
    refused("kv/put", bytes(20 * MIB), 16, token="")
    refused("kv/put", b"\x0a\x7f", 3)
    refused("kv/txn", b"\x0a\x00" * 81920, 3)
    refused("kv/txn", {"success": [{"request_range": KEY}] * 1280}, 3)
    deep = b""
    for _ in range(13000):
        deep = nest(0x12, nest(0x22, deep))
    refused("kv/txn", deep, 3)
    assert client_of("x" * 160 * 1024).send("kv/range", KEY)[0] != 200


def pings() -> None:
    expect_early_end([head(1, "watch"), frame(PING, 0, 0, bytes(8)) * 200000])


def cancellations() -> None:
    """A slow machine may take them at less than the limit's rate."""
    frames = [head(i, "watch") + frame(RESET, 0, i, CALM) for i in streams(200000)]
    any(kind == PING for kind, _, _ in converse([*frames, frame(PING, 0, 0, bytes(8))]))


def strangers() -> None:
    expect_early_end([head(i, "kv/range", "wrong") for i in streams(20000)])


def many_streams() -> None:
    n_ended = 0
    for kind, _, _ in converse([head(i, "watch") for i in streams(81920)]):
        n_ended += kind == RESET
        if n_ended >= 81920 - 8192:
            return


def unfinished_messages() -> None:
    start = struct.pack(">BI", 0, MIB) + bytes(16000)
    frames = [head(i, "kv/put") + frame(DATA, 0, i, start) for i in streams(1000)]
    expect_reset(converse(frames))
    frames += [frame(DATA, 0, i, bytes(16000)) for i in streams(1000)] * 19
    # By its version, nghttp2 ends the stream or the connection.
    assert any(k in (RESET, GOAWAY) and BEYOND_WINDOW in p for k, _, p in converse(frames))


def wrong_heads() -> None:
    """Only the last of these is a call of gRPC."""
    post, kind = b"\0\7:method\4POST", b"\x10application/grpc"
    good = head(1, "kv/put")[9:]
    methods = (b"\0\7:method\3GET", b"\0\7:method\4post", b"", post * 2, post + b"\0\2:x\0")
    blocks = [good.replace(post, other) for other in methods]
    blocks += [good.replace(post, b"") + post, good.replace(kind, b"\x14application/grpc-web")]
    key = {"key": b64("heads")}
    body = call(1, "kv/put", key)[9 + len(good) :]
    for block in [*blocks, good + b"\0\x0aconnection\5close", good]:
        answers = converse([frame(HEADERS, END_HEADERS, 1, block), body])
        assert any(answer[0] == HEADERS for answer in answers)
        assert ("kvs" in client_of(GREEDY).call("kv/range", **key)) == (block == good), block


def unread_answers() -> None:
    client_of(GREEDY).call("kv/put", **KEY, value=b64(bytes(MIB)))
    expect_reset(converse([call(i, "kv/range", KEY) for i in streams(2000)]))


def unread_watches() -> None:
    wish = {"create_request": KEY | {"start_revision": 1}}
    expect_reset(converse([call(i, "watch", wish) for i in streams(2000)]), REFUSED)


def slow_upload() -> None:
    """A client's own ping waits behind its data, so the server has to show that it lives."""
    with socket.create_connection((HOST, 2379), 40) as link:
        link.sendall(PREFACE + frame(SETTINGS, 0, 0) + head(1, "kv/put"))
        link.sendall(frame(DATA, 0, 1, struct.pack(">BI", 0, MIB)))
        for _ in range(6):
            time.sleep(0.5)
            link.sendall(frame(DATA, 0, 1, bytes(16000)))
        received = b""
        while frame(PING, 0, 0, bytes(8)) not in received:
            assert (more := link.recv(1000)), "no sign of life"
            received += more


def main() -> None:
    modest = client_of(MODEST)
    modest.call("kv/put", **KEY)
    slow_upload()
    wrong_heads()
    floods = [pings, cancellations, strangers, many_streams]
    for case in [messages, *floods, unfinished_messages, unread_answers, unread_watches]:
        slowest = 0.0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            running = pool.submit(case)
            while concurrent.futures.wait([running], 0.02).not_done:
                began = time.monotonic()
                modest.call("kv/range", **KEY)
                slowest = max(slowest, time.monotonic() - began)
        running.result()
        print(f"{case.__name__}_ms={1000 * slowest:.0f}", flush=True)
        assert slowest < 2, case
        time.sleep(1)  # the caller's rate recovers
        client_of(GREEDY).call("kv/range", **KEY)


if __name__ == "__main__":
    main()
