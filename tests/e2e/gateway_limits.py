#!/usr/bin/env python3
"""One caller exceeds each limit of a gateway tenfold, while another one keeps reading."""

import argparse
import asyncio
import base64
import collections
import contextlib
import json
import os
import pathlib
import resource
import select
import signal
import socket
import ssl
import sys
import time

KIB = 1024
BODY_MAX = 128 * KIB
WRITE_BODY_MAX = 2304 * KIB
PATIENCE_S = 180
# Far above a read on a busy machine, and below every timeout that could hide a blocked loop.
DELAY_MAX_S = 3
CLOSED = 0
PLAIN_PORT, TLS_PORT = 2379, 2380

parser = argparse.ArgumentParser()
for positional in ("host", "greedy", "modest"):
    parser.add_argument(positional)
for option in ("connections", "requests", "watches", "rate", "memory-mib", "pid"):
    parser.add_argument(f"--{option}", type=int, required=True)
parser.add_argument("--other-address", required=True, help="the modest caller's, over TLS")
args = parser.parse_args()

tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE


def encoded(data):
    return base64.b64encode(data).decode()


def head(path, size, token=args.greedy, more=""):
    length = "Transfer-Encoding: chunked" if size is None else f"Content-Length: {size}"
    credentials = f"Authorization: {token}\r\n" if token else ""
    lines = f"POST /v3/{path} HTTP/1.1\r\nHost: {args.host}\r\n{length}\r\n{credentials}{more}\r\n"
    return lines.encode()


def request(path, body, token=args.greedy):
    text = json.dumps(body).encode()
    return head(path, len(text), token) + text


def native_get(target, token=args.greedy):
    lines = f"GET /v1/{target} HTTP/1.1\r\nHost: {args.host}\r\nAuthorization: {token}\r\n\r\n"
    return lines.encode()


def client_hello():
    output = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        tls.wrap_bio(ssl.MemoryBIO(), output).do_handshake()
    return output.read()


class Client:
    """A connection that reads only when it is told to."""

    def __init__(self):
        self.socket = socket.socket()
        self.socket.setblocking(False)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16 * KIB)
        self.unread = self.body = b""

    async def send(self, data):
        try:
            await asyncio.get_running_loop().sock_sendall(self.socket, data)
        except ConnectionError:
            pass  # the answer, if there is one, can still be read

    async def fill(self):
        part = await asyncio.get_running_loop().sock_recv(self.socket, 64 * KIB)
        if not part:
            raise ConnectionResetError
        self.unread += part

    async def status(self):
        try:
            while b"\r\n\r\n" not in self.unread:
                await self.fill()
            lines, _, self.unread = self.unread.partition(b"\r\n\r\n")
            size = int((lines.partition(b"Content-Length: ")[2].split() or [0])[0])
            while len(self.unread) < size:
                await self.fill()
        except ConnectionError:
            return CLOSED
        self.body, self.unread = self.unread[:size], self.unread[size:]
        return int(lines.split()[1])

    def close(self):
        self.socket.close()


async def connect(data=b"", port=PLAIN_PORT, source=None):
    client = Client()
    if source is not None:
        client.socket.bind((source, 0))
    await asyncio.get_running_loop().sock_connect(client.socket, (args.host, port))
    await client.send(data)
    return client


async def status_of(data):
    client = await connect(data)
    status = await client.status()
    client.close()
    return status


async def call(path, body, token=args.greedy):
    while True:
        client = await connect(request(path, body, token))
        status = await client.status()
        client.close()
        if status != 429 or token != args.greedy:
            assert status == 200, f"{path}: status {status}: {client.body[:200]}"
            return json.loads(client.body)
        await asyncio.sleep(0.2)


async def metric(series):
    reader, writer = await asyncio.open_connection(args.host, 9475)
    writer.write(b"GET /metrics HTTP/1.0\r\n\r\n")
    lines = (await reader.read()).decode().splitlines()
    writer.close()
    return next(float(line.split()[-1]) for line in lines if series in line and line[0] != "#")


