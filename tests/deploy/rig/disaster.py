"""A cluster with encrypted keys and a fifth validator behind a NodePort, loses all its volumes.

It is recovered from an S3 store, which is a MinIO on the engine's own host.
"""

import json
import secrets
from collections.abc import Iterator
from contextlib import contextmanager

from rig.checks import HERE, attempt, check, expect, manual, refuses, sh, use_files, wait_until
from rig.pods import TOOLBOX, add_validator, await_health, blocks, get, remove

HOST = "10.244.0.1"
HEADING = "Encrypted keys and copies of backups"
ORGANISATION = "One validator per organisation"
RCLONE = "rclone --config rclone.conf"
INSTALL = "helm install apm2 deploy/helm/apm2"
VALUES = f"{INSTALL} --values values.yaml --values platform.yaml"
ACME_VALUES = f"{VALUES} --values acme.yaml"
ACME = "kubectl -n acme exec apm2-0 --"

# What a platform adds, so that a real API server and kubelet get to see it.
PLATFORM = {
    "commonLabels": {"team": "platform"},
    "serviceAccount": {"create": True},
    "peerPorts": [30090, 30091, 30096],
    "postgresql": {"parameters": {"shared_buffers": "48MB", "cluster_name": "a $(POD) $$"}},
    "extraEnvVars": [{"name": "APM2_LEDGER_MIN_AGE", "value": "3h"}],
    "placement": {"topologySpreadConstraints": [
        {"maxSkew": 1, "topologyKey": "kubernetes.io/hostname",
         "whenUnsatisfiable": "DoNotSchedule"},
    ]},
    "monitoring": {"dashboards": {"enabled": True}},
}


@contextmanager
def in_acme() -> Iterator[None]:
    sh("kubectl config set-context --current --namespace acme")
    try:
        yield
    finally:
        sh("kubectl config set-context --current --namespace apm2")


def start_store() -> None:
    password = secrets.token_hex(16)
    sh("cat >rclone.conf", f"""[store]\ntype = s3\nprovider = Other\nendpoint = http://{HOST}:9000
access_key_id = apm2\nsecret_access_key = {password}\nno_check_bucket = true\n""")
    sh(f""". {HERE}/rig/tools.sh
        if [[ -e /run/rig/minio.started ]] && kill -9 $(</run/rig/minio.started); then
            await "the end of the last store" test ! -e /proc/$(</run/rig/minio.started)
        fi
        export MINIO_UPDATE=off MINIO_BROWSER=off MINIO_ROOT_USER=apm2 MINIO_ROOT_PASSWORD=$(cat)
        daemon minio server "$(mktemp -dp "$ENGINE_DIR")" --address {HOST}:9000""", password)
    wait_until("the store", f"{RCLONE} mkdir store,no_check_bucket=false:apm2-backups")


def create_secrets(namespace: str) -> None:
    sh(blocks(HEADING)[0].replace("namespace apm2", f"namespace {namespace}"))


def expect_encrypted(exec_in_pod: str) -> None:
    heads = sh(f"{exec_in_pod} sh -c 'head -qn 1 /var/lib/apm2/*.pem /etc/apm2/feed-keys/*.pem'")
    expect(set(heads.splitlines()) == {"-----BEGIN ENCRYPTED PRIVATE KEY-----"}, heads)


def expect_acme_votes() -> None:
    """Without one of the other four, a quorum needs it."""
    sh("kubectl -n apm2 exec apm2-1 -- apm2 service stop")
    sh(f"{TOOLBOX} apm2 object put needs acme --timeout 2m")
    sh("kubectl -n apm2 exec apm2-1 -- apm2 service start")
    await_health()
    wait_until("a healthy cluster, also in acme's view", f"{ACME} apm2 consensus status")
    wait_until("all of acme's ports", "kubectl exec apm2-0 -- apm2 consensus status")


