# Alerts for an APM2 cluster: for rule_files in Prometheus. Alertmanager only routes them.
#
# Every node reports on the cluster as it sees it, and may be cut off, or lie. So rules about the
# cluster are quiet only if more than half of the nodes that report say that all is well. A node counts
# once, by `instance`: Prometheus sets that label, while a node can give itself any `node_id`.
#
# Rules about a node keep its name. They judge each instance by itself and keep only the labels that
# they name, so that no node can cover up another's numbers.
# A ratio or a percentile counts only when there is enough to count.
#
# A message arrives within a minute of its condition: up to 20 s until a node that is silent is seen,
# 10 s until the rule looks, 20 s for which it waits, and 10 s in Alertmanager. Where a rule waits
# longer, that time belongs to the condition.
#
# Scrape every 15 s at most: a window of one minute needs four samples. The label `cluster` comes
# from the scrape configuration (prometheus.yml beside this file).
groups:
  - name: apm2-consensus
    interval: 10s
    rules:
      - record: apm2:leader_elections:increase1m
        expr: |
          max by (cluster, node_id) (sum by (cluster, instance, node_id) (
            increase(apm2_consensus_leader_elections_total{reason!~"rotation|bootstrap"}[1m])))
      # Working validators beyond a quorum, as each node sees it. The bounds keep out NaN and infinity.
      - record: apm2:validators_spare:seen
        expr: |
          min by (cluster, instance) (
            clamp(apm2_consensus_validators_active - apm2_consensus_quorum_size, -1000, 1000) >= -1000)
      # The same, from what Prometheus sees: those that are known to be down, or whose hosts do not
      # answer, are taken from what the last known quorum tolerates.
      - record: apm2:validators_spare:inferred
        expr: |
          floor((min by (cluster) (last_over_time(apm2_consensus_quorum_size[1d]) >= 1) - 1) / 2)
          - on (cluster) count by (cluster) (group by (cluster, instance) (
            apm2_service_up{service="consensus"} == 0 or up{job="apm2"} == 0
            or last_over_time(up{job="apm2", pod!=""}[1d]) unless on (cluster, instance) up{job="apm2"}))
      # The median of the views; of two in the middle, the lower. An even number gets one more view
      # below all others, because `quantile` would take the mean of the two. What is inferred counts
      # only if fewer than two nodes are left that could tell.
      - record: apm2:validators_spare
        expr: |
          min by (cluster) (
            quantile by (cluster) (0.5,
              apm2:validators_spare:seen
              or (count by (cluster) (apm2:validators_spare:seen) % 2 == 0) - 1000)
            or label_replace(apm2:validators_spare:inferred, "view", "inferred", "", "")
               unless on (cluster) count by (cluster) (apm2:validators_spare:seen) >= 2)
      - record: apm2:finalization_latency:p99_5m
        expr: |
          max by (cluster, node_id) (
            histogram_quantile(0.99, sum by (cluster, instance, node_id, le) (
              rate(apm2_consensus_finalization_latency_seconds_bucket[5m])))
            and on (cluster, instance, node_id)
            increase(apm2_consensus_finalization_latency_seconds_count[5m]) >= 20)
      # A proposal succeeds when its block is committed.
      - record: apm2:proposals_failed:ratio5m
        expr: |
          max by (cluster, node_id) (
            sum by (cluster, instance, node_id) (
              increase(apm2_consensus_proposals_total{outcome!="committed"}[5m]))
            / (sum by (cluster, instance, node_id) (increase(apm2_consensus_proposals_total[5m])) >= 20))
      # The events that wait, at each node that has committed nothing for a minute.
      - record: apm2:pending_transactions:stalled
        expr: |
          max by (cluster, instance) (apm2_consensus_pending_transactions) > 0
          and max by (cluster, instance) (
            increase(apm2_consensus_proposals_total{outcome="committed"}[1m])) == 0

      - alert: ConsensusNoLeader
        expr: apm2:leader_elections:increase1m > 5
        labels: {severity: warning}
        annotations: &no_leader
          summary: "{{ $labels.node_id }} saw {{ $value | printf `%.0f` }} leader elections in a minute"
          description: "Leaders are replaced again and again, so decisions are slow."
          command: apm2 consensus why
          runbook: consensusnoleader
      # At once where no validator is spare, and after a quarter of an hour in any case.
      - alert: ConsensusNoLeader
        expr: |
          apm2:leader_elections:increase1m > 10
          or (apm2:leader_elections:increase1m > 5
              and on (cluster) apm2:validators_spare <= 0)
        labels: {severity: critical}
        annotations: *no_leader
      - alert: ConsensusNoLeaderPersists
        expr: apm2:leader_elections:increase1m > 5
        for: 15m # the condition
        labels: {severity: critical}
        annotations: *no_leader

      - alert: ConsensusQuorumLost
        expr: apm2:validators_spare < 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Too few validators work for a quorum: {{ $value | printf `%.0f` }}"
          description: "Nothing is decided until a quorum works again. Nothing is lost."
          command: apm2 consensus status
          runbook: consensusquorumlost
      - alert: ConsensusNoReserve
        expr: apm2:validators_spare == 0
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "Just a quorum of validators works"
          description: "One more failure stops all decisions."
          command: apm2 consensus validators
          runbook: consensusquorumlost

      - alert: HighFinalizationLatency
        expr: apm2:finalization_latency:p99_5m > 0.5
        for: 5m # the condition
        labels: {severity: warning}
        annotations: &latency
          summary: "{{ $labels.node_id }}: blocks take {{ $value | humanizeDuration }} to be final (p99)"
          description: "The target is 500 ms."
          command: apm2 consensus metrics --period 300
          runbook: highfinalizationlatency
      - alert: HighFinalizationLatency
        expr: apm2:finalization_latency:p99_5m > 2
        for: 20s
        labels: {severity: critical}
        annotations: *latency

      - alert: ConsensusStalled
        expr: |
          min by (cluster) (apm2:pending_transactions:stalled)
          and 2 * count by (cluster) (apm2:pending_transactions:stalled)
            >= count by (cluster) (group by (cluster, instance) (apm2_consensus_pending_transactions))
          and on (cluster) apm2:validators_spare >= 0
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "There is a quorum, but nothing is decided; {{ $value }} events wait"
          description: "The node says which validator does not vote, or which leader does not propose."
          command: apm2 consensus why
          runbook: consensusstalled

      - alert: HighProposalRejectionRate
        expr: apm2:proposals_failed:ratio5m > 0.05
        for: 20s
        labels: {severity: warning}
        annotations: &rejected
          summary: "{{ $labels.node_id }}: {{ $value | humanizePercentage }} of the proposals failed"
          description: "The log has the reason of each."
          command: journalctl -u apm2d | grep -i "rejected\|invalid"
          runbook: highproposalrejectionrate
      - alert: HighProposalRejectionRate
        expr: apm2:proposals_failed:ratio5m > 0.1
        for: 20s
        labels: {severity: critical}
        annotations: *rejected

  - name: apm2-data
    interval: 10s
    rules:
      - record: apm2:conflicts:increase1h
        expr: |
          max by (cluster, node_id) (
            sum by (cluster, instance, node_id) (increase(apm2_antientropy_conflicts_total[1h])))

      # Until an operator has acknowledged the evidence on every node. One node is enough: it may be the
      # only one that has the evidence, and `byzantine-evidence verify` shows whether that is true.
      - alert: ByzantineFaultDetected
        # Each type is a message of its own, so a node must not be able to invent types.
        expr: |
          max by (cluster, fault_type) (apm2_byzantine_evidence_unacknowledged{
            fault_type=~"equivocation|invalid_signature|quorum_forgery|replay"}) > 0
        labels: {severity: critical, security: byzantine}
        annotations:
          summary: "There is evidence of a faulty validator: {{ $labels.fault_type }}"
          description: "Keep the evidence before you do anything else."
          command: apm2 consensus byzantine-evidence list > /secure/evidence-$(date +%s).json
          runbook: byzantinefaultdetected

      - alert: AntiEntropyDivergence
        expr: apm2:conflicts:increase1h > 100
        for: 20s
        labels: {severity: warning}
        annotations: &conflicts
          summary: "{{ $labels.node_id }} merged {{ $value | printf `%.0f` }} conflicts in an hour"
          description: "After a partition this is normal and falls by itself."
          command: apm2 consensus metrics | grep conflicts
          runbook: antientropydivergence
      - alert: AntiEntropyDivergence
        expr: apm2:conflicts:increase1h > 500
        for: 20s
        labels: {severity: critical}
        annotations: *conflicts

      - alert: Apm2MergeLags
        expr: max by (cluster, job, instance, node_id) (apm2_antientropy_merge_lag_seconds) > 10
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} merges observations {{ $value | humanizeDuration }} late"
          description: "Its reads of observations wait or fail, and writers are slowed down."
          command: apm2 sync status
          runbook: apm2mergelags

      - alert: Apm2AnchorsStopped
        expr: max by (cluster, job, instance, node_id) (apm2_antientropy_anchor_overdue_seconds) > 120
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} has waited {{ $value | humanizeDuration }} for an anchor"
          description: "New observations cannot be proved or become final, and the shares fill up."
          command: apm2 sync status
          runbook: apm2anchorsstopped

      # Each node that sees a difference reports it. The one that differs from most is the odd one.
      - alert: Apm2StatesDiffer
        expr: max by (cluster, job, instance, node_id) (apm2_state_differing_validators) > 0
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node_id }} has another state than {{ $value }} of the other validators"
          description: "The same blocks gave different states: faulty memory, a bug, or a validator that lies."
          command: apm2 ledger states
          runbook: apm2statesdiffer

      - alert: SchemaRegistryEmpty
        expr: |
          min by (cluster, job, instance, node_id) (apm2_schema_registry_entries) == 0
          and on (cluster, instance, node_id) apm2_service_up{service="schema-registry"} == 1
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} has no schemas"
          description: "Its table was emptied or dropped. A restart or apm2 schema handshake rebuilds it."
          command: apm2 ledger verify-chain
          runbook: schemaregistryempty

  - name: apm2-node
    interval: 10s
    rules:
      # In Kubernetes, a pod that is deleted or waits for a host is no target. It is missed for a day.
      - alert: Apm2NodeDown
        expr: |
          up{job="apm2"} == 0
          or last_over_time(up{job="apm2", pod!=""}[1d]) unless on (cluster, instance) up{job="apm2"}
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "The host, its network, or the node's exporter is down."
          command: systemctl status apm2d
          runbook: apm2nodedown
      # For each cluster that had a target within a day; without a cluster if there is none.
      - alert: Apm2MetricsAbsent
        expr: |
          group by (cluster) (last_over_time(up{job="apm2"}[1d])) unless on (cluster) apm2_service_up
          or absent(apm2_service_up) unless on () last_over_time(up{job="apm2"}[1d])
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "No node reports metrics"
          description: "Nobody watches the cluster. It may be well: ask a node itself."
          command: apm2 consensus status
          runbook: apm2nodedown
      - alert: Apm2ServiceDown
        expr: min by (cluster, job, instance, node_id, service) (apm2_service_up) == 0
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }}: {{ $labels.service }} does not answer"
          description: "The supervisor goes on restarting it and knows why it ended."
          command: apm2 service list
          runbook: apm2servicedown
      # A service that is back within seconds is never down for long enough. Requested restarts
      # are no crashes.
      - alert: Apm2CrashLoop
        expr: |
          max by (cluster, job, instance, node_id, service) (changes(process_start_time_seconds{
            node_id!="",
            service=~"consensus|anti-entropy|schema-registry|byzantine-monitor|metrics-exporter"}[20m])) >= 4
          unless on (cluster, instance, service) max_over_time(apm2_service_crashes[20m]) < 2
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }}: {{ $labels.service }} was restarted {{ $value }} times in 20 minutes"
          description: "It crashes, or is killed, for example for lack of memory."
          command: apm2 service list
          runbook: apm2crashloop
      - alert: Apm2PostgresDown
        expr: min by (cluster, node_id) (apm2_pg_up == 0)
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} can't reach its database"
          description: "Until it can, the node does not vote."
          command: apm2 doctor
          runbook: apm2postgresdown
      # Half of what voters tolerate by default. A clock that differs from most others is the wrong
      # one. Two others are needed to call it most.
      - alert: Apm2ClockSkew
        expr: |
          max by (cluster, node_id) (
            abs(quantile by (cluster, instance, node_id) (0.5, apm2_clock_offset_seconds)) > 0.5
            and count by (cluster, instance, node_id) (apm2_clock_offset_seconds) > 2)
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }}'s clock differs by {{ $value | humanizeDuration }} from most others"
          description: "Beyond a second it goes by the time of the others, as long as it hears them."
          command: chronyc tracking
          runbook: apm2clockskew
      # A node waits ten minutes at most before it follows the step, so this cannot wait for long.
      - alert: Apm2ClockStepped
        expr: max by (cluster, node_id) (abs(apm2_clock_step_seconds)) > 60
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node_id }}'s clock has jumped by {{ $value | humanizeDuration }}"
          description: "If all clocks have, block time follows them within ten minutes. Correct them, or accept the step."
          command: apm2 consensus status
          runbook: apm2clockstepped
      # The median, so that one node cannot raise or hide it. A few seconds pass by themselves.
      - alert: Apm2BlockTimeAhead
        expr: quantile by (cluster) (0.5, max by (cluster, instance) (apm2_block_time_ahead_seconds)) > 6
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "Block time is {{ $value | humanizeDuration }} ahead of the validators' clocks"
          description: "Leases may not end until the clocks are there. If the clocks are right, rewind block time."
          command: apm2 governance rewind-time
          runbook: apm2blocktimeahead
      # The limits of `apm2 doctor`. A node whose disk is full does not vote.
      - alert: Apm2DiskFull
        expr: min by (cluster, job, instance, node_id) (apm2_disk_free_bytes) < 2 * 1024 ^ 3
        for: 20s
        labels: {severity: warning}
        annotations: &disk
          summary: "{{ $labels.node_id }}: {{ $value | humanize1024 }}B are free for what the node writes"
          description: "A node whose disk is full does not vote."
          command: apm2 doctor
          runbook: apm2diskfull
      - alert: Apm2DiskFull
        expr: min by (cluster, job, instance, node_id) (apm2_disk_free_bytes) < 32 * 1024 ^ 2
        labels: {severity: critical}
        annotations: *disk
      # All nodes execute the same state, so half of those that report have to say so. The status
      # has its notice from the same ratio on.
      - record: apm2:authority_fill:seen
        expr: |
          max by (cluster, instance, limit) (
            apm2_authority_fill_ratio{limit=~"(leases|capabilities|actors|objects|object_cells)_max"})
      - alert: Apm2RoomLow
        expr: |
          min by (cluster, limit) (apm2:authority_fill:seen >= 0.8)
          and 2 * count by (cluster, limit) (apm2:authority_fill:seen >= 0.8)
              >= count by (cluster, limit) (apm2:authority_fill:seen)
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the room under {{ $labels.limit }} is used"
          description: "When none is left, new leases, grants or objects are refused. T0 can raise the limit."
          command: apm2 consensus status
          runbook: apm2roomlow
      # The refusals also show a node that is full only between two scrapes.
      - alert: Apm2ConnectionsFull
        expr: |
          max by (cluster, job, instance, node_id) (
            apm2_consensus_client_connections / apm2_consensus_client_connections_max >= 1
            or increase(apm2_consensus_busy_total{reason="connections"}[1m]) > 0)
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} is at its limit of client connections"
          description: "New clients get BUSY, but holders can renew and release. Raise client_connections_max."
          command: apm2 consensus status
          runbook: apm2connectionsfull
      - alert: Apm2PruningStopped
        expr: max by (cluster, job, instance, node_id) (apm2_ledger_pruning_stopped) > 0
        for: 15m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} cannot prune its ledger"
          description: "The node works, but its ledger grows. Mostly the archive's disk is full or missing."
          command: apm2 consensus status
          runbook: apm2pruningstopped
      - alert: Apm2HistoryMissing
        expr: |
          max by (cluster, job, instance, node_id) (
            apm2_ledger_missing_height > 0 and changes(apm2_ledger_missing_height[15m]) == 0)
        for: 15m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} lacks old blocks up to {{ $value }}, and gets none of them"
          description: "Its retention or its archive calls for them. A backup or an archive may have them."
          command: apm2 consensus status
          runbook: apm2historymissing
      # A day's trend, so that one large file is no reason to call anybody.
      - alert: Apm2DiskFilling
        expr: |
          predict_linear(min by (cluster, job, instance, node_id) (apm2_disk_free_bytes)[1d:10m], 14 * 86400) < 0
        for: 360m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }}: at this rate its disk is full within two weeks"
          description: "Enlarge the disk, or let the node prune its ledger."
          command: apm2 consensus status
          runbook: apm2diskfull
      # The package writes one a day, and tries again each hour if that fails. A node that is younger
      # than that has none yet. A time in the future says nothing about the age of a backup.
      - alert: Apm2BackupOld
        expr: |
          time() - min by (cluster, job, instance, node_id) (apm2_backup_time_seconds) > 2 * 86400
          or min by (cluster, job, instance, node_id) (apm2_backup_time_seconds) - time() > 600
        for: 90m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} has no backup of its ledger from the last two days"
          description: "An export fails if a disk is full or the ledger is damaged. A date in the future does not count."
          command: journalctl -u apm2-backup
          runbook: apm2backupold
      - alert: Apm2StateNotSaved
        expr: max by (cluster, job, instance, node_id) (increase(apm2_state_save_failures_total[1h])) > 0
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} could not save its state within the last hour"
          description: "The node works, but each failure makes its next start longer."
          command: apm2 doctor
          runbook: apm2statenotsaved
      - alert: Apm2StatesStalled
        expr: max by (cluster, job, instance, node_id) (apm2_state_stalled) > 0
        for: 15m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node_id }} gets no new certified state"
          description: "The node works, but it cannot prune, and cannot offer a recent state to its peers."
          command: apm2 consensus status
          runbook: apm2statesstalled
      - alert: Apm2LedgerDamaged
        expr: max by (cluster, job, instance, node_id) (apm2_ledger_damaged) > 0
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "verify-chain has found damage in the ledger of {{ $labels.node_id }}"
          description: "The node may go on voting, but it cannot hand out or back up those blocks."
          command: apm2 ledger repair
          runbook: apm2ledgerdamaged
      # A timer checks it each week. The first check of a new or upgraded node may take hours.
      - alert: Apm2LedgerUnverified
        expr: |
          time() - min by (cluster, job, instance, node_id) (apm2_ledger_verified_time_seconds) > 10 * 86400
          or min by (cluster, job, instance, node_id) (apm2_ledger_verified_time_seconds) - time() > 600
        for: 720m # the condition
        labels: {severity: warning}
        annotations:
          summary: "The ledger of {{ $labels.node_id }} has not been verified for ten days"
          description: "A start reads only the newest blocks, so nothing else checks the old ones."
          command: journalctl -u apm2-verify
          runbook: apm2ledgerunverified
      # It always fires. If it stops arriving, the way from here to you is broken.
      - alert: Apm2Watchdog
        expr: vector(1)
        labels: {severity: none}
        annotations:
          summary: "Alerts are delivered"

  - name: apm2-gateway
    rules:
      # Pods come and go under new names, so only the loss of all of them counts.
      - alert: Apm2GatewayDown
        expr: |
          up{job="apm2-gateway"} == 0
          or group by (cluster) (last_over_time(up{job="apm2-gateway"}[1d]))
            unless on (cluster) up{job="apm2-gateway"}
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: '{{ or $labels.instance "The gateway" }} does not answer'
          description: "Its callers lose their leases unless they reach another gateway."
          command: systemctl status apm2-gateway
          runbook: apm2gatewaydown
      - alert: Apm2GatewayFailing
        expr: |
          max by (cluster, instance) (apm2_gateway_ready) == 0
            and on (cluster, instance) apm2_gateway_callers > 0
          or sum by (cluster, instance) (rate(apm2_gateway_answers_total{status="server_error"}[2m]))
            > 0.05 * sum by (cluster, instance) (rate(apm2_gateway_answers_total[2m])) > 0.05
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} fails its callers"
          description: "It reaches too few validators, or over 5 % of its answers are server errors."
          command: journalctl -u apm2-gateway
          runbook: apm2gatewayfailing
      - alert: Apm2GatewayIssuerFailing
        expr: max by (cluster, instance) (apm2_gateway_issuers_failing) > 0
        for: 10m # the condition
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot fetch the keys of an OIDC issuer"
          description: "The issuer's tokens will be refused once it changes its signing key."
          command: journalctl -u apm2-gateway
          runbook: apm2gatewayissuerfailing
      - alert: Apm2GatewayMirrorFilling
        expr: max by (cluster, instance) (apm2_gateway_mirror_fill_ratio) > 0.8
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "The mirrors of {{ $labels.instance }} use {{ $value | humanizePercentage }} of their memory"
          description: "A caller whose keys do not fit loses paged lists and old revisions."
          command: journalctl -u apm2-gateway
          runbook: apm2gatewaymirrorfilling
      - alert: Apm2GatewayMirrorOutgrown
        expr: max by (cluster, instance) (apm2_gateway_mirrors_outgrown) > 0
        for: 20s
        labels: {severity: critical}
        annotations:
          summary: "A caller has outgrown its mirror at {{ $labels.instance }}"
          description: "Its paged lists and reads of old revisions fail. Give the gateway more memory."
          command: journalctl -u apm2-gateway
          runbook: apm2gatewaymirroroutgrown
      - alert: Apm2GatewayCertificateExpiring
        expr: min by (cluster, instance) (apm2_gateway_certificate_expiry_seconds > 0) - time() < 14 * 86400
        for: 20s
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left"
          description: "Callers refuse an expired certificate. It was not renewed, or the new files are unusable."
          command: journalctl -u apm2-gateway
          runbook: apm2gatewaycertificateexpiring
