# The defaults give a trial cluster that fits two cores. docs/kubernetes.md has the rest.

image:
  registry: ""               # has apm2, apm2-postgres and apm2-toolbox; empty: they are on the hosts
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []            # names

validators: 4                # a later change also needs a change of the membership

# The ConfigMap that has, or will have, genesis.json. If this is empty, the chart founds a trial
# cluster, and keeps its T0 keys in a Secret.
genesisConfigMap: ""

# How much one tenant can store in objects, as in 1GiB. It counts only when the chart founds the
# cluster; later, use `apm2 governance set-parameter room=1GiB`. Raise stateMemoryMiB with it.
room: ""

# With an id, the release is a single validator whose peers run elsewhere.
organisation:
  id: ""
  address: ""                # at which peers and clients reach its Service
  service: {type: LoadBalancer, annotations: {}}

settings: {}                 # of each node, as in {round_timeout: 2s}

retention:
  keep: all                  # of the ledger: all, a time such as 30d, or a size such as 10GiB
  archive: false             # write blocks to the volume of backups before they are pruned

storage:                     # keys, saved states and the database
  size: 20Gi
  className: ""              # empty: the default class
  accessMode: ReadWriteOnce  # prefer ReadWriteOncePod if the class has a CSI driver

backup:
  intervalHours: 24
  size: 20Gi
  className: ""

postgresql:
  # Empty: each pod runs its own server. Otherwise a Secret with a connection string under each
  # node's name, and optionally ca.crt, which the nodes see as /etc/apm2/conf.d/ca.crt.
  externalSecret: ""
  externalPort: 5432         # for the NetworkPolicy

# The memory that consensus needs for the largest state that you expect. A limit for consensus must
# be at least twice this, for saving the state, plus 256 MiB for queues and connections.
stateMemoryMiB: 256

resources:
  consensus: {requests: {cpu: 100m, memory: 256Mi}}
  postgres: {requests: {cpu: 50m, memory: 128Mi}}
  others: {requests: {cpu: 10m, memory: 32Mi}}     # each of the remaining containers
  gateway: {requests: {cpu: 50m, memory: 128Mi}}

# How long a pod that is told to stop keeps running while the quorum needs it.
stopPatienceSeconds: 3600

placement:
  onePerHost: false          # true: a validator stays Pending rather than share a host
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

podAnnotations: {}
userId: 901                  # null: the platform chooses, as OpenShift does
networkPolicy: true

gateway:
  enabled: false
  replicas: 2
  tlsSecret: ""              # with tls.crt and tls.key; empty: a self-signed certificate
  issuerAccess: false        # for OIDC callers: ports 443, 6443 and 8443, and a service account
  settings: {}               # as in {gateway_timeout: 20s}
  service: {type: ClusterIP, annotations: {}}

monitoring:                  # needs the Prometheus operator
  enabled: false
  rules: true                # one copy of the alerts serves all releases
  labels: {release: kube-prometheus-stack}         # by which your Prometheus selects objects

toolbox:
  enabled: true

# A Secret with an actor's key as operator.pem, for the toolbox and `helm test`. A trial cluster
# has its own.
clientKeySecret: ""
testResource: ""             # that `helm test` leases with this key; empty: helm-test/RELEASE