async def await_metric(series, holds):
    while not holds(await metric(series)):
        await asyncio.sleep(0.2)


async def open_watches(n):
    watchers = []
    while len(watchers) < n:
        watchers.append(await connect(WATCH))
        assert await watchers[-1].status() == 200, watchers[-1].body
        await asyncio.sleep(1 / args.rate)
    await await_metric("apm2_gateway_watches", lambda open_ones: open_ones == n)
    return watchers


async def answers_to(n, data):
    """Sends a request `n` times without waiting, and counts the statuses with their bodies."""
    client, answers = await connect(), collections.Counter()
    sending = asyncio.create_task(client.send(data * n))
    for _ in range(n):
        answers[await client.status(), client.body] += 1
    await sending
    client.close()
    return answers


def check_refused(answers, setting):
    assert any(setting in body for _, body in answers), answers
    assert {status for status, _ in answers} == {429}, answers


async def close_all(clients):
    for client in clients:
        client.close()
    await await_metric("apm2_gateway_connections{", lambda n: n <= 2)


CREDENTIALS = f"Authorization: {args.greedy}\r\n"
WATCH = request("watch", {"create_request": {"key": encoded(b"watched")}})


# ---- the limits ----


async def large_requests():
    huge = b" " * (10 * WRITE_BODY_MAX)
    assert await status_of(head("kv/range", BODY_MAX) + b'{"key":"aw=="}'.ljust(BODY_MAX)) == 200
    assert await status_of(head("kv/range", 10 * BODY_MAX)) == 413
    assert await status_of(head("kv/put", len(huge))) == 413, "it waits for an oversized body"
    assert await status_of(head("kv/put", len(huge)) + huge) == 413
    assert await status_of(head("kv/range", None) + b"%x\r\n" % len(huge) + huge) == 413
    assert await status_of(head("auth/authenticate", 40 * KIB, None) + huge[: 40 * KIB]) == 413
    assert await status_of(head("kv/put", 0, more=f"X: {'x' * 320 * KIB}\r\n")) == 431
    assert await status_of(head("x" * 320 * KIB, 0)) == 414
    for dense in (b"[" * BODY_MAX, b'{"a":[' + b"{}," * (BODY_MAX // 4) + b"{}]}"):
        assert await status_of(head("kv/put", len(dense)) + dense) in (400, 413)


async def slow_requests():
    async def drip(first):
        client = await connect(first)
        answer = asyncio.create_task(client.status())
        for _ in range(100):
            if not (await asyncio.wait([answer], timeout=0.5))[0] and first:
                await client.send(b"x")
        client.close()
        assert answer.done() and answer.result() == 408, f"a slow request got {answer}"

    beginnings = (b"", b"POST /", head("kv/put", 1000)[:-4], head("kv/put", 1000))
    await asyncio.gather(*(drip(first) for first in beginnings))


async def many_connections():
    watchers = await open_watches(1)
    clients = collections.deque()
    for _ in range(10 * args.connections):
        clients.append(await connect(b"POST /v3/kv/put HTTP/1.1\r\nX: " + b"x" * 16 * KIB))
        if len(clients) > 2 * args.connections:
            oldest = clients.popleft()
            assert await oldest.status() in (CLOSED, 408)
            oldest.close()
    assert await metric("apm2_gateway_connections{") <= args.connections
    assert await metric("apm2_gateway_watches") == 1, "a watch made room for strangers"
    await close_all([*watchers, *clients])


def loop_cpu_s():
    fields = pathlib.Path(f"/proc/{args.pid}/task/{args.pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


async def slow_handshakes():
    before = loop_cpu_s()
    clients = [await connect(first, TLS_PORT) for first in (b"", b"\x16", client_hello())]
    assert [await client.status() for client in clients] == 3 * [CLOSED]
    assert loop_cpu_s() - before < 0.5, "it spins while a client is silent"
    await close_all(clients)


async def large_handshakes():
    before = await metric('"slow_request"')
    hello = b"\x01\xff\xff\xff".ljust(10 * 32 * KIB, b"\0")
    records = (b"\x16\x03\x03\x04\x00" + hello[at : at + KIB] for at in range(0, len(hello), KIB))
    client = await connect(b"".join(records), TLS_PORT)
    assert await client.status() == CLOSED
    assert await metric('"slow_request"') == before, "it waits for an oversized handshake"
    await close_all([client])


async def addresses_take_turns():
    """epoll reports the answers in the order in which they arrived, however late it is asked."""
    hello, n = client_hello(), 200
    with select.epoll() as answers:
        os.kill(args.pid, signal.SIGSTOP)
        try:
            clients = [await connect(hello, TLS_PORT) for _ in range(n)]
            clients.append(await connect(hello, TLS_PORT, args.other_address))
            for client in clients:
                answers.register(client.socket, select.EPOLLIN | select.EPOLLONESHOT)
        finally:
            os.kill(args.pid, signal.SIGCONT)
        order = []
        while (last := clients[-1].socket.fileno()) not in order:
            await asyncio.sleep(0.01)
            order += [fd for fd, _ in answers.poll(0, n + 1)]
    assert order.index(last) < n / 2, f"another address waited for {order.index(last)} handshakes"
    await close_all(clients)


async def many_handshakes():
    hello, clients = client_hello(), collections.deque()
    for _ in range(10 * args.connections):
        clients.append(await connect(hello, TLS_PORT))
        await asyncio.sleep(0)
        if len(clients) > 2 * args.connections:
            clients.popleft().close()
    await close_all(clients)


async def many_bodies():
    """They arrive at the same moment, and are as costly to parse as they can be."""
    body = (b'{"a":[' + b"12345678901," * (BODY_MAX // 13) + b"0]}").ljust(BODY_MAX)
    data = head("cluster/member/list", BODY_MAX) + body
    n = min(10 * args.memory_mib * 8, args.connections // 2)

    async def upload():
        client = await connect(data[:-1])
        await asyncio.sleep(0.2)
        await client.send(data[-1:])
        status = await client.status()
        client.close()
        return status

    statuses = collections.Counter(await asyncio.gather(*(upload() for _ in range(n))))
    # Those that wait may take a quarter of the connections.
    assert statuses[200] >= args.connections // 4 and set(statuses) <= {200, 429}, statuses


async def many_requests():
    # Each holder stays under way until its body arrives. Five seconds may be too few on a busy
    # machine, and then the round is repeated.
    status = None
    while status != 200:
        holders = [await connect(head("kv/range", 14)) for _ in range(args.requests)]
        await asyncio.sleep(0.5)
        others = asyncio.create_task(
            answers_to(9 * args.requests, request("kv/range", {"key": "aw=="}))
        )
        waiter = asyncio.create_task(status_of(request("kv/range", {"key": "aw=="})))
        await asyncio.sleep(0.5)
        has_waited = not waiter.done()
        assert await status_of(f"GET /livez HTTP/1.0\r\n{CREDENTIALS}\r\n".encode()) == 200
        await holders[0].send(b'{"key":"aw=="}')
        status = await holders[0].status()
        assert {await waiter} | {answer[0] for answer in await others} == {200}
        await close_all(holders)
    assert has_waited, "a request beyond the limit did not wait"


async def many_watches():
    watchers = await open_watches(args.watches)
    check_refused(await answers_to(9 * args.watches, WATCH), b"gateway_caller_watches")
    await close_all(watchers)
    await await_metric("apm2_gateway_watches", lambda n: n == 0)


async def high_rate():
    # A body of 100 KiB counts as 101 requests, so that one client can send ten times the rate. It
    # is no JSON, because a busy machine cannot parse that much in a second.
    data = head("cluster/member/list", 100 * KIB) + b"x" * 100 * KIB
    statuses, began = collections.Counter(), time.monotonic()
    for answers in await asyncio.gather(*(answers_to(args.rate // 100, data) for _ in range(10))):
        statuses.update(status for status, _ in answers.elements())
    took_s = time.monotonic() - began
    assert set(statuses) == {400}, (statuses, took_s)
    assert statuses[400] * 101 <= args.rate * (took_s + 1), (statuses, took_s)


async def unread_answers():
    for i in range(32):
        await call("kv/put", {"key": encoded(b"big%d" % i), "value": encoded(bytes(24 * KIB))})
    data = request("kv/range", {"key": encoded(b"big"), "range_end": encoded(b"bih")})
    before = await metric('"slow_reader"')
    clients = [await connect(data) for _ in range(10 * args.memory_mib)]  # 1 MiB each
    await await_metric('"slow_reader"', lambda n: n > before)
    statuses = collections.Counter(await asyncio.gather(*(client.status() for client in clients)))
    assert statuses[200] >= 5 * args.memory_mib and set(statuses) <= {200, CLOSED}, statuses
    await close_all(clients)


async def unread_watches():
    before = await metric('"slow_reader"')
    watchers = await open_watches(args.watches)
    for _ in range(10 * 256 // 32):
        await call("kv/put", {"key": encoded(b"watched"), "value": encoded(bytes(24 * KIB))})
    await asyncio.sleep(12)
    assert await metric("apm2_gateway_watches") == args.watches
    assert await metric('"slow_reader"') == before
    await close_all(watchers)


async def unread_lists():
    """Each watch begins with all leases, of which its client reads none."""
    clients, answers = [], collections.Counter()
    for _ in range(5):
        clients += [await connect(native_get("watch/leases")) for _ in range(10)]
        for client in clients[-10:]:
            answers[await client.status(), b"watches begin" in client.body] += 1
    assert answers[200, False] > 0 and answers[429, True] > 0, answers
    await call("kv/put", {"key": "aw=="})
    await close_all(clients)
    assert await status_of(native_get("watch/leases")) == 200


async def many_pages():
    data = native_get("leases?limit=5000&prefix=greedy/0")
    clients = [await connect(data) for _ in range(args.requests)]
    statuses = collections.Counter([await client.status() for client in clients])
    assert statuses[200] > 0 and set(statuses) <= {200, 429, 503}, statuses
    await close_all(clients)


async def read_over_tls():
    reader, writer = await asyncio.open_connection(
        args.host, TLS_PORT, ssl=tls, local_addr=(args.other_address, 0)
    )
    writer.write(native_get("object?name=modest/absent", args.modest))
    status = await reader.readline()
    writer.transport.abort()
    assert b" 404 " in status, status


async def read_meanwhile(delays, is_over_tls):
    while True:
        began = time.monotonic()
        await (read_over_tls() if is_over_tls else call("kv/range", {"key": "aw=="}, args.modest))
        delays.append(time.monotonic() - began)
        await asyncio.sleep(0.05)


async def main():
    delaying = []
    sys.stdout.reconfigure(line_buffering=True)
    for case in (
        large_requests,
        slow_requests,
        many_connections,
        slow_handshakes,
        large_handshakes,
        addresses_take_turns,
        many_handshakes,
        many_bodies,
        many_requests,
        many_watches,
        high_rate,
        unread_answers,
        unread_watches,
        unread_lists,
        many_pages,
    ):
        if case.__name__ not in os.environ.get("LIMITS_ONLY", case.__name__).split():
            continue
        delays = [0.0]
        await call("kv/range", {"key": "aw=="})
        await asyncio.sleep(1)  # the rate's bucket fills
        try:
            async with asyncio.timeout(PATIENCE_S * (1 + args.connections // KIB)):
                async with asyncio.TaskGroup() as group:
                    modest = group.create_task(read_meanwhile(delays, case is many_handshakes))
                    await case()
                    modest.cancel()
        except Exception as error:
            raise AssertionError(f"{case.__name__}: {error!r}") from error
        print(f"note gateway_limits {case.__name__}: other caller {max(delays) * 1000:.0f} ms")
        if max(delays) >= DELAY_MAX_S:
            delaying.append(case.__name__)
    assert not delaying, f"the other caller is delayed by {delaying}"


hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
asyncio.run(main())
