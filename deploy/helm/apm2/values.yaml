# The defaults give a trial cluster that fits two cores. docs/kubernetes.md has the procedures.
# Helm refuses unknown names, wrong types, and values that cannot work together.

# ---- the cluster ----

# To grow, raise this by one and add the new pod by its card. To shrink, remove the last validator
# first. See docs/membership.md.
validators: 4

# The ConfigMap that has, or will have, genesis.json. If this is empty, the chart founds a trial
# cluster, and keeps its T0 keys in a Secret.
genesisConfigMap: ""

# How much one tenant can store in objects, as in 1GiB; empty: 64MiB. The chart refuses to change
# it after the founding; use `apm2 governance set-parameter room=1GiB`.
room: ""

# With an id, the release is a single validator whose peers run elsewhere.
organisation:
  id: ""
  address: ""                # at which peers and clients reach its Service
  service:
    type: LoadBalancer       # or NodePort, or ClusterIP
    annotations: {}
    labels: {}
    # The type NodePort needs consensus, antiEntropy and clients, and puts them on the validator's
    # card; docs/kubernetes.md says how to change them later. greeting is optional, and
    # serves `apm2 consensus find HOST:PORT`.
    nodePorts: {}            # as in {consensus: 30090, antiEntropy: 30091, clients: 30096}
    # Local keeps the addresses of clients, by which the node limits them, but only the pod's own
    # host answers at a node port. With Cluster, every host does.
    externalTrafficPolicy: Local
    loadBalancerSourceRanges: []   # of all peers and clients, as in [192.0.2.0/24]
    loadBalancerClass: ""
    loadBalancerIP: ""

# Of each node, as in {round_timeout: 2s}; see docs/reference/settings.md. advertised_port,
# advertised_anti_entropy_port and advertised_client_port give an organisation's card and Service other ports.
settings: {}

# A Secret whose key `passphrase` encrypts the keys that the validators make. Keys that exist already
# stay as they are until `apm2 consensus rotate-key` replaces them with encrypted ones.
keyPassphraseSecret: ""

# A Secret with an actor's key as operator.pem, for the toolbox and `helm test`. A trial cluster
# has its own.
clientKeySecret: ""
testResource: ""             # that `helm test` leases with this key; empty: helm-test/RELEASE

# ---- images ----

image:
  registry: ""               # has apm2, apm2-postgres and apm2-toolbox; empty: they are on the hosts
  tag: ""                    # empty: the chart's version
  digest: ""                 # of apm2, as in sha256:...; a digest overrides the tag
  postgresDigest: ""
  toolboxDigest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []            # names

# ---- data ----

# Kubernetes refuses a later change of a volume's size, class or access mode. Enlarge the claims
# themselves, and leave these values alone.
storage:                     # keys, saved states and the database
  size: 20Gi
  className: ""              # empty: the default class
  accessMode: ReadWriteOnce  # prefer ReadWriteOncePod if the class has a CSI driver

retention:
  keep: all                  # of the ledger: all, a time such as 30d, or a size such as 10GiB
  archive: false             # write blocks to /backup/archive before they are pruned

backup:
  intervalHours: 24
  size: 20Gi
  className: ""
  # A shell command that copies each verified backup away; see docs/backup.md. The image has rclone.
  command: ""
  secret: ""                 # its credentials, which only the container `backup-copy` sees, in /etc/apm2/backup
  egressPorts: [443]         # that the command connects to, for the NetworkPolicy
  extraEnvVars: []           # for that container only

postgresql:
  # Of each pod's own server, as in {shared_buffers: 512MB}.
  parameters: {}
  # Empty: each pod runs its own server. Otherwise a Secret with a connection string under each
  # node's name, and optionally ca.crt, which the nodes see as /etc/apm2/conf.d/ca.crt.
  externalSecret: ""
  externalPort: 5432         # for the NetworkPolicy

# ---- resources and placement ----

# The memory that consensus needs for the largest state that you expect. A full room takes up to four
# times its size if the objects are small, and the chart counts at least the room itself. A limit for
# consensus must be at least twice this, for saving the state, plus 256 MiB for queues and connections.
stateMemoryMiB: 256

