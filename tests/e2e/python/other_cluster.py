"""Poses as the nodes of another cluster: other_cluster.py NODE CHAIN ADDRESS...

At each address it ends all handshakes, and sends NODE's greeting with another id in place of CHAIN.
It prints a line for each greeting.
"""

import selectors
import socket
import sys

CLIENT_PORT, GREETING_PORT = 9096, 9097


def main(node, chain, *addresses):
    with socket.create_connection((node, GREETING_PORT)) as line, line.makefile("rb") as stream:
        real = stream.read()
    greeting = real.replace(bytes.fromhex(chain), bytes(32))
    assert greeting != real
    selector = selectors.DefaultSelector()
    for address in addresses:
        for port in (CLIENT_PORT, GREETING_PORT):
            selector.register(socket.create_server((address, port)), selectors.EVENT_READ, port)
    while True:
        for key, _ in selector.select():
            with key.fileobj.accept()[0] as caller:
                if key.data == GREETING_PORT:
                    caller.sendall(greeting)
                    print("greeted", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
