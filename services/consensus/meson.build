core_sources = files(
  'core/core.c', 'core/emit.c', 'core/snapshot.c', 'core/chain.c', 'core/commit.c',
  'core/certificate.c', 'core/judge.c', 'core/vote.c', 'core/vote_set.c', 'core/propose.c', 'core/handoff.c', 'core/renew.c',
  'core/pacemaker.c', 'core/heartbeat.c', 'core/admission.c', 'core/epoch.c', 'core/epoch_enter.c',
  # What the signer child shares.
  'core/safety.c', 'core/safety_codec.c', 'core/safety_start.c', 'core/safety_step.c',
)
consensus_core = static_library('consensus_core', core_sources,
  include_directories: root_inc, dependencies: pure_dep)
core_dep = declare_dependency(link_with: consensus_core, dependencies: pure_dep)

authority_sources = files(
  'authority/authority.c', 'authority/execute.c', 'authority/admit.c', 'authority/query.c',
  'authority/actor.c', 'authority/key.c', 'authority/nonce.c', 'authority/capability.c', 'authority/capability_tree.c',
  'authority/lease.c', 'authority/lease_session.c',
  'authority/lease_time.c', 'authority/payer.c', 'authority/share.c',
  'authority/expiry.c', 'authority/derived.c', 'authority/table.c',
  'authority/config_change.c', 'authority/namespace.c', 'authority/parameter.c',
  'authority/validator.c', 'authority/validator_plan.c',
)
consensus_authority = static_library('consensus_authority', authority_sources,
  include_directories: root_inc, dependencies: pure_dep)
authority_dep = declare_dependency(link_with: consensus_authority, dependencies: pure_dep)

consensus_replica = static_library('consensus_replica',
  'replica/charged.c', 'replica/debts.c', 'replica/former_cards.c', 'replica/replica.c',
  include_directories: root_inc, dependencies: [authority_dep, platform_dep])
replica_dep = declare_dependency(link_with: consensus_replica,
  dependencies: [authority_dep, platform_dep])

# Parts of the node that do not know the node: tests link them alone.
consensus_parts = files(
  'clients/outcome_leases.c', 'clients/past_line.c', 'clients/waiters.c', 'evidence/report_queue.c', 'evidence/reporter.c', 'evidence/signed_history.c',
  'epochs/invitations.c', 'executed_row.c', 'mempool/body.c', 'mempool/mempool.c', 'mempool/mempool_age.c',
  'mempool/mempool_block.c', 'mempool/mempool_entry.c',
  'mempool/mempool_pick.c', 'mempool/mempool_room.c', 'mempool/mempool_share.c',
  'mempool/verify_pool.c', 'mempool/verify_queue.c',
  'peers/author_checks.c', 'peers/body_requests.c', 'peers/check_budget.c', 'peers/kept_aside.c', 'peers/peer_watch.c', 'peers/serve_budget.c',
  'peers/waste.c',
  'reads/read_age.c', 'reads/read_line.c', 'reads/read_rounds.c', 'reads/reader_proofs.c',
  'replica/replica_host.c', 'signer/signer.c', 'signer/signer_child.c', 'status/trace.c', 'status/vote_strip.c',
  'store/block_pool.c', 'store/journal.c', 'store/journal_read.c', 'store/lot.c', 'store/store_commit.c', 'store/store_epoch.c', 'store/store_load.c', 'store/store_loop.c',
  'store/store_persist.c', 'store/store_pg.c', 'store/store_read.c',
)
consensus_node = static_library('consensus_node', consensus_parts,
  include_directories: root_inc, dependencies: [core_dep, replica_dep])
node_dep = declare_dependency(link_with: consensus_node,
  dependencies: [core_dep, replica_dep])

apm2_consensus = executable('apm2-consensus',
  'act.c', 'commit_execute.c', 'commit_log.c', 'main.c', 'mempool_settings.c', 'node.c', 'persist.c',
  'persist_batch.c', 'setup.c', 'start.c',
  'clients/clients.c', 'clients/on_query.c', 'clients/on_read.c',
  'clients/overload.c', 'clients/past_outcome.c',
  'clients/recent_outcome.c', 'clients/replies.c', 'evidence/misbehaviour.c',
  'epochs/change.c', 'epochs/inviting.c', 'epochs/joining.c', 'epochs/newest.c', 'epochs/next_keys.c',
  'epochs/proofs.c', 'epochs/recovery.c', 'epochs/roster.c', 'epochs/visiting.c', 'statements.c',
  'peers/dissemination.c', 'peers/dissemination_answer.c',
  'peers/ignored.c', 'peers/offer.c', 'peers/on_block_request.c',
  'peers/on_bundle_offer.c', 'peers/on_bundle_request.c', 'peers/on_bundles.c',
  'peers/on_bundles_lost.c', 'peers/on_bundles_sent.c', 'peers/on_certificate.c',
  'peers/on_checkpoint.c', 'peers/on_commit_vote.c', 'peers/on_heartbeat.c',
  'peers/on_outline_request.c', 'peers/on_position_answer.c', 'peers/on_position_query.c',
  'peers/on_proposal.c', 'peers/on_range.c', 'peers/on_range_request.c', 'peers/on_rank_answer.c',
  'peers/on_rank_query.c', 'peers/on_timeout.c', 'peers/on_transfer.c', 'peers/on_vote.c',
  'peers/passed_on.c', 'peers/payload.c', 'peers/peer.c', 'peers/serve.c', 'peers/sync.c', 'peers/verify.c',
  'reads/reads.c',
  'status/approve.c', 'status/recover.c', 'status/parameters.c', 'status/lookup.c', 'status/objects.c', 'status/queries.c', 'status/health.c', 'status/probe.c',
  'status/blocks.c', 'status/status.c', 'status/votes.c',
  'status/why.c',
  include_directories: root_inc, dependencies: node_dep, install: true)
