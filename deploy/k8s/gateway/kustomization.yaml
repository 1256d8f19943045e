# The gateway, for a namespace that has the ConfigMap genesis, and the Secrets gateway-tls and
# gateway-callers. See docs/kubernetes.md.
resources: [gateway.yaml]
