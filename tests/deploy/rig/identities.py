"""The manual's pod that takes a lock with its service account, and a change of the signing key."""

from rig.checks import HERE, attempt, check, expect, manual, sh, wait_until
from rig.pods import blocks, get, uids

HEADING = "A pod that takes a lock"


def statuses(token: str) -> set[str]:
    """What the gateways answer to this token."""
    return {
        attempt(f"""curl -sm 20 --cacert gateway.crt --connect-to ::{pod["status"]["podIP"]}: \
            -H @- -o /dev/null -w '%{{http_code}}' https://apm2-gateway:2379/v1/leases""",
                f"Authorization: Bearer {token}").stdout
        for pod in get("pods -l app=apm2-gateway")["items"]
    }


def token_of(account: str, audience: str = "apm2") -> str:
    return sh(f"kubectl -n shop create token {account} --audience {audience} --duration 1h")


def run_job() -> None:
    sh("kubectl create -f -", manual("kubernetes.md", HEADING, "yaml")[0])
    wait_until("the Job's end", """kubectl -n shop logs -l job-name=migrate
        kubectl -n shop wait --for condition=Complete job/migrate --timeout 10s""", 240)
    order = sh("""kubectl -n shop logs -l job-name=migrate --timestamps | sort |
        grep -oE ' (begin|end)$'; kubectl -n shop delete job migrate --cascade=foreground >&2""")
    expect(order.split() == ["begin", "end"] * 2, f"the pods did not take turns: {order}")


def change_signing_key() -> None:
    """From ES256 to RS256. As in a real rotation, the old key stays in the published set."""
    sh(f""". {HERE}/rig/tools.sh
        pid=$(</run/rig/kube-apiserver.started)
        cd "$(readlink /proc/$pid/cwd)"
        mapfile -d '' command </proc/$pid/cmdline
        key=$(mktemp -p .); openssl genrsa -out $key 2048
        kill -9 $pid
        await "the end of the API server" test ! -e /proc/$pid
        daemon "${{command[@]}}" --service-account-signing-key-file $key \
            --service-account-key-file $key""")
    wait_until("the API server", "kubectl get --raw /readyz")


@check
def pod_login() -> None:
    before = uids()
    sh(blocks(HEADING)[0])
    expect(uids() == before, "the validators were restarted for the gateway")
    old = token_of("migrate")
    wait_until("the caller at both gateways", lambda: statuses(old) == {"200"})
    expect(statuses(token_of("default")) == {"401"}, "another account gets in")
    expect(statuses(token_of("migrate", "other")) == {"401"}, "another audience gets in")
    run_job()
    change_signing_key()
    new = token_of("migrate")
    expect(new.split(".")[0] != old.split(".")[0], "the signing key is the same")
    expect(statuses(new) == {"200"}, "the first token of the new key is refused")
    expect(statuses(old) == {"200"}, "a token of the old key is refused")
    run_job()
