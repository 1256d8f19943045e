# Made from the chart by deploy/helm/generate. Digest: 028e68069510cd5a
---
# Source: apm2/templates/network.yaml
# Peers and clients may be anywhere: their keys are checked.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: "apm2"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  podSelector: {matchLabels: {app: apm2-node, app.kubernetes.io/instance: "apm2"}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 9090}, {port: 9091}, {port: 9096}, {port: 9097}]
    - ports: [{port: 9470}]
      from: [{podSelector: {}}, {namespaceSelector: {matchLabels: {apm2-monitoring: "true"}}}]
  egress:
    - ports: [{port: 9090}, {port: 9091}, {port: 9096}, {port: 9097}]
    - ports: [{port: 53, protocol: UDP}, {port: 53}, {port: 5353, protocol: UDP}, {port: 5353}]
---
# Source: apm2/templates/validators.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "apm2"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: apm2-node, app.kubernetes.io/instance: "apm2"}}
---
# Source: apm2/templates/found.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: "apm2-found"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
---
# Source: apm2/templates/found.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: "apm2-found"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
rules:
  - {apiGroups: [""], resources: [pods/log], verbs: [get], resourceNames: [apm2-0, apm2-1, apm2-2, apm2-3]}
  - {apiGroups: [""], resources: [pods], verbs: [patch], resourceNames: [apm2-0, apm2-1, apm2-2, apm2-3]}
  - {apiGroups: [""], resources: [secrets], verbs: [get], resourceNames: [apm2-founders]}
  - {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [apm2-genesis]}
  - {apiGroups: [""], resources: [secrets, configmaps], verbs: [create]}
---
# Source: apm2/templates/found.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: "apm2-found"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: apm2-found}
subjects: [{kind: ServiceAccount, name: apm2-found, namespace: "apm2"}]
---
# Source: apm2/templates/network.yaml
apiVersion: v1
kind: Service
metadata:
  name: "apm2"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: apm2-node, app.kubernetes.io/instance: "apm2"}
  ports: [{name: metrics, port: 9470}]
---
# Source: apm2/templates/network.yaml
# Its IP address outlasts the pod, so peers and clients never wait for a DNS cache.
apiVersion: v1
kind: Service
metadata:
  name: "apm2-0"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: apm2-0}
  ports:
    - {name: consensus, port: 9090, targetPort: 9090}
    - {name: anti-entropy, port: 9091, targetPort: 9091}
    - {name: clients, port: 9096, targetPort: 9096}
    - {name: greeting, port: 9097}
---
# Source: apm2/templates/network.yaml
# Its IP address outlasts the pod, so peers and clients never wait for a DNS cache.
apiVersion: v1
kind: Service
metadata:
  name: "apm2-1"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: apm2-1}
  ports:
    - {name: consensus, port: 9090, targetPort: 9090}
    - {name: anti-entropy, port: 9091, targetPort: 9091}
    - {name: clients, port: 9096, targetPort: 9096}
    - {name: greeting, port: 9097}
---
# Source: apm2/templates/network.yaml
# Its IP address outlasts the pod, so peers and clients never wait for a DNS cache.
apiVersion: v1
kind: Service
metadata:
  name: "apm2-2"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: apm2-2}
  ports:
    - {name: consensus, port: 9090, targetPort: 9090}
    - {name: anti-entropy, port: 9091, targetPort: 9091}
    - {name: clients, port: 9096, targetPort: 9096}
    - {name: greeting, port: 9097}
---
# Source: apm2/templates/network.yaml
# Its IP address outlasts the pod, so peers and clients never wait for a DNS cache.
apiVersion: v1
kind: Service
metadata:
  name: "apm2-3"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {statefulset.kubernetes.io/pod-name: apm2-3}
  ports:
    - {name: consensus, port: 9090, targetPort: 9090}
    - {name: anti-entropy, port: 9091, targetPort: 9091}
    - {name: clients, port: 9096, targetPort: 9096}
    - {name: greeting, port: 9097}
