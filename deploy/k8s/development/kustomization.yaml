# Four validators in one namespace, to try them out. `found` makes them a cluster.
# Apply later changes with ../apply, because kubectl would replace all four at once.
namespace: apm2
resources: [namespace.yaml, n1, n2, n3, n4]
