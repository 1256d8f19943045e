# deploy/prometheus/apm2.rules.yml for the Prometheus operator, made by deploy/k8s/monitoring/generate.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: apm2}
spec:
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
  # longer, that time belongs to the condition, or lets the alert of the symptom's cause come first.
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
        # A rolling restart also takes the reserve. A validator's fault has a quicker alert of its own.
        - alert: ConsensusNoReserve
          expr: apm2:validators_spare == 0
          for: 2m # the condition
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
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000 | grep -i "rejected\|invalid"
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
            command: kubectl describe pod -l app=apm2-node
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
        # are no crashes. It ends when the node stops counting the crashes.
        - alert: Apm2CrashLoop
          expr: |
            max by (cluster, job, instance, node_id, service) (changes(process_start_time_seconds{
              node_id!="",
              service=~"consensus|anti-entropy|schema-registry|byzantine-monitor|metrics-exporter"}[20m])) >= 4
            unless on (cluster, instance, service) last_over_time(apm2_service_crashes[20m]) < 2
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
            summary: "{{ $labels.node_id }} cannot use its database"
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
        # Clocks that are all wrong agree, so only an outsider can tell. A scrape may take ten seconds.
        - alert: Apm2ClockWrong
          expr: abs(quantile by (cluster) (0.5, apm2_clock_time_seconds - timestamp(apm2_clock_time_seconds))) > 15
          for: 1m # the condition
          labels: {severity: warning}
          annotations:
            summary: "The validators' clocks differ by {{ $value | humanizeDuration }} from that of Prometheus"
            description: "If theirs are wrong, leases end at other times than their holders expect."
            command: chronyc tracking
            runbook: apm2clockwrong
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
        - alert: Apm2NamespaceRoomLow
          expr: quantile by (cluster) (0.5, max by (cluster, instance) (apm2_authority_namespace_fill_ratio)) >= 0.8
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $value | humanizePercentage }} of the room for namespaces, or for one's types or names, is used"
            description: "When none is left, new ones are refused. A notice of the status says which room it is."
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
            command: kubectl logs -l app=apm2-node -c backup --prefix
            runbook: apm2backupold
        - alert: Apm2BackupCopyFailed
          expr: max by (cluster, job, instance, node_id) (apm2_backup_copy_failed) > 0
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} could not copy its backup off the host"
            description: "Its backup_command has failed or timed out, and runs again within an hour. The backup on the host stays."
            command: apm2 doctor
            runbook: apm2backupcopyfailed
        # If the newest backup was copied and is old, the export is at fault: Apm2BackupOld.
        - alert: Apm2BackupCopyOverdue
          expr: |
            time() - min by (cluster, job, instance, node_id) (apm2_backup_copy_time_seconds) > 2 * 86400
            and max by (cluster, job, instance, node_id) (apm2_backup_copy_enabled) > 0
            and max by (cluster, job, instance, node_id) (apm2_backup_time_seconds)
              > min by (cluster, job, instance, node_id) (apm2_backup_copy_time_seconds)
            unless max by (cluster, job, instance, node_id) (apm2_backup_copy_failed) > 0
          for: 90m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} has copied no backup from the last two days off the host"
            description: "It has a newer backup, but its backup_command was not run, or has not ended."
            command: apm2 doctor
            runbook: apm2backupcopyfailed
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
            command: kubectl logs -l app=apm2-node -c backup --prefix
            runbook: apm2ledgerunverified
        # It always fires. If it stops arriving, the way from here to you is broken.
        - alert: Apm2Watchdog
          expr: vector(1)
          labels: {severity: none}
          annotations:
            summary: "Alerts are delivered"

    # The reasons of the nodes' verdicts. Each has an alert, which names the validator concerned in
    # `node_id`, however many nodes report it.
    - name: apm2-health
      interval: 10s
      rules:
        # What each target calls itself, or last called itself. It gets one name, whatever it claims.
        - record: apm2:target:name
          expr: |
            group by (cluster, instance, node_id) (topk by (cluster, instance) (1,
              2 * group by (cluster, instance, node_id) (apm2_service_up{service="metrics-exporter"})
              or apm2:target:name and on (cluster, instance) (
                last_over_time(up{job="apm2"}[1m]) or ALERTS{alertname="Apm2NodeDown"})))
        # The validators that at least half of the nodes know.
        - record: apm2:validator:name
          expr: |
            group by (cluster, node_id) (label_replace(
              2 * count by (cluster, peer) (group by (cluster, instance, peer) (apm2_peer_rtt_seconds))
              >= on (cluster) group_left count by (cluster) (group by (cluster, instance) (apm2_peer_rtt_seconds)),
              "node_id", "$1", "peer", "(.*)"))
        # A node can report a limited number of reasons, and only about itself or a validator.
        - record: apm2:reason:reported
          expr: |
            topk by (cluster, instance) (100,
              group by (cluster, instance, reason, node_id, service) (label_replace(
                group by (cluster, instance, reason, validator, service) (apm2_health_reason{
                  service=~"|consensus|anti-entropy|schema-registry|byzantine-monitor|metrics-exporter"} > 0),
                "node_id", "$1", "validator", "(.*)")))
        - record: apm2:reason
          expr: |
            group by (cluster, reason, node_id, service) (
              apm2:reason:reported and on (cluster, instance, node_id) apm2:target:name
              or apm2:reason:reported and on (cluster, node_id) apm2:validator:name)
        # An alert that is only pending covers a reason during that reason's first minute, so that it
        # has time to fire. The label lets the rules below take such alerts out of the count later.
        - record: apm2:reason:lasting
          expr: count_over_time(apm2:reason[1m]) >= 6
          labels: {alertstate: pending}
        # Apm2NodeDown, which knows only the target, by the name of the validator. A name does not count
        # while a target that is up has it. If there is one target for each validator, those that have
        # never answered are the validators whose names no target has.
        - record: apm2:node_down
          expr: |
            group by (cluster, node_id) (
              apm2:target:name and on (cluster, instance) (up{job="apm2"} == 0 or ALERTS{alertname="Apm2NodeDown"})
              unless on (cluster, node_id) (apm2:target:name and on (cluster, instance) up{job="apm2"} == 1))
            or (apm2:validator:name unless on (cluster, node_id) apm2:target:name)
              and on (cluster) (
                count by (cluster) (apm2:validator:name unless on (cluster, node_id) apm2:target:name)
                == count by (cluster) (up{job="apm2"} == 0 unless on (cluster, instance) apm2:target:name))
        - record: apm2:node_down:alert
          expr: |
            label_replace(apm2:node_down and on (cluster) ALERTS{alertname="Apm2NodeDown", alertstate="firing"},
              "alertstate", "firing", "", "")
            or label_replace(apm2:node_down, "alertstate", "pending", "", "")

        # Begin of what scripts/health writes from schemas/health.def.
        - alert: Apm2DiskHangs
          expr: |
            apm2:reason{reason="disk_hangs"}
          for: 10s
          labels: {severity: warning}
          annotations:
            summary: "a disk of {{ $labels.node_id }} hangs. Leave the node running, because a start would wait for that disk"
            description: &witnesses 'apm2 consensus status has the details, on{{ range printf "apm2:reason:reported{cluster=%q, reason=%q, node_id=%q, service=%q}" $labels.cluster $labels.reason $labels.node_id $labels.service | query | sortByLabel "instance" }} {{ .Labels.instance }}{{ end }}'
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-disk-that-fails
        - alert: Apm2DiskReadOnly
          expr: |
            apm2:reason{reason="disk_read_only"}
          for: 10s
          labels: {severity: warning}
          annotations:
            summary: "a disk of {{ $labels.node_id }} is read-only"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-disk-that-fails
        - alert: Apm2SignerHangs
          expr: |
            apm2:reason{reason="signer_hangs"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the signer of {{ $labels.node_id }} hangs, although its disk works"
            description: *witnesses
            command: "apm2 service restart consensus  # on {{ $labels.node_id }}"
            runbook: a-signer-that-fails
        - alert: Apm2DatabaseReplaced
          expr: |
            apm2:reason{reason="database_replaced"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} was replaced. The node fetches the ledger from its peers"
            description: *witnesses
            command: "apm2 service restart consensus  # if that was intended; otherwise put the right one back first; on {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2BlocksPruned
          expr: |
            apm2:reason{reason="blocks_pruned"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} cannot catch up: its peers have pruned its next block. A state would replace the blocks that it keeps: export them first if you need them"
            description: *witnesses
            command: "apm2 sync from-state  # on {{ $labels.node_id }}"
            runbook: a-node-that-cannot-catch-up
        - alert: Apm2RulesUnknown
          expr: |
            apm2:reason{reason="rules_unknown"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} cannot catch up: the cluster follows newer rules, which its program does not know. Install the newer version"
            description: *witnesses
            command: "apm2 version  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2DeadBranch
          expr: |
            apm2:reason{reason="dead_branch"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "the cluster went on without the last blocks of {{ $labels.node_id }}: its ledger is from before a recovery, or from a false backup"
            description: *witnesses
            command: "apm2 ledger repair  # on {{ $labels.node_id }}"
            runbook: a-damaged-ledger
        - alert: Apm2LeftOut
          expr: |
            apm2:reason{reason="left_out"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} was left out when T0 recovered the cluster. Its later blocks may be the only copy: export its ledger, then join again with new keys"
            description: *witnesses
            command: "apm2 ledger export --stale FILE  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2Restored
          expr: |
            apm2:reason{reason="restored"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} was restored from a backup, and is paused until T0 recovers the cluster"
            description: *witnesses
            command: "apm2 consensus recover --output FILE --card CARD...  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2OtherKeyRegistered
          expr: |
            apm2:reason{reason="other_key_registered"}
          for: 5m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} cannot vote: the cluster has registered another key for it. If that is lost, another validator has to propose the new card"
            description: *witnesses
            command: "apm2 consensus rotate-key --key-file FILE  # on {{ $labels.node_id }}"
            runbook: a-node-outside-the-validators
        - alert: Apm2Observes
          expr: |
            apm2:reason{reason="observes"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} observes: it signs nothing"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-node-that-observes
        - alert: Apm2SettingsRefused
          expr: |
            apm2:reason{reason="settings_refused"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} has refused to reload its settings, and would not start with them"
            description: *witnesses
            command: "apm2 config show  # correct what it names, and reload again; on {{ $labels.node_id }}"
            runbook: settings-that-were-refused
        - alert: Apm2FileLost
          expr: |
            apm2:reason{reason="file_lost"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} has lost a key file or its data directory, or may not read it any more. Leave the node running, because it needs that for a start"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-lost-key-file-or-data-directory
        - alert: Apm2BackupUnreadable
          expr: |
            apm2:reason{reason="backup_unreadable"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} may not read the backup ledger.db in its data directory, so it does not import it"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-disk-that-fails
        - alert: Apm2MovedUnannounced
          expr: |
            apm2:reason{reason="moved_unannounced"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} hears none of the others: they look for it at its old address, but its settings say another"
            description: *witnesses
            command: "apm2 consensus change-address  # on {{ $labels.node_id }}"
            runbook: a-node-outside-the-validators
        - alert: Apm2Paused
          expr: |
            apm2:reason{reason="paused"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} is paused: it proposes nothing until T0 recovers the cluster, or until `apm2 consensus resume`"
            description: *witnesses
            command: "apm2 consensus recover  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2KeyUsedTwice
          expr: |
            apm2:reason{reason="key_used_twice"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "two machines use the key of {{ $labels.node_id }}: stop the one that is not at the address on its card, and if it is not yours, give {{ $labels.node_id }} another key"
            description: *witnesses
            command: "apm2 consensus rotate-key --key-file FILE  # only if the copy is not yours; on {{ $labels.node_id }}"
            runbook: a-copy-of-a-validator
        - alert: Apm2Removed
          expr: |
            apm2:reason{reason="removed"}
          for: 60m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} was removed: its key is spent, and it can join again with another"
            description: *witnesses
            command: "apm2 help node join"
            runbook: a-node-outside-the-validators
        - alert: Apm2NotApproved
          expr: |
            apm2:reason{reason="not_approved"}
          for: 60m # the condition
          labels: {severity: warning}
          annotations:
            summary: "T0 has not approved {{ $labels.node_id }} yet, so the others do not let it in"
            description: *witnesses
            command: "apm2 governance list  # on a validator; if nothing waits there: apm2 consensus invite --id ID"
            runbook: a-node-outside-the-validators
        - alert: Apm2SeeksState
          expr: |
            apm2:reason{reason="seeks_state"}
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is behind, and looks for a certified state"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2FetchesState
          expr: |
            apm2:reason{reason="fetches_state"}
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is fetching the certified state"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2InstallsState
          expr: |
            apm2:reason{reason="installs_state"}
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is installing the certified state"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2BlockLost
          expr: |
            apm2:reason{reason="block_lost"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} lacks the newest certified block, and nobody has brought it: nothing can be decided without it"
            description: *witnesses
            command: "apm2 consensus validators  # start who is away, put back a lost journal; else: apm2 consensus recover"
            runbook: a-node-without-its-journal
        - alert: Apm2TwoRecoveries
          expr: |
            apm2:reason{reason="two_recoveries"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }}: T0 signed two recoveries for one epoch, so two clusters may decide: stop every node that is not in the list of the one that stays"
            description: *witnesses
            command: "apm2 consensus validators  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2OutcastsHaveQuorum
          expr: |
            apm2:reason{reason="outcasts_have_quorum"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: validators that the recovery left out are running, and say that they have a quorum: they can grant leases too, so stop them"
            description: *witnesses
            command: "# stop the nodes on the hosts from before the recovery"
            runbook: a-pause-or-a-recovery
        - alert: Apm2RecoveredElsewhere
          expr: |
            apm2:reason{reason="recovered_elsewhere"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }}: T0 has recovered this cluster elsewhere, without these validators, so two clusters grant leases: stop all of them, and keep their data"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2RivalRecovery
          expr: |
            apm2:reason{reason="rival_recovery"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }}: somebody follows a recovery that T0 signed before this cluster went on, so two clusters may decide: stop the validator that does not work here"
            description: *witnesses
            command: "apm2 consensus validators  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2RecoveryExpired
          expr: |
            apm2:reason{reason="recovery_expired"}
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} follows a recovery that expired before its first block: unless another node has that block, T0 has to sign a new one"
            description: *witnesses
            command: "apm2 consensus recover  # on {{ $labels.node_id }}"
            runbook: a-pause-or-a-recovery
        - alert: Apm2ShareFull
          expr: |
            apm2:reason{reason="share_full"}
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "shares for observations are full on {{ $labels.node_id }}: raise the setting author_share on every node"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-full-share
        - alert: Apm2DiskIsFull
          expr: |
            apm2:reason{reason="disk_is_full"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="disk_is_full"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the disk of {{ $labels.node_id }} is full"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: apm2diskfull
        - alert: Apm2DiskFails
          expr: |
            apm2:reason{reason="disk_fails"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2DiskReadOnly"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="disk_fails"})
          for: 10s
          labels: {severity: warning}
          annotations:
            summary: "a disk of {{ $labels.node_id }} fails"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-disk-that-fails
        - alert: Apm2ProgramTooOld
          expr: |
            apm2:reason{reason="program_too_old"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2RulesUnknown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="program_too_old"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the program of {{ $labels.node_id }} is too old: it does not know the rules in force, so it votes on nothing. Install a newer one, then restart it"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-validator-that-does-not-work
        - alert: Apm2NoStateOffered
          expr: |
            apm2:reason{reason="no_state_offered"}
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="no_state_offered"})
          for: 60s # for the cause
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} needs a certified state, and no peer has offered one: a quorum has to work to certify it"
            description: *witnesses
            command: "apm2 consensus status --verbose  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2ConnectionsAtLimit
          expr: |
            apm2:reason{reason="connections_at_limit"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ConnectionsFull"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="connections_at_limit"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is at its limit of client connections and refuses new clients: raise the setting client_connections_max on every node"
            description: *witnesses
            command: "apm2 config show  # on {{ $labels.node_id }}"
            runbook: apm2connectionsfull
        - alert: Apm2SoughtElsewhere
          expr: |
            apm2:reason{reason="sought_elsewhere"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2KeyUsedTwice"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="sought_elsewhere"})
          for: 5m # the condition
          labels: {severity: warning}
          annotations:
            summary: "the others look for {{ $labels.node_id }} at another address: another machine uses its key, or its card is an old copy"
            description: *witnesses
            command: "apm2 consensus change-address  # unless a copy of this node runs there; on {{ $labels.node_id }}"
            runbook: a-node-outside-the-validators
        - alert: Apm2RemovalWaits
          expr: |
            apm2:reason{reason="removal_waits"}
            unless on (cluster) ((ALERTS{alertname=~"ByzantineFaultDetected"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="removal_waits"})
          for: 60m # the condition
          labels: {severity: warning}
          annotations:
            summary: "a peer takes no blocks or votes from {{ $labels.node_id }}, whose removal waits for approval"
            description: *witnesses
            command: "apm2 governance list  # on a node that reports this"
            runbook: a-node-outside-the-validators
        - alert: Apm2EvidenceOpen
          expr: |
            apm2:reason{reason="evidence_open"}
            unless on (cluster) ((ALERTS{alertname=~"ByzantineFaultDetected"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="evidence_open"})
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }}: pieces of Byzantine evidence to look into"
            description: *witnesses
            command: "apm2 consensus byzantine-evidence list  # on {{ $labels.node_id }}"
            runbook: byzantinefaultdetected
        - alert: Apm2StateDiffers
          expr: |
            apm2:reason{reason="state_differs"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2StatesDiffer"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="state_differs"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the state of {{ $labels.node_id }} differs from that of others"
            description: *witnesses
            command: "apm2 ledger states  # on {{ $labels.node_id }}"
            runbook: apm2statesdiffer
        - alert: Apm2ManyConflicts
          expr: |
            apm2:reason{reason="many_conflicts"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"AntiEntropyDivergence"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="many_conflicts"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: many conflicts were merged within an hour; more than 100 are too many"
            description: *witnesses
            command: "apm2 observe conflicts --since 1h  # on {{ $labels.node_id }}"
            runbook: antientropydivergence
        - alert: Apm2VeryManyConflicts
          expr: |
            apm2:reason{reason="very_many_conflicts"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"AntiEntropyDivergence"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="very_many_conflicts"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: many conflicts were merged within an hour; more than 500 are too many"
            description: *witnesses
            command: "apm2 observe conflicts --since 1h  # on {{ $labels.node_id }}"
            runbook: antientropydivergence
        - alert: Apm2NoJournal
          expr: |
            apm2:reason{reason="no_journal"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or ALERTS{alertname=~"Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2FileLost"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="no_journal"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} cannot write its journal, so its votes wait for the database: its log says why"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000
            runbook: a-node-without-its-journal
        - alert: Apm2ManyElections
          expr: |
            apm2:reason{reason="many_elections"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"ConsensusNoLeader"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="many_elections"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="many_elections"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: many leaders were replaced within a minute"
            description: *witnesses
            command: "apm2 consensus status --verbose  # on {{ $labels.node_id }}"
            runbook: consensusnoleader
        - alert: Apm2SlowVotes
          expr: |
            apm2:reason{reason="slow_votes"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"HighFinalizationLatency"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="slow_votes"})
          for: 10m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is slow: each of its votes waits long for its disk and signer"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: highfinalizationlatency
        - alert: Apm2ProposalsRejected
          expr: |
            apm2:reason{reason="proposals_rejected"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"HighProposalRejectionRate"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="proposals_rejected"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="proposals_rejected"})
          for: 10m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: many proposals of the last 5 minutes were rejected"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000 | grep -i "rejected\|invalid"
            runbook: highproposalrejectionrate
        - alert: Apm2ProposalsLate
          expr: |
            apm2:reason{reason="proposals_late"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"HighProposalRejectionRate"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="proposals_late"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="proposals_late"})
          for: 10m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: many proposals of the last 5 minutes were not decided in time"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000 | grep -i timeout
            runbook: highproposalrejectionrate
        - alert: Apm2ClockDiffers
          expr: |
            apm2:reason{reason="clock_differs"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ClockSkew|Apm2ClockStepped"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="clock_differs"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "the clock of {{ $labels.node_id }} is far from the others'"
            description: *witnesses
            command: "chronyc tracking  # on {{ $labels.node_id }}"
            runbook: apm2clockskew
        - alert: Apm2ClockJumped
          expr: |
            apm2:reason{reason="clock_jumped"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ClockStepped|Apm2ClockSkew"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="clock_jumped"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "the clock of {{ $labels.node_id }} has jumped, and block time does not follow it yet"
            description: *witnesses
            command: "chronyc tracking  # if the clock is right: apm2 consensus accept-clock"
            runbook: apm2clockstepped
        - alert: Apm2ClockWentBack
          expr: |
            apm2:reason{reason="clock_went_back"}
            unless on (cluster) ((ALERTS{alertname=~"Apm2ClockStepped|Apm2BlockTimeAhead"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="clock_went_back"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "the clock of {{ $labels.node_id }} has jumped back, and block time is ahead of the validators' clocks, so leases may not end: if the clocks are wrong now, correct them"
            description: *witnesses
            command: "chronyc tracking  # if the clocks are right: apm2 governance rewind-time"
            runbook: apm2clockstepped
        - alert: Apm2BlockTimeInFuture
          expr: |
            apm2:reason{reason="block_time_in_future"}
            unless on (cluster) ((ALERTS{alertname=~"Apm2BlockTimeAhead"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="block_time_in_future"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: block time is ahead of the validators' clocks, so leases may not end until the clocks are there"
            description: *witnesses
            command: "apm2 governance rewind-time  # if the clocks are right"
            runbook: apm2blocktimeahead
        - alert: Apm2ServiceSilent
          expr: |
            apm2:reason{reason="service_silent"}
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2ServiceDown"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_silent"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} does not answer"
            description: *witnesses
            command: "apm2 service list  # on {{ $labels.node_id }}"
            runbook: apm2servicedown
        - alert: Apm2ServiceStopped
          expr: |
            apm2:reason{reason="service_stopped"}
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2ServiceDown"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_stopped"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} does not answer: it was stopped, and has not started since"
            description: *witnesses
            command: "apm2 service start {{ $labels.service }}  # on {{ $labels.node_id }}"
            runbook: apm2servicedown
        - alert: Apm2ServiceHangs
          expr: |
            apm2:reason{reason="service_hangs"}
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2ServiceDown"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_hangs"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} does not answer: its process hangs"
            description: *witnesses
            command: "apm2 service restart {{ $labels.service }}  # on {{ $labels.node_id }}"
            runbook: apm2servicedown
        - alert: Apm2ServiceStuck
          expr: |
            apm2:reason{reason="service_stuck"}
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2ServiceDown"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_stuck"})
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or ALERTS{alertname=~"Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="service_stuck"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} does not answer: its process hangs, perhaps on a disk"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: apm2servicedown
        - alert: Apm2DatabaseRefuses
          expr: |
            apm2:reason{reason="database_refuses"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_refuses"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} refuses connections"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseDenies
          expr: |
            apm2:reason{reason="database_denies"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_denies"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} denies access"
            description: *witnesses
            command: "# check user and password in `database`, pg_hba.conf and the role's LOGIN; for a missing right, run apm2 db migrate as the tables' owner"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseConnections
          expr: |
            apm2:reason{reason="database_connections"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_connections"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} has no connection left"
            description: *witnesses
            command: "# end other sessions, or raise the limit: max_connections, or ALTER ROLE or ALTER DATABASE ... CONNECTION LIMIT -1"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseReadOnly
          expr: |
            apm2:reason{reason="database_read_only"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_read_only"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} is read-only"
            description: *witnesses
            command: "# name the primary server in `database`, promote this one, or reset default_transaction_read_only"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseFull
          expr: |
            apm2:reason{reason="database_full"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_full"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the disk of the database of {{ $labels.node_id }} is full"
            description: *witnesses
            command: "df -h  # on the database server of {{ $labels.node_id }}; make room, or enlarge the disk"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseStandby
          expr: |
            apm2:reason{reason="database_standby"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_standby"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} hangs: a commit waits for a synchronous standby"
            description: *witnesses
            command: "psql -c 'TABLE pg_stat_replication'  # start the standby, or take it out of synchronous_standby_names"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseLock
          expr: |
            apm2:reason{reason="database_lock"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_lock"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} hangs: a statement waits for a lock"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseIo
          expr: |
            apm2:reason{reason="database_io"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_io"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} hangs: a statement waits for the server's disk"
            description: *witnesses
            command: "iostat -x 1 5; dmesg | tail  # on the database server of {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseSilent
          expr: |
            apm2:reason{reason="database_silent"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_silent"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} is silent"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseForeign
          expr: |
            apm2:reason{reason="database_foreign"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_foreign"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} was replaced by another one"
            description: *witnesses
            command: "# make the address in `database` lead to the database of {{ $labels.node_id }} again, which it then resumes by itself"
            runbook: a-database-that-fails
        - alert: Apm2DatabaseIncomplete
          expr: |
            apm2:reason{reason="database_incomplete"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_incomplete"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "a part of the database of {{ $labels.node_id }} was removed"
            description: *witnesses
            command: "# give {{ $labels.node_id }} a new database, which it fills from its peers: see \"Replace the database\" in the manual's page on backups"
            runbook: a-database-that-fails
        - alert: Apm2BundlesWait
          expr: |
            apm2:reason{reason="bundles_wait"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"HighFinalizationLatency|Apm2SlowVotes"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="bundles_wait"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusStalled|ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="bundles_wait"})
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: bundles wait for a decision"
            description: *witnesses
            command: "apm2 consensus why  # on {{ $labels.node_id }}"
            runbook: consensusstalled
        - alert: Apm2SlowBlocks
          expr: |
            apm2:reason{reason="slow_blocks"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"HighFinalizationLatency|Apm2SlowVotes"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="slow_blocks"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="slow_blocks"})
          for: 10m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: some blocks of the last 5 minutes took too long"
            description: *witnesses
            command: "apm2 consensus metrics --period 300  # on {{ $labels.node_id }}"
            runbook: highfinalizationlatency
        - alert: Apm2ConsensusSilent
          expr: |
            apm2:reason{reason="consensus_silent"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="consensus_silent"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: consensus does not answer, so the state of the cluster is unknown"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: apm2servicedown
        - alert: Apm2SignerDead
          expr: |
            apm2:reason{reason="signer_dead"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or ALERTS{alertname=~"Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="signer_dead"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the signer of {{ $labels.node_id }} has died or does not start, and consensus ends with it"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-signer-that-fails
        - alert: Apm2LongPacketsLost
          expr: |
            apm2:reason{reason="long_packets_lost"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="long_packets_lost"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "long packets are lost between {{ $labels.node_id }} and another validator, while short ones arrive: check the MTU of the way"
            description: *witnesses
            command: "apm2 consensus status  # on a node that reports this"
            runbook: lost-long-packets
        - alert: Apm2LineTooNarrow
          expr: |
            apm2:reason{reason="line_too_narrow"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="line_too_narrow"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "the line to {{ $labels.node_id }} is too narrow for the cluster's load"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-line-that-is-too-narrow
        - alert: Apm2PortBlocked
          expr: |
            apm2:reason{reason="port_blocked"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="anti-entropy"} or ALERTS{alertname=~"Apm2DiskHangs"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="port_blocked"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "a port of {{ $labels.node_id }} is closed or unreachable"
            description: *witnesses
            command: "apm2 doctor  # on a node that reports this"
            runbook: a-port-that-fails
        - alert: Apm2PortHangs
          expr: |
            apm2:reason{reason="port_hangs"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="anti-entropy"} or ALERTS{alertname=~"Apm2DiskHangs"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="port_hangs"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "a port of {{ $labels.node_id }} accepts connections but gives no answer"
            description: *witnesses
            command: "apm2 doctor  # on a node that reports this"
            runbook: a-port-that-fails
        - alert: Apm2PortTaken
          expr: |
            apm2:reason{reason="port_taken"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="anti-entropy"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="port_taken"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "another program or cluster answers at a port of {{ $labels.node_id }}"
            description: *witnesses
            command: "apm2 doctor  # on a node that reports this"
            runbook: a-port-that-fails
        - alert: Apm2NameUnresolved
          expr: |
            apm2:reason{reason="name_unresolved"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="name_unresolved"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the name of {{ $labels.node_id }} does not resolve"
            description: *witnesses
            command: "apm2 doctor  # on a node that reports this"
            runbook: a-name-that-does-not-resolve
        - alert: Apm2DatabaseFails
          expr: |
            apm2:reason{reason="database_fails"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_fails"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} fails"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-database-that-fails
        - alert: Apm2ServiceCrashes
          expr: |
            apm2:reason{reason="service_crashes"}
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2CrashLoop|Apm2ServiceDown"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_crashes"})
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2SignerHangs|Apm2SignerDead|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="service_crashes"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} keeps crashing"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: apm2crashloop
        - alert: Apm2SignerSilent
          expr: |
            apm2:reason{reason="signer_silent"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2SignerHangs|Apm2SignerDead|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="signer_silent"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} signs nothing: it waits for its disk or its signer"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-signer-that-fails
        - alert: Apm2LinkCut
          expr: |
            apm2:reason{reason="link_cut"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="link_cut"})
            unless on (cluster) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="link_cut"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "a link of {{ $labels.node_id }} to another validator is cut"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-cut-link
        - alert: Apm2DatabaseOldSession
          expr: |
            apm2:reason{reason="database_old_session"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="database_old_session"})
          for: 1m # the condition
          labels: {severity: warning}
          annotations:
            summary: "a service of {{ $labels.node_id }} waits for its earlier session in the database to end"
            description: *witnesses
            command: "# wait: PostgreSQL ends a session that has been idle for 30 s"
            runbook: a-database-that-fails
        - alert: Apm2NoDatabase
          expr: |
            apm2:reason{reason="no_database"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="no_database"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} cannot write to its database"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: apm2postgresdown
        - alert: Apm2Starting
          expr: |
            apm2:reason{reason="starting"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="starting"})
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is starting: it loads what is stored"
            description: *witnesses
            command: "apm2 consensus why  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2StateNotStored
          expr: |
            apm2:reason{reason="state_not_stored"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="state_not_stored"})
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "{{ $labels.node_id }} cannot store the state that it needs"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2ObservationsDamaged
          expr: |
            apm2:reason{reason="observations_damaged"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="observations_damaged"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "the database of {{ $labels.node_id }} has lost or changed observations, and no peer has offered them"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: damaged-observations
        - alert: Apm2MergeLags
          expr: max by (cluster, job, instance, node_id) (apm2_antientropy_merge_lag_seconds) > 10
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} merges observations {{ $value | humanizeDuration }} late"
            description: "Its reads of observations wait or fail, and writers are slowed down."
            command: apm2 sync status
            runbook: apm2mergelags
        - alert: Apm2ServiceNotReady
          expr: |
            apm2:reason{reason="service_not_ready"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2NoDatabase|SchemaRegistryEmpty"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="service_not_ready"})
            unless on (cluster, node_id, service) ((ALERTS{alertname=~"Apm2CrashLoop"})
              unless on (cluster, node_id, service, alertstate) apm2:reason:lasting{reason="service_not_ready"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="service_not_ready"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: the service {{ $labels.service }} is not ready"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-service-that-is-not-ready
        - alert: Apm2NotHeard
          expr: |
            apm2:reason{reason="not_heard"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2Starting"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="not_heard"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is not heard from"
            description: *witnesses
            command: kubectl describe pod -l app=apm2-node
            runbook: a-port-that-fails
        - alert: Apm2PeerCannotSign
          expr: |
            apm2:reason{reason="peer_cannot_sign"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="peer_cannot_sign"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} signs nothing: it waits for its disk or its signer"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-validator-that-does-not-work
        - alert: Apm2FetchesBlocks
          expr: |
            apm2:reason{reason="fetches_blocks"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2SeeksState|Apm2FetchesState|Apm2InstallsState"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="fetches_blocks"})
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} lacks blocks and is fetching them"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2ReachedButSilent
          expr: |
            apm2:reason{reason="reached_but_silent"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2Starting|Apm2NotHeard"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="reached_but_silent"})
            unless on (cluster) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="reached_but_silent"})
          for: 30s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is not heard from, although its port completes the handshake: it is starting, hangs, or cannot connect to a peer"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-port-that-fails
        - alert: Apm2Flapping
          expr: |
            apm2:reason{reason="flapping"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2NotHeard"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="flapping"})
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} keeps dropping out"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000
            runbook: a-validator-that-flaps
        - alert: Apm2HearsFew
          expr: |
            apm2:reason{reason="hears_few"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="hears_few"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="hears_few"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} hears too few of the others: can they connect to it?"
            description: *witnesses
            command: "apm2 consensus status  # on a node that reports this"
            runbook: a-port-that-fails
        - alert: Apm2ReachesNobody
          expr: |
            apm2:reason{reason="reaches_nobody"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="reaches_nobody"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="reaches_nobody"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} hears none of the others, and cannot connect to them"
            description: *witnesses
            command: "apm2 doctor  # on {{ $labels.node_id }}"
            runbook: a-port-that-fails
        - alert: Apm2KeyRefused
          expr: |
            apm2:reason{reason="key_refused"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="key_refused"})
            unless on (cluster) ((ALERTS{alertname=~"Apm2PortTaken|Apm2NotHeard|Apm2ReachedButSilent"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="key_refused"})
          for: 60s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} refuses the key of a peer in the handshake"
            description: *witnesses
            command: "apm2 doctor  # on a node that reports this"
            runbook: a-port-that-fails
        - alert: Apm2HearsNobody
          expr: |
            apm2:reason{reason="hears_nobody"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="hears_nobody"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="hears_nobody"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} hears none of the others: either all are down, or they cannot reach it"
            description: *witnesses
            command: "apm2 consensus status  # on {{ $labels.node_id }}"
            runbook: a-port-that-fails
        - alert: Apm2SignsNothing
          expr: |
            apm2:reason{reason="signs_nothing"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2NoDatabase|Apm2PeerCannotSign|Apm2HearsFew|Apm2Paused|Apm2ClockSkew|Apm2ClockDiffers"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="signs_nothing"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is connected and signs nothing"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000
            runbook: a-validator-that-does-not-work
        - alert: Apm2NeverVotes
          expr: |
            apm2:reason{reason="never_votes"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2NoDatabase|Apm2PeerCannotSign|Apm2HearsFew|Apm2Paused|Apm2ClockSkew|Apm2ClockDiffers"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="never_votes"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} works and has voted for none of the last blocks"
            description: *witnesses
            command: kubectl logs -l app=apm2-node -c consensus --tail 10000
            runbook: a-validator-that-does-not-work
        - alert: Apm2AwaitsPeers
          expr: |
            apm2:reason{reason="awaits_peers"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody"})
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="awaits_peers"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="awaits_peers"})
          for: 40s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} has started and waits for its peers to say which of its signatures they hold"
            description: *witnesses
            command: "apm2 consensus why  # on {{ $labels.node_id }}"
            runbook: a-validator-that-does-not-work
        - alert: Apm2CatchUpStalled
          expr: |
            apm2:reason{reason="catch_up_stalled"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2HearsNobody|Apm2ReachesNobody"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="catch_up_stalled"})
            unless on (cluster) ((ALERTS{alertname=~"Apm2LongPacketsLost|ConsensusQuorumLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="catch_up_stalled"})
          for: 60s # for the cause
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is behind and stands still: nothing that it lacks has arrived"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2NoQuorum
          expr: |
            apm2:reason{reason="no_quorum"}
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost|Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="no_quorum"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: no quorum: too few validators work; nothing can be decided"
            description: *witnesses
            command: "apm2 consensus validators  # on {{ $labels.node_id }}"
            runbook: consensusquorumlost
        - alert: Apm2MoreValidatorsIdle
          expr: |
            apm2:reason{reason="more_validators_idle"}
            unless on (cluster) ((ALERTS{alertname=~"ConsensusQuorumLost|Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="more_validators_idle"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: more validators do not work"
            description: *witnesses
            command: "apm2 consensus validators  # on {{ $labels.node_id }}"
            runbook: a-validator-that-does-not-work
        - alert: Apm2Behind
          expr: |
            apm2:reason{reason="behind"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers|Apm2FetchesBlocks|Apm2SeeksState|Apm2FetchesState|Apm2InstallsState"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="behind"})
          for: 15m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} is behind"
            description: *witnesses
            command: "apm2 sync status  # on {{ $labels.node_id }}"
            runbook: a-node-that-is-behind
        - alert: Apm2NothingDecided
          expr: |
            apm2:reason{reason="nothing_decided"}
            unless on (cluster, node_id) ((ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"} or apm2:node_down:alert)
              unless on (cluster, node_id, alertstate) apm2:reason:lasting{reason="nothing_decided"})
            unless on (cluster) ((ALERTS{alertname=~"ConsensusStalled|ConsensusQuorumLost|Apm2Paused|Apm2BlockLost"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="nothing_decided"})
          for: 2m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: bundles wait for a decision; nothing is being decided"
            description: *witnesses
            command: "apm2 consensus why  # on {{ $labels.node_id }}"
            runbook: consensusstalled
        - alert: Apm2AnchorsStopped
          expr: max by (cluster, job, instance, node_id) (apm2_antientropy_anchor_overdue_seconds) > 120
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }} has waited {{ $value | humanizeDuration }} for an anchor"
            description: "New observations cannot be proved or become final, and the shares fill up."
            command: apm2 sync status
            runbook: apm2anchorsstopped
        - alert: Apm2NoSpareValidator
          expr: |
            apm2:reason{reason="no_spare_validator"}
            unless on (cluster) ((ALERTS{alertname=~"ConsensusNoReserve|ConsensusQuorumLost|Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers"} or ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus"} or ALERTS{alertname=~"Apm2DiskFull", severity="critical"})
              unless on (cluster, alertstate) apm2:reason:lasting{reason="no_spare_validator"})
          for: 20m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.node_id }}: just enough validators work: if one more fails, nothing can be decided"
            description: *witnesses
            command: "apm2 consensus validators  # on {{ $labels.node_id }}"
            runbook: consensusquorumlost
        # A consequence may end a few seconds after its cause, and would page in that moment.
        # This alert reaches nobody. It makes Alertmanager hold the consequence back longer.
        - alert: Apm2Inhibitor
          expr: |
            label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"ConsensusQuorumLost", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"ConsensusNoLeader|ConsensusNoLeaderPersists|ConsensusStalled|HighFinalizationLatency|HighProposalRejectionRate|Apm2GatewayFailing"}),
              "holds", "ConsensusNoLeader|ConsensusNoLeaderPersists|ConsensusStalled|HighFinalizationLatency|HighProposalRejectionRate|Apm2GatewayFailing", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"ConsensusQuorumLost|Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"ConsensusNoReserve"}),
              "holds", "ConsensusNoReserve", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"ConsensusNoReserve"}),
              "holds", "ConsensusNoReserve", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"Apm2DiskFull", severity="critical", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"ConsensusNoReserve"}),
              "holds", "ConsensusNoReserve", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"Apm2MetricsAbsent", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"Apm2NodeDown"}),
              "holds", "Apm2NodeDown", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2DiskFull", severity="critical", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved|Apm2MergeLags|Apm2AnchorsStopped"}),
              "holds", "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved|Apm2MergeLags|Apm2AnchorsStopped", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved"}),
              "holds", "Apm2ServiceDown|Apm2CrashLoop|Apm2PostgresDown|Apm2StateNotSaved", "", "")
            or label_replace(group by (cluster, node_id, service) (
              last_over_time(ALERTS{alertname=~"Apm2ServiceDown", alertstate="firing"}[40s])
              and on (cluster, node_id, service) ALERTS{alertname=~"Apm2CrashLoop"}),
              "holds", "Apm2CrashLoop", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2ClockStepped", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2ClockSkew"}),
              "holds", "Apm2ClockSkew", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"Apm2ClockStepped", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"Apm2BlockTimeAhead"}),
              "holds", "Apm2BlockTimeAhead", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"Apm2ClockStepped|Apm2ClockJumped|Apm2ClockSkew|Apm2BlockTimeAhead", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"Apm2ClockWrong"}),
              "holds", "Apm2ClockWrong", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2PostgresDown", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"SchemaRegistryEmpty"}),
              "holds", "SchemaRegistryEmpty", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2NoDatabase", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2MergeLags"}),
              "holds", "Apm2MergeLags", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2NodeDown|Apm2PostgresDown|Apm2DiskIsFull|Apm2DiskHangs|Apm2DiskReadOnly|Apm2DiskFails|Apm2DatabaseRefuses|Apm2DatabaseDenies|Apm2DatabaseConnections|Apm2DatabaseReadOnly|Apm2DatabaseFull|Apm2DatabaseStandby|Apm2DatabaseLock|Apm2DatabaseIo|Apm2DatabaseSilent|Apm2DatabaseForeign|Apm2DatabaseReplaced|Apm2DatabaseIncomplete|Apm2DatabaseFails|Apm2SignerHangs|Apm2SignerDead|Apm2NoStateOffered|Apm2StateNotStored|Apm2BlocksPruned|Apm2RulesUnknown|Apm2ProgramTooOld|Apm2DeadBranch|Apm2LeftOut|Apm2Restored|Apm2OtherKeyRegistered|Apm2SignerSilent|Apm2Observes|Apm2PortBlocked|Apm2PortHangs|Apm2PortTaken|Apm2NameUnresolved|Apm2MovedUnannounced|Apm2NotHeard|Apm2ReachedButSilent|Apm2HearsFew|Apm2HearsNobody|Apm2ReachesNobody|Apm2LinkCut|Apm2Flapping|Apm2LongPacketsLost|Apm2LineTooNarrow|Apm2CatchUpStalled|Apm2NoDatabase|Apm2PeerCannotSign|Apm2SignsNothing|Apm2NeverVotes|Apm2AwaitsPeers|Apm2MergeLags", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2AnchorsStopped"}),
              "holds", "Apm2AnchorsStopped", "", "")
            or label_replace(group by (cluster, node_id) (
              last_over_time(ALERTS{alertname=~"Apm2ServiceDown|Apm2CrashLoop", service="consensus", alertstate="firing"}[40s])
              and on (cluster, node_id) ALERTS{alertname=~"Apm2AnchorsStopped"}),
              "holds", "Apm2AnchorsStopped", "", "")
            or label_replace(group by (cluster) (
              last_over_time(ALERTS{alertname=~"ConsensusQuorumLost|Apm2PortBlocked", alertstate="firing"}[40s])
              and on (cluster) ALERTS{alertname=~"Apm2AnchorsStopped"}),
              "holds", "Apm2AnchorsStopped", "", "")
          labels: {severity: none}
          annotations:
            summary: "The consequences of another alert are held back"
        # End of what scripts/health writes.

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
            command: kubectl describe pod -l app=apm2-gateway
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
            command: kubectl logs -l app=apm2-gateway --prefix
            runbook: apm2gatewayfailing
        - alert: Apm2GatewayIssuerFailing
          expr: max by (cluster, instance) (apm2_gateway_issuers_failing) > 0
          for: 10m # the condition
          labels: {severity: warning}
          annotations:
            summary: "{{ $labels.instance }} cannot fetch the keys of an OIDC issuer"
            description: "The issuer's tokens will be refused once it changes its signing key."
            command: kubectl logs -l app=apm2-gateway --prefix
            runbook: apm2gatewayissuerfailing
        - alert: Apm2GatewayMirrorFilling
          expr: max by (cluster, instance) (apm2_gateway_mirror_fill_ratio) > 0.8
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "The mirrors of {{ $labels.instance }} use {{ $value | humanizePercentage }} of their memory"
            description: "A caller whose keys do not fit loses paged lists and old revisions."
            command: kubectl logs -l app=apm2-gateway --prefix
            runbook: apm2gatewaymirrorfilling
        - alert: Apm2GatewayMirrorOutgrown
          expr: max by (cluster, instance) (apm2_gateway_mirrors_outgrown) > 0
          for: 20s
          labels: {severity: critical}
          annotations:
            summary: "A caller has outgrown its mirror at {{ $labels.instance }}"
            description: "Its paged lists and reads of old revisions fail. Give the gateway more memory."
            command: kubectl logs -l app=apm2-gateway --prefix
            runbook: apm2gatewaymirroroutgrown
        - alert: Apm2GatewayCertificateExpiring
          expr: min by (cluster, instance) (apm2_gateway_certificate_expiry_seconds > 0) - time() < 14 * 86400
          for: 20s
          labels: {severity: warning}
          annotations:
            summary: "The certificate of {{ $labels.instance }} has {{ $value | humanizeDuration }} left"
            description: "Callers refuse an expired certificate. It was not renewed, or the new files are unusable."
            command: kubectl logs -l app=apm2-gateway --prefix
            runbook: apm2gatewaycertificateexpiring