---
# Source: apm2/templates/toolbox.yaml
# A client inside the cluster. No validator's pod needs an operator's key.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "apm2-toolbox"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: apm2-toolbox, app.kubernetes.io/instance: "apm2"}}
  template:
    metadata: {labels: {"app":"apm2-toolbox","app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}}
    spec:
      enableServiceLinks: false # its variables APM2_... would be taken for settings
      securityContext: {"fsGroup":901,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":901,"runAsNonRoot":true,"runAsUser":901,"seccompProfile":{"type":"RuntimeDefault"}}
      serviceAccountName: default
      automountServiceAccountToken: false
      containers:
        - name: toolbox
          image: apm2-toolbox:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [prepare-client, sleep, infinity]
          workingDir: /tmp
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: secure, mountPath: /secure}
            - {name: genesis, mountPath: /genesis}
            - {name: keys, mountPath: /keys}
          env:
            - {name: HOME, value: /tmp}
            - {name: APM2_CLUSTER, value: /secure/genesis.json}
            - {name: APM2_KEY, value: /secure/operator.pem}
            - {name: VALIDATOR_HOSTS, value: apm2-0 apm2-1 apm2-2 apm2-3}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: secure, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: genesis, configMap: {name: "apm2-genesis"}}
        - {name: keys, secret: {secretName: "apm2-founders", defaultMode: 0440}}
---
# Source: apm2/templates/validators.yaml
# No Deployment: that would start a second pod while a lost host may still run the first, and two
# that sign with one key contradict each other.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "apm2"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  replicas: 4
  serviceName: "apm2"
  # No validator is ready without a quorum, so all must start together. Updates still go one by one.
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  selector: {matchLabels: {app: apm2-node, app.kubernetes.io/instance: "apm2"}}
  template:
    metadata:
      labels: {"app":"apm2-node","app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
      annotations: {"kubectl.kubernetes.io/default-container":"consensus"}
    spec:
      enableServiceLinks: false # its variables APM2_... would be taken for settings
      securityContext: {"fsGroup":901,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":901,"runAsNonRoot":true,"runAsUser":901,"seccompProfile":{"type":"RuntimeDefault"}}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: apm2-node
                  app.kubernetes.io/instance: apm2
              topologyKey: kubernetes.io/hostname
            weight: 100
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app: apm2-node
                  app.kubernetes.io/instance: apm2
              topologyKey: topology.kubernetes.io/zone
            weight: 100
      serviceAccountName: "default"
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 3600
      initContainers:
        - name: create-database
          image: apm2-postgres:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"50m","memory":"128Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-postgres, --create]
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
        - name: postgres # goes on running, and ends after the services
          image: apm2-postgres:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"50m","memory":"128Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --]
          args:
            - start-postgres
          restartPolicy: Always
          volumeMounts: # without the keys, which any service could otherwise read through SQL
            - {name: data, subPath: postgresql, mountPath: /var/lib/apm2/postgresql}
            - {name: run, mountPath: /run/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
        - name: prepare # makes the keys once, waits for the database, and migrates it
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"100m","memory":"256Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, prepare-pod]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
            - name: SETTINGS # no ConfigMap, so that a pod keeps its settings until its turn comes
              value: |
                database: "host=/run/apm2 user=apm2 dbname=apm2"
                genesis: "/etc/apm2/cluster/genesis.json"
                health_address: "::"
                ledger_retention: "all"
                listen: "::"
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: backup, mountPath: /backup}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: settings, mountPath: /etc/apm2/conf.d}
            - {name: tmp, mountPath: /tmp}
        - name: genesis # waits until the cluster is founded
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, await-genesis]
          volumeMounts:
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: genesis, mountPath: /genesis}
      containers: # without liveness probes: the apm2d in each ends a service that hangs
        - name: anti-entropy
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-service, anti-entropy]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
          readinessProbe:
            httpGet: {path: /livez, port: 9472}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys, readOnly: true}
        - name: byzantine-monitor
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-service, byzantine-monitor]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
          readinessProbe:
            httpGet: {path: /livez, port: 9474}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
        - name: consensus
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"100m","memory":"256Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-service, consensus]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
          readinessProbe:
            httpGet: {path: /readyz, port: 9471}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: backup, mountPath: /backup}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: settings, mountPath: /etc/apm2/conf.d}
            - {name: tmp, mountPath: /tmp}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys}
        - name: metrics-exporter
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-service, metrics-exporter]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
          ports: [{name: metrics, containerPort: 9470}]
          readinessProbe:
            httpGet: {path: /livez, port: 9470}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
            - {name: backup, mountPath: /backup, readOnly: true}
        - name: schema-registry
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, start-service, schema-registry]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
          readinessProbe:
            httpGet: {path: /livez, port: 9473}
            periodSeconds: 2
            timeoutSeconds: 5
            successThreshold: 2
            failureThreshold: 5
          lifecycle: {preStop: {exec: {command: [await-turn]}}}
          volumeMounts:
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
        - name: backup # also verifies the ledger
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, keep-backup]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
            - {name: APM2_BACKUP, value: /backup/ledger.db}
            - {name: BACKUP_HOURS, value: "24"}
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: backup, mountPath: /backup}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: settings, mountPath: /etc/apm2/conf.d}
            - {name: tmp, mountPath: /tmp}
        - name: backup-copy # runs backup.command, without the node's keys, sockets and data
          image: apm2:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [tini, --, keep-backup, copy]
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_SERVICE, value: $(POD).$(POD_NAMESPACE).svc}
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_NODE, value: "$(POD)"}
            - {name: APM2_ADDRESS, value: "$(POD_SERVICE)"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
            - {name: APM2_BACKUP, value: /backup/ledger.db}
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: settings, mountPath: /etc/apm2/conf.d, readOnly: true}
            - {name: copy-tmp, mountPath: /tmp}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
        - {name: feed-keys, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: settings, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: cluster, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        - {name: copy-tmp, emptyDir: {}}
        - {name: genesis, configMap: {name: "apm2-genesis", optional: true}}
        - {name: postgres-tmp, emptyDir: {}}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: backup}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
---
# Source: apm2/templates/found.yaml
# Founds a trial cluster. A Job cannot be changed, so its name follows its contents. It is no hook,
# because `helm install --wait` would first wait for the pods that wait for it.
apiVersion: batch/v1
kind: Job
metadata:
  name: "apm2-found-26037a"
  namespace: "apm2"
  labels: {"app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}
spec:
  template:
    metadata: {labels: {"app":"apm2-found","app.kubernetes.io/instance":"apm2","app.kubernetes.io/name":"apm2"}}
    spec:
      enableServiceLinks: false # its variables APM2_... would be taken for settings
      securityContext: {"fsGroup":901,"fsGroupChangePolicy":"OnRootMismatch","runAsGroup":901,"runAsNonRoot":true,"runAsUser":901,"seccompProfile":{"type":"RuntimeDefault"}}
      serviceAccountName: apm2-found
      restartPolicy: OnFailure
      containers:
        - name: found
          image: apm2-toolbox:0.5.0
          imagePullPolicy: IfNotPresent
          resources: {"requests":{"cpu":"10m","memory":"32Mi"}}
          securityContext: {"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]},"readOnlyRootFilesystem":true}
          command: [found-cluster, "apm2", apm2-0, apm2-1, apm2-2, apm2-3]
          volumeMounts: [{name: tmp, mountPath: /tmp}]
      volumes: [{name: tmp, emptyDir: {medium: Memory, sizeLimit: 16Mi}}]
