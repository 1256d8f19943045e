#!/usr/bin/env python3
"""Poses as the first validator to the client library, without any key. Exit 0: the library sent nothing.

    false_node.py GENESIS      of a cluster that does not run; APM2_LIBRARY names the library

It skips CURVE's WELCOME and seals READY with a key of zeros, which libzmq alone accepts.
"""
import ctypes
import json
import os
import socket
import sys
import threading
import time

# Loaded first, as in a program that has sockets of its own.
zmq = ctypes.CDLL("libzmq.so.5", ctypes.RTLD_GLOBAL)
library = ctypes.CDLL(os.environ["APM2_LIBRARY"])
library.apm2_cluster_open.restype = library.apm2_client_new.restype = ctypes.c_bool

GREETING = b"\xff" + bytes(8) + b"\x7f\3\0" + b"CURVE".ljust(20, b"\0") + b"\1" + bytes(31)
HELLO_BYTES = 202
MAC_BYTES = 16
CONNECTIONS = 3


def ready():
    plain, count = b"\x0bSocket-Type\0\0\0\6ROUTER", (1).to_bytes(8, "big")
    box = ctypes.create_string_buffer(MAC_BYTES + len(plain))
    zmq.crypto_box_easy_afternm(
        box, plain, ctypes.c_ulonglong(len(plain)), b"CurveZMQREADY---" + count, bytes(32)
    )
    body = b"\5READY" + count + box.raw
    return bytes([4, len(body)]) + body


def gets_message(connection):
    connection.sendall(GREETING)
    hello = connection.recv(len(GREETING) + HELLO_BYTES, socket.MSG_WAITALL)
    assert b"\5HELLO" in hello, hello
    connection.sendall(ready())
    try:
        return connection.recv(1) != b""
    except ConnectionResetError:
        return False


def ask_for_ever(genesis):
    cluster, client = ctypes.c_void_p(), ctypes.c_void_p()
    assert library.apm2_cluster_open(os.fsencode(genesis), ctypes.byref(cluster), None)
    assert library.apm2_client_new(cluster, 0, ctypes.byref(client), None)
    while True:
        library.apm2_client_query(client, ctypes.c_uint64(1), b"status", None, None)
        time.sleep(0.02)


with open(sys.argv[1]) as file:
    first = json.load(file)["validators"][0]
server = socket.create_server((first["address"], first["client_port"]))
threading.Thread(target=ask_for_ever, args=[sys.argv[1]], daemon=True).start()
for _ in range(CONNECTIONS):
    with server.accept()[0] as connection:
        if gets_message(connection):
            sys.exit("the library talks to a server that has no key")
