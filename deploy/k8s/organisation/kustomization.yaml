# One validator whose peers are outside of this Kubernetes. Put in its name, and the address at which
# the others reach the Service in peers.yaml.
namePrefix: n1-
resources: [../base, peers.yaml, budget.yaml]
labels:
  - pairs: {apm2-node: n1}
    includeSelectors: true
configMapGenerator:
  - name: settings
    literals: [APM2_NODE=n1, APM2_ADDRESS=n1.example.net]
patches:
  # ReadWriteOnce admits a second pod on the same host. Remove this if your volumes have no CSI driver.
  - target: {kind: StatefulSet}
    patch: |
      - {op: test, path: /spec/volumeClaimTemplates/0/metadata/name, value: data}
      - {op: replace, path: /spec/volumeClaimTemplates/0/spec/accessModes, value: [ReadWriteOncePod]}
