"""Reports on 1000 jobs in bulk, to APM2 or to a bucket of NATS JetStream with three replicas.

reports.py ours GENESIS KEY N | read GENESIS KEY | nats HOST N
"""

import json
import socket
import statistics
import sys
import time

import apm2

JOBS = 1000


def progress(step):
    return {"percent": step % 100, "step": step, "note": f"{step:016}"}


def ours(genesis, key, n):
    with apm2.connect(genesis, key) as session:
        for step in range(int(n) // JOBS):
            item = {"kind": "Progress", "value": progress(step)}
            session.observations.report({"id": f"job-{job}", **item} for job in range(JOBS))


def read(genesis, key):
    times = []
    with apm2.connect(genesis, key) as session:
        for job in range(200):
            began = time.monotonic()
            assert session.observations.get(f"job-{job}", "Progress")
            times.append(time.monotonic() - began)
    print(round(statistics.median(times) * 1000, 2))


def nats(host, n):
    link = socket.create_connection((host, 4222), timeout=10)
    lines = link.makefile("rb")
    link.sendall(b'CONNECT {"verbose":false}\r\nSUB answers 1\r\n')

    def ask(subjects, value):
        body = json.dumps(value)
        messages = (f"PUB {subject} answers {len(body)}\r\n{body}\r\n" for subject in subjects)
        link.sendall("".join(messages).encode())
        for _ in subjects:
            while not (line := next(lines)).startswith(b"{"):
                if line.startswith(b"PING"):
                    link.sendall(b"PONG\r\n")
            assert b'"error"' not in line, line

    bucket = {"name": "jobs", "subjects": ["job.*"], "num_replicas": 3, "max_msgs_per_subject": 1}
    ask(["$JS.API.STREAM.CREATE.jobs"], bucket)
    for step in range(int(n) // JOBS):
        ask([f"job.{job}" for job in range(JOBS)], progress(step))


if __name__ == "__main__":
    {"ours": ours, "read": read, "nats": nats}[sys.argv[1]](*sys.argv[2:])
