"""A gateway's CPU for each request with its own bearer token and with a repeated OIDC token.

    tokens.py APM2 CLUSTER HOST PID

The two take turns. It prints the medians of the rounds as one line of JSON.
"""

import json
import pathlib
import statistics
import subprocess
import sys

from client import Client
from issuer import Issuer

ROUNDS = 15
program, cluster, host, pid = sys.argv[1:]


def add_caller(*words):
    command = [program, "--cluster", cluster, "gateway", "add", "--json", *words]
    return json.loads(subprocess.check_output(command)).get("token")


def cpu_ns():
    threads = pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


def cpu_us_of(client, request, n):
    before = cpu_ns()
    for _ in range(n):
        assert client.text(*request)[0] == 200
    return (cpu_ns() - before) / n / 1000


issuer = Issuer(host, "RS256")
add_caller("oidc", "--issuer", issuer.url, "--audience", "apm2", "--claim", "sub=job")
tokens = [add_caller("bearer"), issuer.token(padding="x" * 500)]  # 1.2 KB, like a pod's
url = f"http://{host}:2379"
clients = [Client(url, headers={"Authorization": f"Bearer {it}"}) for it in tokens]
result = {}
for name, request, n in [
    ("get", ("POST", "/v3/kv/range", {"key": "aw=="}), 100),
    ("local", ("GET", "/v1/caller"), 1000),
]:
    rounds = [[cpu_us_of(client, request, n) for client in clients] for _ in range(ROUNDS)]
    result[f"bearer_{name}_us"] = statistics.median(bearer for bearer, _ in rounds)
    result[f"oidc_{name}_ratio"] = statistics.median(oidc / bearer for bearer, oidc in rounds)
print(json.dumps(result))
