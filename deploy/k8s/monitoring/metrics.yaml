apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: apm2}
spec:
  selector: {matchLabels: {app: apm2-node}}
  podMetricsEndpoints:
    - port: metrics
      interval: 10s
      relabelings: # the alerts name them
        - {targetLabel: job, replacement: apm2}
        - {targetLabel: cluster, replacement: main}
        # Not its address: that changes with each new pod, and the old one would be missed.
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
      metricRelabelings: # no node may report a series that only Prometheus and the rules make
        - {sourceLabels: [__name__], regex: "up|ALERTS.*|.*:.*", action: drop}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: apm2-gateway}
spec:
  selector: {matchLabels: {app: apm2-gateway}}
  podMetricsEndpoints:
    - port: metrics
      interval: 10s
      relabelings: # not the validators' job, or a pod that is replaced would count as a lost node
        - {targetLabel: job, replacement: apm2-gateway}
        - {targetLabel: cluster, replacement: main}