resources:
  consensus: {requests: {cpu: 100m, memory: 256Mi}}
  postgres: {requests: {cpu: 50m, memory: 128Mi}}
  others: {requests: {cpu: 10m, memory: 32Mi}}     # each of the remaining containers
  backup: {}                 # each of `backup` and `backup-copy`; empty: as `others`
  gateway: {requests: {cpu: 50m, memory: 128Mi}}

placement:
  # false: validators only prefer different hosts and zones. true: one stays Pending rather than share
  # a host.
  onePerHost: false
  nodeSelector: {}
  tolerations: []
  # nodeAffinity is for all pods, the rest for the validators. podAntiAffinity replaces their
  # preference for different hosts and zones.
  affinity: {}
  # Of validators and gateways. One without a labelSelector counts the pods of the same kind.
  topologySpreadConstraints: []
  priorityClassName: ""
  schedulerName: ""
  runtimeClassName: ""

# Disruption budgets. A drain evicts one validator of a cluster at a time, and never an organisation's:
# delete that pod yourself when `apm2 node can-stop` agrees.
pdb:
  create: true

# How long a pod that is told to stop keeps running while the quorum needs it.
stopPatienceSeconds: 3600

# ---- security ----

# All pods meet the Pod Security Standard `restricted`. Keep the user id once the volumes exist.
userId: 901                  # null: the platform chooses, as OpenShift does
podSecurityContext: {}       # further fields for all pods, such as supplementalGroups
containerSecurityContext: {} # and for the chart's containers, such as seLinuxOptions

# Of the validators. They do not use Kubernetes' API, but a cloud may give the account access to a store.
serviceAccount:
  create: false
  name: ""                   # empty: the release's name if it is created, and otherwise `default`
  annotations: {}
  automountServiceAccountToken: false

networkPolicy: true
peerPorts: []                # other ports than the usual ones on validators' cards, as in [30090, 30091, 30096]
extraIngress: []             # further rules of the validators' NetworkPolicy
extraEgress: []

# ---- labels and annotations ----

commonLabels: {}             # of all objects and pods, except the volumes' claims
commonAnnotations: {}        # of the objects that the chart installs
podLabels: {}                # of validators and gateways
podAnnotations: {}
hostAliases: []              # for /etc/hosts in all pods

# ---- additions to the validators' pods, as Kubernetes writes them ----

# Variables and mounts go to the node's containers, but not to PostgreSQL's.
extraEnvVars: []             # as in [{name: TZ, value: UTC}]
extraEnvVarsCM: ""           # a ConfigMap of variables
extraEnvVarsSecret: ""       # a Secret of variables
extraVolumes: []             # as in [{name: db, secret: {secretName: db, defaultMode: 0440}}]
extraVolumeMounts: []        # as in [{name: db, mountPath: /db}]
# These start before the chart's own. Put a proxy that the node needs here, with restartPolicy: Always,
# because `sidecars` are stopped while the node may still have to wait for its turn.
initContainers: []
sidecars: []

extraDeploy: []              # further objects, such as an Ingress for the gateway; templates in them stay text

# ---- other parts ----

gateway:
  enabled: false
  replicas: 2
  tlsSecret: ""              # with tls.crt and tls.key; empty: a self-signed certificate
  issuerAccess: false        # for OIDC callers: ports 443, 6443 and 8443, and a service account
  settings: {}               # as in {gateway_timeout: 20s}
  service:
    type: ClusterIP
    annotations: {}
    labels: {}
    nodePorts: {}            # as in {https: 32379}
    externalTrafficPolicy: Cluster
    loadBalancerSourceRanges: []
    loadBalancerClass: ""
    loadBalancerIP: ""
  # As for the validators:
  extraEnvVars: []
  extraEnvVarsCM: ""
  extraEnvVarsSecret: ""
  extraVolumes: []
  extraVolumeMounts: []
  initContainers: []
  sidecars: []
  extraIngress: []
  extraEgress: []

monitoring:
  enabled: false             # needs the Prometheus operator
  rules: true                # one copy of the alerts serves all releases
  labels: {release: kube-prometheus-stack}         # by which your Prometheus selects objects
  dashboards:                # a ConfigMap for Grafana's sidecar; one copy serves all releases
    enabled: false
    namespace: ""            # empty: the release's
    labels: {grafana_dashboard: "1"}
    annotations: {}

toolbox:
  enabled: true