@check
def encrypted() -> None:
    use_files("latest")
    sh("kubectl config set-context --current --namespace apm2; rm -f *.pem *.json")
    start_store()
    create_secrets("apm2")
    sh("cat >values.yaml", manual("kubernetes.md", HEADING, "yaml")[0].replace("443", "9000"))
    sh("cat >platform.yaml", json.dumps(PLATFORM))
    sh("".join(blocks("Production")).replace(INSTALL, VALUES) + "helm test apm2")
    expect_encrypted("kubectl exec apm2-0 --")
    for file, wanted in {"passphrase": {"consensus", "anti-entropy", "backup"},
                         "rclone.conf": {"backup-copy"}}.items():
        secret = sh(f"tail -n 2 {file} | head -n 1")
        search = "sh -c 'grep -rlsFf - /etc/apm2 /run /var/lib/apm2 /backup /passphrase; :'"
        readers = {it["name"] for it in get("pod apm2-0")["spec"]["containers"]
                   if sh(f"kubectl exec -i apm2-0 -c {it['name']} -- {search}", secret)}
        expect(readers == wanted, f"these containers can read {file}: {readers}")
    shown = sh("kubectl exec apm2-0 -c postgres -- psql -h /run/apm2 -At "
               "-c 'SHOW shared_buffers' -c 'SHOW cluster_name'")
    expect(shown.splitlines() == ["48MB", "a $(POD) $$"], f"PostgreSQL's settings: {shown}")
    sh("kubectl exec apm2-0 -- apm2 config show | grep 'ledger_min_age.*3h'")
    wait_until("a copy from each pod, which nobody has asked for",
               f"{RCLONE} lsf store:apm2-backups | cut -c -6 | sort -u | wc -l | grep -x 4")
    doctor = attempt("kubectl exec apm2-0 -- apm2 doctor").stdout
    expect("\nok " in doctor and "\nbad " not in doctor, doctor)


@check
def node_port() -> None:
    sh("cat >acme.yaml", manual("kubernetes.md", ORGANISATION, "yaml")[0])
    with in_acme():
        create_secrets("acme")
        sh(blocks(ORGANISATION)[0].replace(INSTALL, ACME_VALUES).replace("apm2.acme.example", HOST))
        add_validator(HOST)
        refuses("kubectl drain engine --pod-selector apm2-node=acme --delete-emptydir-data "
                "--dry-run=server --timeout 10s", "disruption budget")
    expect_encrypted(ACME)
    expect_acme_votes()
    # The toolbox and the gateway of an organisation find the cluster by the name of its Service.
    sh("kubectl -n acme rollout status deploy/apm2-toolbox --timeout 4m")
    sh("kubectl -n acme exec deploy/apm2-toolbox -- apm2 consensus find apm2-0")


@check
def recovery_from_store() -> None:
    _, fetch, restore, sign = blocks("Recover the whole cluster")
    restore = restore.replace("kubectl create namespace apm2\n", "")
    sh(f"{TOOLBOX} apm2 object put saved in-the-store")
    wait_until("the object at apm2-0", "kubectl exec apm2-0 -- apm2 object get saved --trust-node")
    sh(blocks("Backups")[0].splitlines()[0])
    sh("kubectl exec apm2-0 -c backup-copy -- apm2 ledger copy-backup")
    volumes = "kubectl get pvc -A -o jsonpath={..volumeName}"
    lost = set(sh(volumes).split())
    remove()
    sh("rm -f ledger.db *.card.json passphrase\n" + fetch)
    with in_acme():
        create_secrets("acme")
        sh(restore.replace("apm2-{0..3}", "apm2-0").replace(
            INSTALL, f"{ACME_VALUES} --set organisation.id=acme,organisation.address={HOST}"))
        sh("mv apm2-0.card.json acme.card.json")
    create_secrets("apm2")
    sh(restore.replace(INSTALL, VALUES))
    sh(sign.replace("cards=(", "cards=(acme.card.json "))
    await_health()
    expect(len(lost) == 10 and not lost & set(sh(volumes).split()), "an old volume is in use")
    expect("in-the-store" in sh(f"{TOOLBOX} apm2 object get saved"), "the object is gone")
    expect_encrypted("kubectl exec apm2-0 --")
    expect_encrypted(ACME)
    expect_acme_votes()
