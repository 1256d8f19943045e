# For the Prometheus operator, in the namespace of the validators. `generate` makes rules.yaml.
resources: [metrics.yaml, rules.yaml]
labels:
  # kube-prometheus-stack ignores objects that lack the name of its Helm release. Put in yours.
  - pairs: {release: kube-prometheus-stack}
