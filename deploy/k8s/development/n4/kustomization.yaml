# One of the four. For a validator whose peers are elsewhere, see ../../organisation.
namePrefix: n4-
resources: [../../base]
labels:
  - pairs: {apm2-node: n4}
    includeSelectors: true
configMapGenerator:
  - name: settings
    literals: [APM2_NODE=n4, APM2_ADDRESS=n4-node]
