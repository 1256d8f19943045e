"""What a gateway that is bound to one caller owes to the clients of the etcd that it replaces."""

from gateway import PORT, Gateway, key
from harness import expect


def check_bound_gateway(report, cluster):
    cluster.run("gateway", "add", "bound", "--callers", cluster.dir / "callers", "--leases-max=1")
    with Gateway(cluster, f"{cluster.net}.1", None, bound_to="bound") as gateway:
        with report.check("a gateway is healthy with a full quota"):
            stay_healthy_when_full(gateway)
        with report.check("a gateway lets its bound caller in with an outdated token"):
            go_on_with_an_outdated_token(gateway)


def stay_healthy_when_full(gateway):
    """A probe must not take away the gateway through which the caller has to delete."""
    with gateway.answer(PORT, "/v3/kv/put", {"key": key("k"), "value": key("x" * 9000)}) as answer:
        expect(b"space exceeded" in answer.read(), "the quota has room")
    expect(gateway.call("/health")["health"] == "true", "it is not healthy")


def go_on_with_an_outdated_token(gateway):
    credentials = {"name": gateway.bound_to, "password": "apm2_" + "0" * 48}
    with gateway.answer(PORT, "/v3/auth/authenticate", credentials) as answer:
        said = answer.read().decode()
    expect("authentication is not enabled" in said, said)
