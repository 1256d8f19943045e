apiVersion: v1
kind: Namespace
metadata:
  name: apm2
  labels: {pod-security.kubernetes.io/enforce: restricted}
