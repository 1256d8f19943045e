# One of the four. For a validator whose peers are elsewhere, see ../../organisation.
namePrefix: n3-
resources: [../../base]
labels:
  - pairs: {apm2-node: n3}
    includeSelectors: true
configMapGenerator:
  - name: settings
    literals: [APM2_NODE=n3, APM2_ADDRESS=n3-node]
