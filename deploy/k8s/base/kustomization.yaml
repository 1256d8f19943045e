# One validator. An overlay says who it is: see ../organisation.
resources: [node.yaml, network.yaml]
