# One of the four. For a validator whose peers are elsewhere, see ../../organisation.
namePrefix: n2-
resources: [../../base]
labels:
  - pairs: {apm2-node: n2}
    includeSelectors: true
configMapGenerator:
  - name: settings
    literals: [APM2_NODE=n2, APM2_ADDRESS=n2-node]
