# The chart's trial cluster, without Helm.
namespace: apm2
resources: [namespace.yaml, cluster.yaml]
