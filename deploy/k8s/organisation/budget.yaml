# Maintenance does not evict the validator: another organisation's may be away just then. Delete the
# pod yourself when `apm2 node can-stop` agrees.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: node}
spec:
  minAvailable: 1
  selector: {matchLabels: {app: apm2-node}}
