# A validator: one pod with its five services and its PostgreSQL.
apiVersion: v1
kind: Service
metadata: {name: node}
spec:
  clusterIP: None # peers connect to the pod itself
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {app: apm2-node}
  ports:
    - {name: consensus, port: 9090}
    - {name: anti-entropy, port: 9091}
    - {name: clients, port: 9096}
    - {name: greeting, port: 9097}
    - {name: metrics, port: 9470}
---
# No Deployment: that would start a second pod while a lost host may still run the first, and two
# that sign with one key contradict each other.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: node}
spec:
  replicas: 1
  serviceName: node
  # By default, a pod that never gets ready (a mistyped image) stays when the mistake is mended. With
  # Parallel it is replaced; it has to be gone before the next one starts all the same. Early
  # releases of Kubernetes 1.35 keep it even so: delete the pod there.
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: apm2-node}}
  template:
    metadata: {labels: {app: apm2-node}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # its variables APM2_... would be taken for settings
      terminationGracePeriodSeconds: 45
      affinity: # a lost host should take one validator at most
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                namespaceSelector: {}
                # No matchLabels: kustomize would add this validator's own name to them.
                labelSelector: {matchExpressions: [{key: app, operator: In, values: [apm2-node]}]}
      securityContext:
        runAsNonRoot: true
        runAsUser: 901
        runAsGroup: 901
        fsGroup: 901
        # Once is enough, and PostgreSQL refuses files that a group may write.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: postgres # goes on running, and ends after the services
          image: apm2-postgres
          imagePullPolicy: IfNotPresent # without a tag, the default ignores images on the host
          restartPolicy: Always
          # An hour: who is ended in the midst of a recovery begins it anew.
          startupProbe: {exec: {command: [pg_isready, -q, -h, /run/apm2]}, periodSeconds: 2, failureThreshold: 1800}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext: &limits
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: data, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: tmp, mountPath: /tmp}
            - {name: backup, mountPath: /backup}
        # The keys are made here and never leave the volume. A copy in a Secret would come back with an
        # old safety file after the volume is lost, and the validator could contradict itself.
        - name: prepare
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [prepare-node]
          envFrom: &who [{configMapRef: {name: settings}}]
          env: &settings
            - {name: APM2_LISTEN, value: "::"} # IPv4 and IPv6
            - {name: APM2_HEALTH_ADDRESS, value: "::"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
            - {name: APM2_GENESIS, value: /etc/apm2/cluster/genesis.json}
            - {name: APM2_DATABASE, value: host=/run/apm2 user=apm2 dbname=apm2}
            - {name: APM2_BACKUP, value: /backup/ledger.db} # an alert watches its age
          resources: &small {requests: {cpu: 50m, memory: 64Mi}}
          securityContext: *limits
          volumeMounts: *mounts
        - name: genesis # waits until the cluster is founded
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "until cp /genesis/genesis.json /etc/apm2/cluster/ 2>/dev/null; do sleep 1; done"]
          resources: *small
          securityContext: *limits
          volumeMounts:
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: genesis, mountPath: /genesis}
      containers:
        - name: consensus
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [start-consensus]
          envFrom: *who
          env: *settings
          ports: [{name: metrics, containerPort: 9470}]
          # Taking in a backup may take long.
          startupProbe: {httpGet: {path: /livez, port: 9471}, periodSeconds: 2, failureThreshold: 1800}
          # Whether it is alive has nothing to do with the quorum: a restart would not bring that back.
          livenessProbe: {httpGet: {path: /livez, port: 9471}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 9471}}
          resources: {requests: {cpu: 250m, memory: 256Mi}}
          securityContext: *limits
          volumeMounts: *mounts
        - name: anti-entropy
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [apm2-anti-entropy]
          envFrom: *who
          env: *settings
          livenessProbe: {httpGet: {path: /livez, port: 9472}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 6}
          resources: *small
          securityContext: *limits
          volumeMounts: *mounts
        - name: schema-registry
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [apm2-schema-registry]
          envFrom: *who
          env: *settings
          livenessProbe: {httpGet: {path: /livez, port: 9473}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 6}
          resources: *small
          securityContext: *limits
          volumeMounts: &no_keys
            # An empty directory of the volume: it shows how much room there is, and no key.
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: tmp, mountPath: /tmp}
            - {name: backup, mountPath: /backup}
        - name: byzantine-monitor
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [apm2-byzantine-monitor]
          envFrom: *who
          env: *settings
          livenessProbe: {httpGet: {path: /livez, port: 9474}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 6}
          resources: *small
          securityContext: *limits
          volumeMounts: *no_keys
        - name: metrics-exporter
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [apm2-metrics-exporter]
          envFrom: *who
          env: *settings
          livenessProbe: {httpGet: {path: /livez, port: 9470}, initialDelaySeconds: 60, timeoutSeconds: 5, failureThreshold: 6}
          resources: *small
          securityContext: *limits
          volumeMounts: *no_keys
        # It also verifies the ledger. No CronJob: the database is reached by a socket in this pod only.
        - name: backup
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [keep-backup]
          envFrom: *who
          env: *settings
          resources: *small
          securityContext: *limits
          volumeMounts: *mounts
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
        - {name: cluster, emptyDir: {sizeLimit: 16Mi}}
        - {name: tmp, emptyDir: {sizeLimit: 256Mi}}
        - {name: genesis, configMap: {name: genesis, optional: true}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
    - metadata: {name: backup} # which outlives the other one
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
