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
    - matchers: [alertname = Apm2Inhibitor]
      receiver: nobody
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
    # These are mostly the first signs of a fault whose own alert needs a little longer.
    - matchers: [alertname =~ "ConsensusNoReserve|Apm2MergeLags"]
      group_wait: 30s # for the cause
    - matchers: [severity = critical]
      receiver: incident
      repeat_interval: 15m

inhibit_rules:
  # One condition, two levels: the higher one counts.
  - source_matchers: [severity = critical]
    target_matchers: [severity = warning]
    equal: [alertname, cluster, node_id]
  # A consequence is held back while its cause fires. A Byzantine fault never is a consequence.
  # Begin of what scripts/health writes from schemas/health.def.
  - source_matchers: [alertname =~ "ConsensusQuorumLost"]
    target_matchers: [alertname =~ "ConsensusNoLeader|ConsensusNoLeaderPersists|ConsensusStalled|HighFinalizationLatency|HighProposalRejectionRate|Apm2GatewayFailing"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "ConsensusNoLeader|ConsensusNoLeaderPersists|ConsensusStalled|HighFinalizationLatency|HighProposalRejectionRate|Apm2GatewayFailing", node_id = ""]
    target_matchers: [alertname =~ "ConsensusNoLeader|ConsensusNoLeaderPersists|ConsensusStalled|HighFinalizationLatency|HighProposalRejectionRate|Apm2GatewayFailing"]
    equal: [cluster]
  - source_matchers: [alertname =~ "ConsensusQuorumLost|Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers"]
    target_matchers: [alertname =~ "ConsensusNoReserve"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "ConsensusNoReserve", node_id = ""]
    target_matchers: [alertname =~ "ConsensusNoReserve"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop", service="consensus"]
    target_matchers: [alertname =~ "ConsensusNoReserve"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2DiskFull", severity="critical"]
    target_matchers: [alertname =~ "ConsensusNoReserve"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2MetricsAbsent"]
    target_matchers: [alertname =~ "Apm2NodeDown"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2NodeDown", node_id = ""]
    target_matchers: [alertname =~ "Apm2NodeDown"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2DiskFull", severity="critical"]
    target_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved|Apm2MergeLags|Apm2AnchorsStopped"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved|Apm2MergeLags|Apm2AnchorsStopped"]
    target_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved|Apm2MergeLags|Apm2AnchorsStopped"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"]
    target_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved"]
    target_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2ServiceDown"]
    target_matchers: [alertname =~ "Apm2CrashLoop"]
    equal: [cluster, node_id, service]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2CrashLoop"]
    target_matchers: [alertname =~ "Apm2CrashLoop"]
    equal: [cluster, node_id, service]
  - source_matchers: [alertname =~ "Apm2ClockStepped"]
    target_matchers: [alertname =~ "Apm2ClockSkew"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2ClockSkew"]
    target_matchers: [alertname =~ "Apm2ClockSkew"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2ClockStepped"]
    target_matchers: [alertname =~ "Apm2BlockTimeAhead"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2BlockTimeAhead", node_id = ""]
    target_matchers: [alertname =~ "Apm2BlockTimeAhead"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2ClockStepped|Apm2ClockJumped|Apm2ClockSkew|Apm2BlockTimeAhead"]
    target_matchers: [alertname =~ "Apm2ClockWrong"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2ClockWrong", node_id = ""]
    target_matchers: [alertname =~ "Apm2ClockWrong"]
    equal: [cluster]
  - source_matchers: [alertname =~ "Apm2PostgresDown"]
    target_matchers: [alertname =~ "SchemaRegistryEmpty"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "SchemaRegistryEmpty"]
    target_matchers: [alertname =~ "SchemaRegistryEmpty"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2NoDatabase"]
    target_matchers: [alertname =~ "Apm2MergeLags"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2MergeLags"]
    target_matchers: [alertname =~ "Apm2MergeLags"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers|Apm2MergeLags"]
    target_matchers: [alertname =~ "Apm2AnchorsStopped"]
    equal: [cluster, node_id]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2AnchorsStopped"]
    target_matchers: [alertname =~ "Apm2AnchorsStopped"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "Apm2ServiceDown|Apm2CrashLoop", service="consensus"]
    target_matchers: [alertname =~ "Apm2AnchorsStopped"]
    equal: [cluster, node_id]
  - source_matchers: [alertname =~ "ConsensusQuorumLost|Apm2PortBlocked"]
    target_matchers: [alertname =~ "Apm2AnchorsStopped"]
    equal: [cluster]
  - source_matchers: [alertname = Apm2Inhibitor, holds = "Apm2AnchorsStopped", node_id = ""]
    target_matchers: [alertname =~ "Apm2AnchorsStopped"]
    equal: [cluster]
  # End of what scripts/health writes.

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
  - name: nobody
  # Something outside that complains when these stop coming.
  - name: watchdog
    webhook_configs: [{url: "http://localhost:9099/apm2"}]
