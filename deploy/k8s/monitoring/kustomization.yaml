# For the Prometheus operator, in the namespace of the validators. `generate` makes rules.yaml.
resources: [metrics.yaml, rules.yaml]
