# Who is told what, and how fast: the escalation table of the runbook.
#
#   Byzantine fault   at once       security team and incident commander
#   quorum lost       at once       on-call engineer, incident commander, all validator operators
#   critical          15 minutes    on-call engineer and incident commander
#   warning           1 hour        on-call engineer
#
# Put your addresses in place of those at example.org, and each secret into its file (mode 0600,
# owned by the user of Alertmanager). scripts/alerts checks this file and its routes.
global:
  smtp_smarthost: "localhost:25"
  smtp_from: "apm2@example.org"
  smtp_require_tls: false

templates: [apm2.tmpl]

route:
  receiver: oncall
  # Without node_id: what four nodes observe is one message.
  group_by: [alertname, cluster]
  group_wait: 10s
  # So long waits an alert that joins a group, as that of a second node does. A group that has not
  # changed is not sent again. It is also the time that a receiver has to take a message.
  group_interval: 10s
  repeat_interval: 1h
  routes:
    - matchers: [alertname = Apm2Watchdog]
      receiver: watchdog
      group_wait: 0s
      group_interval: 1m # to no person
      repeat_interval: 1m
    - matchers: [security = byzantine]
      receiver: security
      group_by: [alertname, cluster, fault_type]
      group_wait: 0s
      repeat_interval: 30m
    - matchers: [alertname = ConsensusQuorumLost]
      receiver: operators
      group_wait: 0s
      # "Next update: in 15 minutes", as the message says.
      repeat_interval: 15m
    - matchers: [severity = critical]
      receiver: incident
      repeat_interval: 15m

inhibit_rules:
  # One condition, two levels: the higher one counts.
  - source_matchers: [severity = critical]
    target_matchers: [severity = warning]
    equal: [alertname, cluster, node_id]
  # What follows from a lost quorum. A Byzantine fault never does.
  - source_matchers: [alertname = ConsensusQuorumLost]
    target_matchers: [alertname =~ "ConsensusNoLeader.*|ConsensusStalled|High.*"]
    equal: [cluster]

receivers:
  - name: oncall
    pagerduty_configs: [&pager {routing_key_file: /etc/apm2/pagerduty.key, description: '{{ template "apm2.subject" . }}'}]
  - name: incident
    pagerduty_configs: [*pager]
    slack_configs: &commander
      - api_url_file: /etc/apm2/slack.url
        channel: "#incident-commander"
        send_resolved: true
        title: '{{ template "apm2.subject" . }}'
        text: '{{ template "apm2.text" . }}'
  - name: operators
    pagerduty_configs: [*pager]
    slack_configs: *commander
    email_configs:
      - to: validator-operators@example.org
        send_resolved: true
        headers: {Subject: '{{ template "apm2.subject" . }}'}
        html: ""
        text: '{{ template "apm2.text" . }}'
  - name: security
    slack_configs: *commander
    email_configs:
      - to: security@example.org
        headers: {Subject: '{{ template "apm2.subject" . }}'}
        html: ""
        text: '{{ template "apm2.text" . }}'
  # Something outside that complains when these stop coming.
  - name: watchdog
    webhook_configs: [{url: "http://localhost:9099/apm2"}]
