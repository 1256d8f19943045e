apiVersion: v1
kind: Service
metadata: {name: gateway}
spec:
  selector: {app: apm2-gateway}
  ports: [{name: https, port: 2379}]
---
# A gateway keeps no state, so any replica can serve any request.
apiVersion: apps/v1
kind: Deployment
metadata: {name: gateway}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxUnavailable: 0}} # a pod stops only once a new one has loaded
  selector: {matchLabels: {app: apm2-gateway}}
  template:
    metadata: {labels: {app: apm2-gateway}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false # its variables APM2_... would be taken for settings
      terminationGracePeriodSeconds: 20
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: apm2-gateway}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 901
        runAsGroup: 901
        fsGroup: 901
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: genesis # a copy, because the library notes the present validators beside it
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "cp /genesis/*.json /run/apm2/"]
          resources: &small {requests: {cpu: 10m, memory: 16Mi}}
          securityContext: &limits
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /run/apm2}
            - {name: genesis, mountPath: /genesis}
        - name: callers # goes on running, and follows changes of the Secret
          image: apm2
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          command: [sync-callers, /callers, /run/apm2/callers]
          # The gateway's readiness waits only for the mirrors of the callers that it starts with.
          startupProbe:
            exec: {command: [sh, -c, 'cd /run/apm2/callers && for f in /callers/*.json; do [ ! -e "$f" ] || [ -e "${f##*/}" ] || exit 1; done']}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
          resources: *small
          securityContext: *limits
          volumeMounts:
            - {name: run, mountPath: /run/apm2}
            - {name: callers, mountPath: /callers}
      containers:
        - name: gateway
          image: apm2
          imagePullPolicy: IfNotPresent
          command: [apm2-gateway]
          env:
            - {name: APM2_HEALTH_ADDRESS, value: "::"}
            - {name: APM2_GENESIS, value: /run/apm2/genesis.json}
            - {name: APM2_GATEWAY_LISTEN, value: "https://[::]:2379"}
            - {name: APM2_GATEWAY_CALLERS, value: /run/apm2/callers}
            - {name: APM2_GATEWAY_TLS_CERTIFICATE, value: /tls/tls.crt}
            - {name: APM2_GATEWAY_TLS_KEY, value: /tls/tls.key}
          ports:
            - {name: https, containerPort: 2379}
            - {name: metrics, containerPort: 9475}
          livenessProbe: {httpGet: {path: /livez, port: 9475}, initialDelaySeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 9475}, periodSeconds: 5, timeoutSeconds: 5}
          # The Service goes on sending it new connections for a moment.
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
          resources: {requests: {cpu: 100m, memory: 128Mi}}
          securityContext: *limits
          volumeMounts:
            - {name: run, mountPath: /run/apm2}
            - {name: tls, mountPath: /tls}
      volumes:
        - {name: run, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: genesis, configMap: {name: genesis}}
        - {name: callers, secret: {secretName: gateway-callers, defaultMode: 0440}}
        - {name: tls, secret: {secretName: gateway-tls, defaultMode: 0440}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: gateway}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: apm2-gateway}}
---
# Callers may be anywhere: their credentials are checked. Metrics are as for the validators.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: gateway}
spec:
  podSelector: {matchLabels: {app: apm2-gateway}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2379}]
    - ports: [{port: 9475}]
      from:
        - podSelector: {}
        - namespaceSelector: {matchLabels: {apm2-monitoring: "true"}}
  egress:
    - ports: [{port: 9096}, {port: 9097}]
    - ports: [{port: 53, protocol: UDP}, {port: 53}]
