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
        - name: create-database
          image: apm2-postgres
          imagePullPolicy: IfNotPresent # without a tag, the default ignores images on the host
          command: [tini, --, start-postgres, --create]
          resources: &small {requests: {cpu: 10m, memory: 64Mi}}
          securityContext: &limits
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
        - name: postgres # goes on running, and ends after the services; `prepare` waits for it
          image: apm2-postgres
          imagePullPolicy: IfNotPresent
          command: [tini, --]
          args: [start-postgres]
          restartPolicy: Always
          resources: {requests: {cpu: 50m, memory: 256Mi}}
          securityContext: *limits
          volumeMounts: # without the keys, which any service could otherwise read through SQL
            - {name: data, subPath: postgresql, mountPath: /var/lib/apm2/postgresql}
            - {name: run, mountPath: /run/apm2}
            - {name: postgres-tmp, mountPath: /tmp}
            - {name: backup, mountPath: /backup}
        # The keys are made here and never leave the volume. A copy in a Secret would come back with an
        # old safety file after the volume is lost, and the validator could contradict itself.
        - name: prepare
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, prepare-node]
          envFrom: &who [{configMapRef: {name: settings}}]
          env: &settings
            - {name: APM2_PLATFORM, value: kubernetes}
            - {name: APM2_LISTEN, value: "::"} # IPv4 and IPv6
            - {name: APM2_HEALTH_ADDRESS, value: "::"}
            - {name: APM2_KEY_FILE, value: /var/lib/apm2/$(APM2_NODE).pem}
            - {name: APM2_GENESIS, value: /etc/apm2/cluster/genesis.json}
            - {name: APM2_DATABASE, value: host=/run/apm2 user=apm2 dbname=apm2}
            - {name: APM2_BACKUP, value: /backup/ledger.db} # an alert watches its age
          resources: *small
          securityContext: *limits
          volumeMounts: &mounts
            - {name: data, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: tmp, mountPath: /tmp}
            - {name: backup, mountPath: /backup}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys}
        - name: genesis # waits until the cluster is founded
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, await-genesis]
          resources: *small
          securityContext: *limits
          volumeMounts:
            - {name: cluster, mountPath: /etc/apm2/cluster}
            - {name: genesis, mountPath: /genesis}
      containers: # without liveness probes: the apm2d in each ends a service that hangs
        - name: consensus
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, start-service, consensus]
          envFrom: *who
          env: *settings
          ports: [{name: metrics, containerPort: 9470}]
          readinessProbe: {httpGet: {path: /readyz, port: 9471}, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 5}
          resources: {requests: {cpu: 100m, memory: 256Mi}}
          securityContext: *limits
          volumeMounts: *mounts
        - name: anti-entropy
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, start-service, anti-entropy]
          envFrom: *who
          env: *settings
          readinessProbe: {httpGet: {path: /livez, port: 9472}, periodSeconds: 2, timeoutSeconds: 5, successThreshold: 2, failureThreshold: 5}
          resources: *small
          securityContext: *limits
          volumeMounts:
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: feed-keys, mountPath: /etc/apm2/feed-keys, readOnly: true}
        - name: schema-registry
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, start-service, schema-registry]
          envFrom: *who
          env: *settings
          readinessProbe: {httpGet: {path: /livez, port: 9473}, periodSeconds: 2, timeoutSeconds: 5, successThreshold: 2, failureThreshold: 5}
          resources: *small
          securityContext: *limits
          volumeMounts: &no_keys
            # An empty directory of the volume: it shows how much room there is, and no key.
            - {name: data, subPath: empty, mountPath: /var/lib/apm2}
            - {name: run, mountPath: /run/apm2}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: backup, mountPath: /backup, readOnly: true}
        - name: byzantine-monitor
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, start-service, byzantine-monitor]
          envFrom: *who
          env: *settings
          readinessProbe: {httpGet: {path: /livez, port: 9474}, periodSeconds: 2, timeoutSeconds: 5, successThreshold: 2, failureThreshold: 5}
          resources: *small
          securityContext: *limits
          volumeMounts: *no_keys
        - name: metrics-exporter
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, start-service, metrics-exporter]
          envFrom: *who
          env: *settings
          readinessProbe: {httpGet: {path: /livez, port: 9470}, periodSeconds: 2, timeoutSeconds: 5, successThreshold: 2, failureThreshold: 5}
          resources: *small
          securityContext: *limits
          volumeMounts: *no_keys
        # It also verifies the ledger. No CronJob: the database is reached by a socket in this pod only.
        - name: backup
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, keep-backup]
          envFrom: *who
          env: *settings
          resources: *small
          securityContext: *limits
          volumeMounts: *mounts
        # It runs backup_command, without the node's keys, sockets and data.
        - name: backup-copy
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [tini, --, keep-backup, copy]
          envFrom: *who
          env: *settings
          resources: *small
          securityContext: *limits
          volumeMounts:
            - {name: backup, mountPath: /backup}
            - {name: cluster, mountPath: /etc/apm2/cluster, readOnly: true}
            - {name: copy-tmp, mountPath: /tmp}
      volumes:
        - {name: copy-tmp, emptyDir: {sizeLimit: 256Mi}}
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
        - {name: feed-keys, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: postgres-tmp, emptyDir: {sizeLimit: 256Mi}}
        - {name: cluster, emptyDir: {sizeLimit: 16Mi}}
        - {name: tmp, emptyDir: {sizeLimit: 256Mi}}
        - {name: genesis, configMap: {name: genesis, optional: true}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
    - metadata: {name: backup} # which outlives the other one
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}
