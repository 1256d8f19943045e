# For each alert a case that fires and one that stays quiet: promtool test rules FILE
rule_files: [apm2.rules.yml]
evaluation_interval: 10s

tests:
  # Leaders change for a reason other than planned rotation.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_leader_elections_total{cluster="c", node_id="n1", reason="timeout"}', values: '0+2x100'}
      - {series: 'apm2_consensus_leader_elections_total{cluster="c", node_id="n2", reason="crash"}', values: '0+4x100'}
      - {series: 'apm2_consensus_leader_elections_total{cluster="c", node_id="n3", reason="rotation"}', values: '0+9x100'}
      - {series: 'apm2_consensus_leader_elections_total{cluster="c", node_id="n4", reason="timeout"}', values: '0+1x100'}
      - {series: 'apm2_consensus_validators_active{cluster="c", node_id="n1"}', values: '4x100'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", node_id="n1"}', values: '3x100'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"ConsensusNoLeader.*", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConsensusNoLeader", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="ConsensusNoLeader", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="ConsensusNoLeader", alertstate="firing", cluster="c", node_id="n2", severity="critical"}', value: 1}
      - expr: count(ALERTS{alertname="ConsensusNoLeaderPersists", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{}', value: 2}]

  # A rolling restart takes one validator after another away for 90 s in all.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_validators_active{cluster="c", node_id="n1"}', values: '4x3 3x5 4x10'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", node_id="n1"}', values: '3x20'}
    alert_rule_test:
      - {alertname: ConsensusNoReserve, eval_time: 2m20s, exp_alerts: []}

  # The same number of elections is worse where no validator is spare.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_leader_elections_total{cluster="c", node_id="n1", reason="timeout"}', values: '0+2x40'}
      - {series: 'apm2_consensus_validators_active{cluster="c", node_id="n1"}', values: '3x40'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", node_id="n1"}', values: '3x40'}
    alert_rule_test:
      - alertname: ConsensusNoReserve
        eval_time: 5m
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "Just a quorum of validators works"
              description: "One more failure stops all decisions."
              command: apm2 consensus validators
              runbook: consensusquorumlost
      - {alertname: ConsensusQuorumLost, eval_time: 5m, exp_alerts: []}
    promql_expr_test:
      - expr: ALERTS{alertname="ConsensusNoLeader", severity="critical", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConsensusNoLeader", alertstate="firing", cluster="c", node_id="n1", severity="critical"}', value: 1}

  # All nodes lack a quorum, within a minute; in cluster d only n1 is cut off.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_validators_active{cluster="c", instance="n1"}', values: '4x3 2x20 4x20'}
      - {series: 'apm2_consensus_validators_active{cluster="c", instance="n2"}', values: '4x3 2x20 4x20'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", instance="n1"}', values: '3x60'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", instance="n2"}', values: '3x60'}
      - {series: 'apm2_consensus_validators_active{cluster="d", instance="n1"}', values: '1x60'}
      - {series: 'apm2_consensus_validators_active{cluster="d", instance="n2"}', values: '4x60'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", instance="n1"}', values: '3x60'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", instance="n2"}', values: '3x60'}
      - {series: 'apm2_consensus_validators_active{cluster="d", instance="n3"}', values: '4x60'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", instance="n3"}', values: '3x60'}
    alert_rule_test:
      - {alertname: ConsensusQuorumLost, eval_time: 45s, exp_alerts: []}
      - alertname: ConsensusQuorumLost
        eval_time: 1m20s
        exp_alerts:
          - exp_labels: {cluster: c, severity: critical}
            exp_annotations:
              summary: "Too few validators work for a quorum: -1"
              description: "Nothing is decided until a quorum works again. Nothing is lost."
              command: apm2 consensus status
              runbook: consensusquorumlost
      - {alertname: ConsensusQuorumLost, eval_time: 7m, exp_alerts: []}
      - {alertname: ConsensusNoReserve, eval_time: 7m, exp_alerts: []}

  # In c, consensus ends on all nodes, and nobody is left to say so; in d on the one that is watched.
  - interval: 10s
    input_series:
      - {series: 'apm2_consensus_validators_active{cluster="c", instance="n1"}', values: '4x9 stale'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", instance="n1"}', values: '3x9 stale'}
      - {series: 'apm2_service_up{cluster="c", instance="n1", service="consensus"}', values: '1x9 0x40'}
      - {series: 'apm2_service_up{cluster="c", instance="n2", service="consensus"}', values: '1x9 0x40'}
      - {series: 'apm2_consensus_validators_active{cluster="d", instance="n1"}', values: '4x9 stale'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", instance="n1"}', values: '3x9 stale'}
      - {series: 'apm2_service_up{cluster="d", instance="n1", service="consensus"}', values: '1x9 0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"ConsensusQuorumLost|ConsensusNoReserve|Apm2MetricsAbsent", alertstate="firing"}
        eval_time: 4m
        exp_samples:
          - {labels: 'ALERTS{alertname="ConsensusQuorumLost", alertstate="firing", cluster="c", severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="ConsensusNoReserve", alertstate="firing", cluster="d", severity="warning"}', value: 1}

  # Three hosts are gone, and then consensus ends on the fourth: the alert goes on.
  - interval: 10s
    input_series:
      - {series: 'apm2_consensus_validators_active{cluster="c", instance="n1"}', values: '1x9 stale'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", instance="n1"}', values: '3x9 stale'}
      - {series: 'apm2_service_up{cluster="c", instance="n1", service="consensus"}', values: '1x9 0x40'}
      - {series: 'up{job="apm2", cluster="c", instance="n2"}', values: '0x50'}
      - {series: 'up{job="apm2", cluster="c", instance="n3"}', values: '0x50'}
      - {series: 'up{job="apm2", cluster="c", instance="n4"}', values: '0x50'}
    promql_expr_test:
      - expr: count(ALERTS{alertname="ConsensusQuorumLost", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]

  # n1: 2 % of the blocks above 0.5 s. n2: above 2 s. n3: above 2 s, but just a few blocks.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n1", le="0.5"}', values: '0+98x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n1", le="1"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n1", le="+Inf"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_count{cluster="c", node_id="n1"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n2", le="2"}', values: '0+90x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n2", le="5"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n2", le="+Inf"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_count{cluster="c", node_id="n2"}', values: '0+100x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n3", le="2"}', values: '0x80'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n3", le="5"}', values: '0x40 3x40'}
      - {series: 'apm2_consensus_finalization_latency_seconds_bucket{cluster="c", node_id="n3", le="+Inf"}', values: '0x40 3x40'}
      - {series: 'apm2_consensus_finalization_latency_seconds_count{cluster="c", node_id="n3"}', values: '0x40 3x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="HighFinalizationLatency", alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - {labels: 'ALERTS{alertname="HighFinalizationLatency", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HighFinalizationLatency", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HighFinalizationLatency", alertstate="firing", cluster="c", node_id="n2", severity="critical"}', value: 1}

  # c: requests wait and nothing is decided. d: idle. e: busy.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_pending_transactions{cluster="c", node_id="n1"}', values: '7x40'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n1", outcome="committed"}', values: '9x40'}
      - {series: 'apm2_consensus_validators_active{cluster="c", node_id="n1"}', values: '4x40'}
      - {series: 'apm2_consensus_quorum_size{cluster="c", node_id="n1"}', values: '3x40'}
      - {series: 'apm2_consensus_pending_transactions{cluster="d", node_id="n1"}', values: '0x40'}
      - {series: 'apm2_consensus_proposals_total{cluster="d", node_id="n1", outcome="committed"}', values: '9x40'}
      - {series: 'apm2_consensus_validators_active{cluster="d", node_id="n1"}', values: '4x40'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", node_id="n1"}', values: '3x40'}
      - {series: 'apm2_consensus_pending_transactions{cluster="e", node_id="n1"}', values: '7x40'}
      - {series: 'apm2_consensus_proposals_total{cluster="e", node_id="n1", outcome="committed"}', values: '9+5x40'}
      - {series: 'apm2_consensus_validators_active{cluster="e", node_id="n1"}', values: '4x40'}
      - {series: 'apm2_consensus_quorum_size{cluster="e", node_id="n1"}', values: '3x40'}
    alert_rule_test:
      - alertname: ConsensusStalled
        eval_time: 3m
        exp_alerts:
          - exp_labels: {cluster: c, severity: warning}
            exp_annotations:
              summary: "There is a quorum, but nothing is decided; 7 events wait"
              description: "The node says which validator does not vote, or which leader does not propose."
              command: apm2 consensus why
              runbook: consensusstalled

  # 7 % of n1's proposals fail, 20 % of n2's; one of n3's, which had only two.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n1", outcome="committed"}', values: '0+93x60'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n1", outcome="timeout"}', values: '0+7x60'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n2", outcome="committed"}', values: '0+8x60'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n2", outcome="rejected"}', values: '0+2x60'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n3", outcome="committed"}', values: '0x30 1x30'}
      - {series: 'apm2_consensus_proposals_total{cluster="c", node_id="n3", outcome="rejected"}', values: '0x30 1x30'}
    promql_expr_test:
      - expr: ALERTS{alertname="HighProposalRejectionRate", alertstate="firing"}
        eval_time: 9m
        exp_samples:
          - {labels: 'ALERTS{alertname="HighProposalRejectionRate", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HighProposalRejectionRate", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="HighProposalRejectionRate", alertstate="firing", cluster="c", node_id="n2", severity="critical"}', value: 1}

  - interval: 1m
    input_series:
      - {series: 'apm2_antientropy_conflicts_total{cluster="c", node_id="n1", resolution="lww", event_type="SessionProgress"}', values: '0+3x120'}
      - {series: 'apm2_antientropy_conflicts_total{cluster="c", node_id="n2", resolution="lww", event_type="other"}', values: '0+20x120'}
      - {series: 'apm2_antientropy_conflicts_total{cluster="c", node_id="n3", resolution="lww", event_type="SessionProgress"}', values: '0+1x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="AntiEntropyDivergence", alertstate="firing"}
        eval_time: 90m
        exp_samples:
          - {labels: 'ALERTS{alertname="AntiEntropyDivergence", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="AntiEntropyDivergence", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="AntiEntropyDivergence", alertstate="firing", cluster="c", node_id="n2", severity="critical"}', value: 1}

  - interval: 15s
    input_series:
      - {series: 'apm2_antientropy_merge_lag_seconds{cluster="c", node_id="n1"}', values: '11x40'}
      - {series: 'apm2_antientropy_merge_lag_seconds{cluster="c", node_id="n2"}', values: '10x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2MergeLags", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2MergeLags", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}

  - interval: 15s
    input_series:
      - {series: 'apm2_antientropy_anchor_overdue_seconds{cluster="c", node_id="n1"}', values: '121x40'}
      - {series: 'apm2_antientropy_anchor_overdue_seconds{cluster="c", node_id="n2"}', values: '120x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2AnchorsStopped", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2AnchorsStopped", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}

  # A registry that does not run is another alert.
  - interval: 15s
    input_series:
      - {series: 'apm2_schema_registry_entries{cluster="c", node_id="n1"}', values: '0x40'}
      - {series: 'apm2_service_up{cluster="c", node_id="n1", service="schema-registry"}', values: '1x40'}
      - {series: 'apm2_schema_registry_entries{cluster="c", node_id="n2"}', values: '40x40'}
      - {series: 'apm2_service_up{cluster="c", node_id="n2", service="schema-registry"}', values: '1x40'}
      - {series: 'apm2_schema_registry_entries{cluster="c", node_id="n3"}', values: '0x40'}
      - {series: 'apm2_service_up{cluster="c", node_id="n3", service="schema-registry"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"SchemaRegistryEmpty|Apm2ServiceDown", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="SchemaRegistryEmpty", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2ServiceDown", alertstate="firing", cluster="c", node_id="n3", service="schema-registry", severity="warning"}', value: 1}

  # n1: host gone. n2: database gone. n3: clock 2 s behind; the others see only n3's.
  - interval: 15s
    input_series:
      - {series: 'up{job="apm2", cluster="c", instance="n1:9470"}', values: '0x40'}
      - {series: 'up{job="apm2", cluster="c", instance="n2:9470"}', values: '1x40'}
      - {series: 'apm2_pg_up{cluster="c", node_id="n2", service="consensus"}', values: '0x40'}
      - {series: 'apm2_pg_up{cluster="c", node_id="n3", service="consensus"}', values: '1x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n3", peer="n1"}', values: '2x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n3", peer="n2"}', values: '2x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n3", peer="n3"}', values: '0x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n3", peer="n4"}', values: '2x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n4", peer="n1"}', values: '0x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n4", peer="n2"}', values: '0x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n4", peer="n3"}', values: '-2x40'}
      - {series: 'apm2_clock_offset_seconds{cluster="c", node_id="n4", peer="n4"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"Apm2.*", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2NodeDown", alertstate="firing", cluster="c", instance="n1:9470", job="apm2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2PostgresDown", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2ClockSkew", alertstate="firing", cluster="c", node_id="n3", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2MetricsAbsent", alertstate="firing", cluster="c", severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2Inhibitor", alertstate="firing", cluster="c", holds="Apm2NodeDown", severity="none"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2Watchdog", alertstate="firing", severity="none"}', value: 1}

  # a: block time an hour ahead, and n1's clock an hour back. b: one node alone says so, and a
  # small step.
  - interval: 15s
    input_series:
      - {series: 'apm2_block_time_ahead_seconds{cluster="a", instance="n1"}', values: '3600x40'}
      - {series: 'apm2_block_time_ahead_seconds{cluster="a", instance="n2"}', values: '3600x40'}
      - {series: 'apm2_block_time_ahead_seconds{cluster="a", instance="n3"}', values: '0x40'}
      - {series: 'apm2_block_time_ahead_seconds{cluster="b", instance="n1"}', values: '3600x40'}
      - {series: 'apm2_block_time_ahead_seconds{cluster="b", instance="n2"}', values: '1x40'}
      - {series: 'apm2_block_time_ahead_seconds{cluster="b", instance="n3"}', values: '0x40'}
      - {series: 'apm2_clock_step_seconds{cluster="a", node_id="n1"}', values: '-3600x40'}
      - {series: 'apm2_clock_step_seconds{cluster="b", node_id="n1"}', values: '30x40'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"Apm2BlockTimeAhead|Apm2ClockStepped", alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2BlockTimeAhead", alertstate="firing", cluster="a", severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2ClockStepped", alertstate="firing", cluster="a", node_id="n1", severity="critical"}', value: 1}

  # All clocks are a minute behind in a. In b only one is wrong, and the scrapes are slow.
  - interval: 15s
    input_series:
      - {series: 'apm2_clock_time_seconds{cluster="a", instance="n1"}', values: '-60+15x12'}
      - {series: 'apm2_clock_time_seconds{cluster="a", instance="n2"}', values: '-60+15x12'}
      - {series: 'apm2_clock_time_seconds{cluster="b", instance="n1"}', values: '3600+15x12'}
      - {series: 'apm2_clock_time_seconds{cluster="b", instance="n2"}', values: '9+15x12'}
      - {series: 'apm2_clock_time_seconds{cluster="b", instance="n3"}', values: '9+15x12'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2ClockWrong", alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2ClockWrong", alertstate="firing", cluster="a", severity="warning"}', value: 1}

  # 1.9 GiB and 31 MiB are too little, 2.1 GiB are enough, and so is room that came back.
  - interval: 1m
    input_series:
      - {series: 'apm2_disk_free_bytes{cluster="c", node_id="n1"}', values: '2254857830x10'}
      - {series: 'apm2_disk_free_bytes{cluster="c", node_id="n2"}', values: '2040109465x10'}
      - {series: 'apm2_disk_free_bytes{cluster="c", node_id="n3"}', values: '32505856x10'}
      - {series: 'apm2_disk_free_bytes{cluster="c", node_id="n4"}', values: '9e9x3 2040109465x2 9e9x4'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2DiskFull", alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2DiskFull", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2DiskFull", alertstate="firing", cluster="c", node_id="n3", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2DiskFull", alertstate="firing", cluster="c", node_id="n3", severity="critical"}', value: 1}

  # Leases reach 80 % after a minute, and their limit is raised after four. Actors stay just below.
  - interval: 1m
    input_series:
      - {series: 'apm2_authority_fill_ratio{cluster="c", instance="n1", limit="leases_max"}', values: '0.5 0.8x2 0.4x3'}
      - {series: 'apm2_authority_fill_ratio{cluster="c", instance="n2", limit="leases_max"}', values: '0.5 0.8x2 0.4x3'}
      - {series: 'apm2_authority_fill_ratio{cluster="c", instance="n1", limit="actors_max"}', values: '0.79x7'}
      - {series: 'apm2_authority_fill_ratio{cluster="c", instance="n2", limit="actors_max"}', values: '0.79x7'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2RoomLow"}
        eval_time: 50s
        exp_samples: []
      - expr: ALERTS{alertname="Apm2RoomLow"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2RoomLow", alertstate="firing", cluster="c", limit="leases_max", severity="warning"}', value: 1}
      - expr: ALERTS{alertname="Apm2RoomLow"}
        eval_time: 5m
        exp_samples: []

  # n1 is full after a minute, until its limit is raised. n2 refuses clients between the scrapes for a
  # while. n3 has one place left and is busy for another reason, and n4 has not set its gauges yet.
  - interval: 15s
    input_series:
      - {series: 'apm2_consensus_client_connections{cluster="c", node_id="n1"}', values: '9x3 512x20'}
      - {series: 'apm2_consensus_client_connections_max{cluster="c", node_id="n1"}', values: '512x11 1024x12'}
      - {series: 'apm2_consensus_busy_total{cluster="c", node_id="n2", reason="connections"}', values: '0x3 1+1x7 8x12'}
      - {series: 'apm2_consensus_client_connections{cluster="c", node_id="n3"}', values: '511x24'}
      - {series: 'apm2_consensus_client_connections_max{cluster="c", node_id="n3"}', values: '512x24'}
      - {series: 'apm2_consensus_busy_total{cluster="c", node_id="n3", reason="rate"}', values: '0+1x24'}
      - {series: 'apm2_consensus_client_connections{cluster="c", node_id="n4"}', values: '0x24'}
      - {series: 'apm2_consensus_client_connections_max{cluster="c", node_id="n4"}', values: '0x24'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2ConnectionsFull"}
        eval_time: 50s
        exp_samples: []
      - expr: ALERTS{alertname="Apm2ConnectionsFull"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2ConnectionsFull", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2ConnectionsFull", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
      - expr: ALERTS{alertname="Apm2ConnectionsFull"}
        eval_time: 5m
        exp_samples: []

  # n1's consensus is restarted once. That of n2 dies again and again, and some scrapes miss it.
  # Another program on n3 is none of ours.
  - interval: 15s
    input_series:
      - {series: 'process_start_time_seconds{cluster="c", node_id="n1", service="consensus"}', values: '1x8 130x120'}
      - {series: 'process_start_time_seconds{cluster="c", node_id="n2", service="consensus"}', values: '1 10 stale 40 55 stale 85x120'}
      - {series: 'process_start_time_seconds{cluster="c", instance="n3"}', values: '1+15x120'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2CrashLoop"}
        eval_time: 1m
        exp_samples: []
      - expr: ALERTS{alertname="Apm2CrashLoop"}
        eval_time: 3m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2CrashLoop", alertstate="firing", cluster="c", node_id="n2", service="consensus", severity="warning"}', value: 1}
      - expr: ALERTS{alertname="Apm2CrashLoop"}
        eval_time: 25m
        exp_samples: []

  # n1's archive stays away, and n2's is back after ten minutes.
  - interval: 1m
    input_series:
      - {series: 'apm2_ledger_pruning_stopped{cluster="c", node_id="n1"}', values: '1x20'}
      - {series: 'apm2_ledger_pruning_stopped{cluster="c", node_id="n2"}', values: '1x10 0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2PruningStopped", alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2PruningStopped", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}

  # n1 gets none of its missing blocks, n2 is fetching them, and n3 lacks none.
  - interval: 1m
    input_series:
      - {series: 'apm2_ledger_missing_height{cluster="c", node_id="n1"}', values: '900x40'}
      - {series: 'apm2_ledger_missing_height{cluster="c", node_id="n2"}', values: '900-10x40'}
      - {series: 'apm2_ledger_missing_height{cluster="c", node_id="n3"}', values: '0x40'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2HistoryMissing", alertstate="firing"}
        eval_time: 35m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2HistoryMissing", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}

  # n1's states stay without a certificate, and n2's get one after ten minutes.
  - interval: 1m
    input_series:
      - {series: 'apm2_state_stalled{cluster="c", node_id="n1"}', values: '1x20'}
      - {series: 'apm2_state_stalled{cluster="c", node_id="n2"}', values: '1x10 0x10'}
    promql_expr_test:
      - expr: ALERTS{alertname="Apm2StatesStalled", alertstate="firing"}
        eval_time: 18m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2StatesStalled", alertstate="firing", cluster="c", node_id="n1", severity="warning"}', value: 1}

  # n1's state differs, n2 failed to save one, and n3's ledger is damaged. All is well with n4.
  - interval: 10s
    input_series:
      - {series: 'apm2_state_differing_validators{cluster="c", node_id="n1"}', values: '3x12'}
      - {series: 'apm2_state_differing_validators{cluster="c", node_id="n4"}', values: '0x12'}
      - {series: 'apm2_state_save_failures_total{cluster="c", node_id="n2"}', values: '0x3 1x9'}
      - {series: 'apm2_state_save_failures_total{cluster="c", node_id="n4"}', values: '2x12'}
      - {series: 'apm2_ledger_damaged{cluster="c", node_id="n3"}', values: '1x12'}
      - {series: 'apm2_ledger_damaged{cluster="c", node_id="n4"}', values: '0x12'}
    promql_expr_test:
      - expr: ALERTS{alertname=~"Apm2State.*|Apm2LedgerDamaged", alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - {labels: 'ALERTS{alertname="Apm2StatesDiffer", alertstate="firing", cluster="c", node_id="n1", severity="critical"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2StateNotSaved", alertstate="firing", cluster="c", node_id="n2", severity="warning"}', value: 1}
          - {labels: 'ALERTS{alertname="Apm2LedgerDamaged", alertstate="firing", cluster="c", node_id="n3", severity="critical"}', value: 1}

  # c reports. The nodes of d never answered, and those of e are no targets any more.
  - interval: 10s
    input_series:
      - {series: 'up{job="apm2", cluster="c", instance="n1"}', values: '1x30'}
      - {series: 'apm2_service_up{cluster="c", instance="n1"}', values: '1x30'}
      - {series: 'up{job="apm2", cluster="d", instance="n1"}', values: '0x30'}
      - {series: 'up{job="apm2", cluster="e", instance="n1"}', values: '1x5 stale'}
      - {series: 'apm2_service_up{cluster="e", instance="n1"}', values: '1x5 stale'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="Apm2MetricsAbsent", alertstate="firing"})
        eval_time: 90s
        exp_samples: [{labels: '{cluster="d"}', value: 1}, {labels: '{cluster="e"}', value: 1}]

  # Nothing is watched at all.
  - promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="Apm2MetricsAbsent", alertstate="firing"})
        eval_time: 30s
        exp_samples: [{labels: '{}', value: 1}]

  # In Kubernetes, a pod that is deleted or waits for a host is no target. n1 stays away, and n2 comes
  # back. The host n3 was taken from the list by hand. In d, the last pod says that all four work.
  - interval: 10s
    input_series:
      - {series: 'up{job="apm2", cluster="c", instance="n1", pod="n1"}', values: '1x5 stale'}
      - {series: 'up{job="apm2", cluster="c", instance="n2", pod="n2"}', values: '1x5 stale _x5 1x60'}
      - {series: 'up{job="apm2", cluster="c", instance="n3"}', values: '1x5 stale'}
      - {series: 'up{job="apm2", cluster="d", instance="n1", pod="n1"}', values: '1x5 stale'}
      - {series: 'up{job="apm2", cluster="d", instance="n2", pod="n2"}', values: '1x5 stale'}
      - {series: 'apm2_consensus_validators_active{cluster="d", instance="n3"}', values: '4x70'}
      - {series: 'apm2_consensus_quorum_size{cluster="d", instance="n3"}', values: '3x70'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="Apm2NodeDown", alertstate="firing", cluster="c"})
        eval_time: 90s
        exp_samples: [{labels: '{instance="n1"}', value: 1}, {labels: '{instance="n2"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2NodeDown", alertstate="firing", cluster="c"})
        eval_time: 10m
        exp_samples: [{labels: '{instance="n1"}', value: 1}]
      - expr: count by (cluster) (ALERTS{alertname="ConsensusQuorumLost", alertstate="firing"})
        eval_time: 90s
        exp_samples: [{labels: '{cluster="d"}', value: 1}]

  # Gateways. A pod that another one replaces is not missed.
  - interval: 10s
    input_series:
      - {series: 'up{job="apm2-gateway", cluster="down", instance="a"}', values: '0x20'}
      - {series: 'up{job="apm2-gateway", cluster="gone", instance="a"}', values: '1x5 stale'}
      - {series: 'up{job="apm2-gateway", cluster="c", instance="a"}', values: '1x5 stale'}
      - {series: 'up{job="apm2-gateway", cluster="c", instance="b"}', values: '_x4 1x20'}
      - {series: 'apm2_gateway_ready{job="apm2-gateway", cluster="c", instance="cut"}', values: '0x20'}
      - {series: 'apm2_gateway_callers{job="apm2-gateway", cluster="c", instance="cut"}', values: '1x20'}
      - {series: 'apm2_gateway_ready{job="apm2-gateway", cluster="c", instance="new"}', values: '0x20'}
      - {series: 'apm2_gateway_callers{job="apm2-gateway", cluster="c", instance="new"}', values: '0x20'}
      - {series: 'apm2_gateway_answers_total{job="apm2-gateway", cluster="c", instance="errors", status="success"}', values: '0+100x20'}
      - {series: 'apm2_gateway_answers_total{job="apm2-gateway", cluster="c", instance="errors", status="server_error"}', values: '0+10x20'}
      - {series: 'apm2_gateway_answers_total{job="apm2-gateway", cluster="c", instance="busy", status="success"}', values: '0+1000x20'}
      - {series: 'apm2_gateway_answers_total{job="apm2-gateway", cluster="c", instance="busy", status="server_error"}', values: '0+10x20'}
      - {series: 'apm2_gateway_answers_total{job="apm2-gateway", cluster="c", instance="idle", status="server_error"}', values: '0x10 1x10'}
      - {series: 'apm2_gateway_mirror_fill_ratio{job="apm2-gateway", cluster="c", instance="filling"}', values: '0.81x20'}
      - {series: 'apm2_gateway_mirror_fill_ratio{job="apm2-gateway", cluster="c", instance="roomy"}', values: '0.79x20'}
      - {series: 'apm2_gateway_mirrors_outgrown{job="apm2-gateway", cluster="c", instance="outgrown"}', values: '1x20'}
      - {series: 'apm2_gateway_mirrors_outgrown{job="apm2-gateway", cluster="c", instance="roomy"}', values: '0x20'}
      - {series: 'apm2_gateway_issuers_failing{job="apm2-gateway", cluster="c", instance="long"}', values: '1x70'}
      - {series: 'apm2_gateway_issuers_failing{job="apm2-gateway", cluster="c", instance="brief"}', values: '0x40 1x30'}
      - {series: 'apm2_gateway_certificate_expiry_seconds{job="apm2-gateway", cluster="c", instance="soon"}', values: '1000000x20'}
      - {series: 'apm2_gateway_certificate_expiry_seconds{job="apm2-gateway", cluster="c", instance="late"}', values: '2000000x20'}
      - {series: 'apm2_gateway_certificate_expiry_seconds{job="apm2-gateway", cluster="c", instance="plain"}', values: '0x20'}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertname="Apm2GatewayDown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{cluster="down"}', value: 1}, {labels: '{cluster="gone"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2GatewayFailing", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="cut"}', value: 1}, {labels: '{instance="errors"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2GatewayMirrorFilling", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="filling"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2GatewayMirrorOutgrown", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="outgrown"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2GatewayIssuerFailing", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{instance="long"}', value: 1}]
      - expr: count by (instance) (ALERTS{alertname="Apm2GatewayCertificateExpiring", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="soon"}', value: 1}]

  # Restarts that an operator asked for are no crash loop, and one of them ends the alert.
  - interval: 10s
    input_series:
      - {series: 'process_start_time_seconds{job="apm2", cluster="c", instance="asked", node_id="n", service="consensus"}', values: '1+10x20'}
      - {series: 'apm2_service_crashes{job="apm2", cluster="c", instance="asked", node_id="n", service="consensus"}', values: '0x20'}
      - {series: 'process_start_time_seconds{job="apm2", cluster="c", instance="crashing", node_id="n", service="consensus"}', values: '1+10x20'}
      - {series: 'apm2_service_crashes{job="apm2", cluster="c", instance="crashing", node_id="n", service="consensus"}', values: '0+1x20'}
      - {series: 'process_start_time_seconds{job="apm2", cluster="c", instance="mended", node_id="n", service="consensus"}', values: '1+10x10 101x10'}
      - {series: 'apm2_service_crashes{job="apm2", cluster="c", instance="mended", node_id="n", service="consensus"}', values: '0+1x10 0x10'}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="Apm2CrashLoop", alertstate="firing"})
        eval_time: 3m
        exp_samples: [{labels: '{instance="crashing"}', value: 1}]

  # A namespace fills up in c. In d, only one node of three says so.
  - interval: 1m
    input_series:
      - {series: 'apm2_authority_namespace_fill_ratio{cluster="c", instance="n1"}', values: '0.79 0.8x3'}
      - {series: 'apm2_authority_namespace_fill_ratio{cluster="d", instance="n1"}', values: '1x4'}
      - {series: 'apm2_authority_namespace_fill_ratio{cluster="d", instance="n2"}', values: '0.1x4'}
      - {series: 'apm2_authority_namespace_fill_ratio{cluster="d", instance="n3"}', values: '0.1x4'}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="Apm2NamespaceRoomLow"}', eval_time: 50s, exp_samples: []}
      - expr: count by (cluster) (ALERTS{alertname="Apm2NamespaceRoomLow", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{cluster="c"}', value: 1}]
