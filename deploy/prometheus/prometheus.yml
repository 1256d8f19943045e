# An example that watches one cluster. Each organisation runs a Prometheus of its own and lists the
# nodes whose port 9470 it can reach; its own node is enough for most alerts.
global:
  scrape_interval: 10s
  evaluation_interval: 10s

rule_files: [apm2.rules.yml]

alerting:
  alertmanagers:
    - static_configs: [{targets: ["localhost:9093"]}]

scrape_configs:
  - job_name: apm2
    static_configs:
      - targets: ["node1:9470", "node2:9470", "node3:9470", "node4:9470"]
        labels: {cluster: main}
    # No node may report a series that only Prometheus and the rules make.
    metric_relabel_configs:
      - {source_labels: [__name__], regex: "up|ALERTS.*|.*:.*", action: drop}
  # If you run gateways:
  # - job_name: apm2-gateway
  #   static_configs: [{targets: ["gateway1:9475"], labels: {cluster: main}}]
