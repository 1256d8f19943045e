"""The programs of docs/examples behind gateways that are slow or go silent.

    silent_gateways.py LEADER_IN_GO NODE EXAMPLES GATEWAY GATEWAY TOKEN...

All cases run at once. Each has a caller in a namespace of its own, since the resource is fixed.
"""

import asyncio
import contextlib
import json
import os
import subprocess
import sys
import urllib.parse
import urllib.request

LEADER, NODE, EXAMPLES, FIRST, SECOND, *TOKENS = sys.argv[1:]
RESOURCE = "jobs/scheduler"
# A request has to remain abortable after a garbage collection, which a short run seldom sees.
NODE_WITH_GC = [NODE, "--expose-gc", "--import=data:text/javascript,setInterval(gc,1500).unref()"]


class Proxy:
    """Stands before the first gateway. Once `trigger` has passed in either direction, it withholds
    all answers, or with `cuts` the end of the next one. Connections stay open."""

    def __init__(self, trigger=None, cuts=False, delay=0):
        self.trigger, self.cuts, self.delay = trigger, cuts, delay
        self.is_silent = False
        self.target = urllib.parse.urlsplit(FIRST)

    async def start(self):
        self.server = await asyncio.start_server(self.serve, self.target.hostname, 0)
        return f"http://{self.target.hostname}:{self.server.sockets[0].getsockname()[1]}"

    async def serve(self, reader, writer):
        with contextlib.suppress(ConnectionError, asyncio.CancelledError):
            answers, requests = await asyncio.open_connection(*self.target.netloc.split(":"))
            await asyncio.gather(self.ask(reader, requests), self.answer(answers, writer))

    def note(self, data):
        self.is_silent |= self.trigger is not None and self.trigger in data

    async def ask(self, reader, writer):
        while data := await reader.read(65536):
            self.note(data)
            writer.write(data)

    async def answer(self, reader, writer):
        while data := await reader.read(65536):
            self.note(data)
            if self.is_silent and not self.cuts:
                return
            if self.is_silent and b"}" in data:
                writer.write(data[: data.index(b"}")])
                return
            asyncio.get_running_loop().call_later(self.delay, writer.write, data)


async def post(token, path, **members):
    headers = {"Authorization": f"Bearer {token}"}
    request = urllib.request.Request(f"{SECOND}/v1/{path}", json.dumps(members).encode(), headers)
    with await asyncio.to_thread(urllib.request.urlopen, request, timeout=30) as answer:
        return json.load(answer)


@contextlib.asynccontextmanager
async def running(command, token, proxy):
    """A slow gateway is the only kind that its program gets."""
    url = await proxy.start()
    gateways = f"{url},{url if proxy.delay else SECOND}"
    env = {**os.environ, "APM2_TOKEN": token, "APM2_GATEWAYS": gateways}
    process = await asyncio.create_subprocess_exec(*command, env=env, stdout=subprocess.PIPE)
    try:
        yield process
        assert proxy.delay or proxy.is_silent, "the gateway never went silent"
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


async def leads(token, command, proxy, blocked_ms=0):
    if blocked_ms:
        await post(token, "leases/acquire", resource=RESOURCE, ttl_ms=blocked_ms)
    async with running([*command, "ann"], token, proxy) as process:
        output, _ = await process.communicate()
        assert (process.returncode, output.count(b"does step")) == (0, 3), output
    # The repeats have left neither a lease nor a place in the queue.
    await post(token, "leases/acquire", resource=RESOURCE)


async def follows(token, proxy):
    async with running([*NODE_WITH_GC, f"{EXAMPLES}/follow.mjs"], token, proxy) as process:
        assert await process.stdout.readline() == b"nobody leads\n"
        for name in "ann", "bob", "cyd":
            await post(token, "objects/put", name=RESOURCE, value=name)
        for name in b"ann", b"bob", b"cyd":
            assert await process.stdout.readline() == name + b" leads\n"


def cases():
    for name, command in ("go", [LEADER]), ("js", [*NODE_WITH_GC, f"{EXAMPLES}/leader.mjs"]):
        yield f"{name}, silent from the start", leads, command, Proxy(b"")
        yield f"{name}, silent within an answer", leads, command, Proxy(b"objects/put", cuts=True)
        yield f"{name}, silent in a long wait", leads, command, Proxy(b"left_ms"), 25000
        yield f"{name}, silent at a renewal", leads, command, Proxy(b"leases/renew")
        yield f"{name}, slow", leads, command, Proxy(delay=5)
    yield "watch, silent from the start", follows, Proxy(b"")
    yield "watch, silent within a line", follows, Proxy(b'"bob"', cuts=True)
    yield "watch, slow", follows, Proxy(delay=5)


async def passes(token, name, case, *arguments):
    try:
        await asyncio.wait_for(case(token, *arguments), 60)
    except (AssertionError, OSError) as error:
        print(f"{name}: {error!r}")
        return False
    return True


async def main():
    runs = [passes(token, *case) for token, case in zip(TOKENS, cases(), strict=True)]
    return all(await asyncio.gather(*runs))


sys.exit(0 if asyncio.run(main()) else 1)
