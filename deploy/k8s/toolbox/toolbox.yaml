# Made from the chart by deploy/helm/generate. Digest: 09966e3441d6f699
---
# Source: apm2/templates/toolbox.yaml
# A client inside the cluster. No validator's pod needs an operator's key.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: "apm2-toolbox"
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
          image: apm2-toolbox:latest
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
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: secure, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: genesis, configMap: {name: "genesis"}}
        - {name: keys, secret: {secretName: "operator", defaultMode: 0440}}
