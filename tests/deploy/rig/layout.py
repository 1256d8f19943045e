"""Checks of deploy/k8s/development, where each validator has a StatefulSet.

They also run with the files and images of 0.2.0, and then type what that version's manual said.
"""

from rig.checks import (
    FAULTY,
    RELEASED,
    ROOT,
    FaultError,
    attempt,
    check,
    expect,
    manual,
    refuses,
    sh,
    time_restarts,
    use_files,
    version,
    wait_until,
)
from rig.pods import (
    await_health,
    certify,
    client,
    get,
    replace_volume,
    start_pod,
    token_in,
    uids,
)

_, INSTALL, APPLY, ADD_TOOLBOX, LENGTHEN, ADD_GATEWAY = manual(
    "../deploy/k8s/README.md", "One StatefulSet per validator"
)
SHORT_DNS = "export DNS_SECONDS=10\n"  # this CoreDNS gives its answers five seconds


def use(tag: str) -> None:
    use_files(tag)
    if tag == FAULTY:  # which has no toolbox, and does not fit two cores
        sh(f"""cd deploy/k8s
            cp -r {ROOT}/deploy/k8s/toolbox .
            sed -i 's|prepare-client.*|sh, -c, "trap exit TERM; install -m 600 /genesis/* /keys/* \
                /secure; sleep infinity \\& wait"]|' toolbox/toolbox.yaml
            sed -i 's/cpu: 50m/cpu: 5m/' base/node.yaml""")
    if tag != "latest":
        sh(f"""cd deploy/k8s
            sed -i -E 's/(image: [a-z2-]+).*/\\1:{tag}/' {{base,gateway,toolbox}}/*.yaml""")


def install(tag: str) -> None:
    use(tag)
    sh("kubectl config set-context --current --namespace apm2; rm -rf ~/apm2-founders")
    sh(INSTALL + ADD_TOOLBOX + "kubectl rollout status deploy/apm2-toolbox")


@check
def layout_install() -> None:
    install("latest")
    # Without a block, the nodes have nothing to back up.
    sh("kubectl exec deploy/apm2-toolbox -- apm2 lease issue first --holder test --ttl 1m")


@check
def layout_install_faulty() -> None:
    install(FAULTY)


@check
def layout_upgrade() -> None:
    before = uids()
    with client("apm2"):
        use("latest")
        sh(SHORT_DNS + APPLY)
    after = uids()
    expect(not before & after, "an old pod runs")
    sh(APPLY + "kubectl apply -k deploy/k8s/toolbox; kubectl rollout status deploy/apm2-toolbox")
    expect(uids() == after, "a second run has replaced pods")


@check
def layout_downgrade() -> None:
    with client("apm2"):
        use(RELEASED)
        sh(f"{SHORT_DNS}{ROOT}/{APPLY}")


@check
def layout_fits() -> None:
    """A quota stands for a host with two cores, whatever this one has."""
    source = f"$ENGINE_CACHE/{FAULTY}" if version() == FAULTY else ROOT
    sh(f"""kubectl create namespace small
        kubectl -n small create quota cores --hard requests.cpu=2
        kubectl -n small wait quota/cores --for jsonpath={{.status.hard}}
        kubectl kustomize {source}/deploy/k8s/development | sed -e '/^  namespace: /d' \
            -e 's/^      enableServiceLinks.*/      schedulerName: none/' |
            kubectl -n small apply -l apm2-node -f -""")
    try:
        wait_until("four pods on two cores", lambda: len(get("-n small pods")["items"]) == 4, 20)
    finally:
        sh("kubectl delete namespace small")


@check
def layout_change() -> None:
    before = uids()
    sh("""sed -i "/env: &settings/a\\            - {name: APM2_LEDGER_MIN_AGE, value: 2h}" \
        deploy/k8s/base/node.yaml""")
    with client("apm2"):
        sh(INSTALL.splitlines()[0] if version() == FAULTY else SHORT_DNS + APPLY)
        wait_until("new pods", lambda: not before & uids())
        await_health()


@check
def layout_wrong_change() -> None:
    before = uids()
    with client("apm2"):
        sh("sed -i.good 's/schema-registry]/none]/' deploy/k8s/base/node.yaml")
        refuses(f"PATIENCE_SECONDS=40 {APPLY}", "n1-node is not back")
        sh(f"mv deploy/k8s/base/node.yaml{{.good,}}; {SHORT_DNS}{APPLY}")
    expect(len(before & uids()) == 3, "the change went on after n1")


@check
def layout_restart() -> None:
    def restart(name: str) -> None:
        inside = f"kubectl exec n2-node-0 -c {name} --"
        if version() == FAULTY:
            attempt(f"{inside} sh -c 'kill 1'; sleep 2")
            wait_until(name, f"{inside} true")
        else:
            sh(f"{inside} apm2 service restart {name}")

    with client("apm2"):
        time_restarts(restart)


@check
def layout_other_namespace() -> None:
    if version() != FAULTY:
        with client("apm2"):
            sh(SHORT_DNS + LENGTHEN)
    pod = start_pod("apps", "apm2", ["sleep", "infinity"])
    sh(f"""kubectl exec {pod} -- sh -ec 'cd /tmp; install -m 600 /files/* .
        export APM2_CLUSTER=genesis.json APM2_KEY=operator.pem
        apm2 consensus find n1-node.apm2.svc
        apm2 lease issue elsewhere --holder test --ttl 10s --timeout 10s'""", error=FaultError)


@check
def layout_lost_volume() -> None:
    await_health()
    try:
        replace_volume("pod=n4-node-0 node=n4 others=(n{1..3}-node-0)")
    except FaultError:  # the next checks need the validator, at the price of the operator's key
        sh("""tar -c change.json -C ~/apm2-founders operator.pem | kubectl exec -i n1-node-0 -- \
            sh -ec 'cd /tmp; tar -x; apm2 governance submit change.json --key operator.pem'""")
        await_health()
        raise


@check
def layout_gateway() -> None:
    certify("gateway")
    try:
        token = token_in(sh(ADD_GATEWAY.replace("patroni", "caller$RANDOM")))
        sh("kubectl rollout status deploy/gateway")
        url = f"https://{get('service gateway')['spec']['clusterIP']}:2379/v1/leases"
        wait_until("the Service", f"curl -sk {url}")
        sh(f"curl -sk --fail-with-body {url} -H @-", f"Authorization: Bearer {token}", FaultError)
    finally:
        attempt("kubectl delete -k deploy/k8s/gateway; kubectl delete secret gateway-tls")


@check
def layout_organisation() -> None:
    """This engine has no load balancer and no CSI driver, and enforces no NetworkPolicy."""
    sh("""kubectl -n default create --dry-run=server -k deploy/k8s/organisation -o json | jq -es '
        def of($kind): map(select(.kind == $kind).spec);
        [9090, 9091, 9096, 9097] as $ports | of("StatefulSet")[0] as $set
        | $set.template.metadata.labels as $labels
        | (of("Service") | map(select(.type == "LoadBalancer")
            | [.selector, [.ports[].port], .publishNotReadyAddresses]) == [[$labels, $ports, true]])
        and of("PodDisruptionBudget") == [{minAvailable: 1, selector: {matchLabels: $labels}}]
        and $set.volumeClaimTemplates[0].spec.accessModes == ["ReadWriteOncePod"]
        and (of("NetworkPolicy")[0] | [.ingress[0], .egress[0]]
            | all(keys == ["ports"] and [.ports[].port] == $ports))'""", error=FaultError)
