# One of the four. For a validator whose peers are elsewhere, see ../../organisation.
namePrefix: n1-
resources: [../../base]
labels:
  - pairs: {apm2-node: n1}
    includeSelectors: true
configMapGenerator:
  - name: settings
    literals: [APM2_NODE=n1, APM2_ADDRESS=n1-node]
