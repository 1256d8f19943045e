#!/usr/bin/env python3
"""silent_proxy.py LISTEN SERVER: a proxy between two Unix sockets.

On SIGUSR1 it ends its present sessions at the server, as a failover does. Their connections stay
open for the clients, but silent. New connections work.
"""

import select
import signal
import socket
import sys


def main():
    path, server = sys.argv[1:]
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(path)
    listener.listen()
    other_end, sessions, silent, signals = {}, [], [], []
    signal.signal(signal.SIGUSR1, lambda *_: signals.append(True))
    while True:
        if signals:
            signals.clear()
            silent += other_end
            other_end.clear()
            while sessions:
                sessions.pop().close()
        for ready in select.select([listener, *other_end], [], [], 0.1)[0]:
            if ready is listener:
                client, session = listener.accept()[0], socket.socket(socket.AF_UNIX)
                session.connect(server)
                sessions.append(session)
                other_end |= {client: session, session: client}
            elif ready in other_end and not forward(ready, other_end[ready]):
                other_end.pop(other_end[ready]).close()
                other_end.pop(ready).close()


def forward(source, sink):
    try:
        data = source.recv(1 << 16)
        sink.sendall(data)
    except OSError:
        return False
    return bool(data)


main()
