# A client, for a namespace that has the ConfigMap genesis and the Secret operator.
resources: [toolbox.yaml]
