core_sources = files(
  'core/core.c', 'core/emit.c', 'core/snapshot.c', 'core/chain.c', 'core/commit.c',
  'core/certificate.c', 'core/judge.c', 'core/vote.c', 'core/vote_set.c', 'core/propose.c', 'core/handoff.c', 'core/renew.c',
  'core/pacemaker.c', 'core/heartbeat.c', 'core/admission.c', 'core/epoch.c', 'core/epoch_enter.c',
  'core/block_time.c', 'core/steady_clock.c',
  # What the signer child shares.
  'core/safety.c', 'core/safety_codec.c', 'core/safety_start.c', 'core/safety_step.c',
)
consensus_core = static_library('consensus_core', core_sources,
  include_directories: root_inc, dependencies: pure_dep)
core_dep = declare_dependency(link_with: consensus_core, dependencies: pure_dep)

authority_sources = files(
  'authority/authority.c', 'authority/execute.c', 'authority/admit.c', 'authority/query.c', 'authority/root.c',
  'authority/actor.c', 'authority/key.c', 'authority/nonce.c', 'authority/capability.c', 'authority/capability_tree.c',
  'authority/lease.c', 'authority/lease_session.c',
  'authority/lease_queue.c', 'authority/lease_wait.c', 'authority/place_share.c',
  'authority/queue_query.c',
  'authority/row_walk.c', 'authority/rows.c', 'authority/undo_log.c',
  'authority/name_order.c', 'authority/object.c', 'authority/object_cells.c',
  'authority/object_codec.c', 'authority/object_lease.c', 'authority/object_query.c',
  'authority/object_share.c', 'authority/object_write.c',
  'authority/rewind.c',
  'authority/lease_time.c', 'authority/payer.c', 'authority/share.c',
  'authority/derived.c', 'authority/table.c',
  'authority/fill.c', 'authority/layout.c', 'authority/limit.c', 'authority/names.c',
  'authority/config_change.c', 'authority/namespace.c', 'authority/parameter.c',
  'authority/validator.c', 'authority/validator_plan.c',
  'authority/recovered.c', 'authority/token.c',
  'authority/codec.c', 'authority/state_codec.c', 'authority/table_codec.c',
  'authority/capability_codec.c', 'authority/lease_codec.c', 'authority/validator_codec.c',
)
consensus_authority = static_library('consensus_authority', authority_sources,
  include_directories: root_inc, dependencies: pure_dep)
authority_dep = declare_dependency(link_with: consensus_authority, dependencies: pure_dep)

consensus_replica = static_library('consensus_replica',
  'replica/charged.c', 'replica/debts.c', 'replica/former_cards.c', 'replica/replica.c',
  'replica/replica_state.c',
  include_directories: root_inc, dependencies: [authority_dep, platform_dep])
replica_dep = declare_dependency(link_with: consensus_replica,
  dependencies: [authority_dep, platform_dep])

# The parts of the node. None of them knows the node, so tests link them alone.
consensus_parts = files(
  'roster/roster.c',
  'driver/driver.c',
  'query/query.c',
  'replica/replica_arena.c', 'replica/replica_host.c',
  'mempool/body.c', 'mempool/mempool.c', 'mempool/mempool_age.c', 'mempool/mempool_block.c',
  'mempool/mempool_entry.c', 'mempool/mempool_pick.c', 'mempool/mempool_room.c',
  'mempool/mempool_share.c', 'mempool/verify_pool.c', 'mempool/verify_queue.c',
  'store/block_pool.c', 'store/journal.c', 'store/journal_file.c', 'store/journal_format.c',
  'store/journal_image.c', 'store/lot.c',
  'store/store_commit.c', 'store/store_epoch.c', 'store/store_load.c',
  'store/store_persist.c', 'store/store_pg.c', 'store/store_read.c', 'store/store_run.c',
  'signer/signer.c', 'signer/signer_child.c', 'signer/statements.c',
  'peers/check_budget.c', 'peers/ignored.c', 'peers/outbox.c', 'peers/peer_watch.c',
  'peers/peers.c', 'peers/probe.c', 'peers/serve.c', 'peers/serve_budget.c',
  'evidence/misbehaviour.c', 'evidence/report_queue.c', 'evidence/reporter.c',
  'evidence/signed_history.c',
  'verify/author_checks.c', 'verify/verify.c',
  'commit/commit_log.c', 'commit/committer.c', 'commit/executed_row.c', 'commit/persist.c',
  'commit/waste.c',
  'clients/clients.c', 'clients/outcome_leases.c', 'clients/overload.c', 'clients/past_line.c',
  'clients/past_outcome.c', 'clients/quorum_guard.c', 'clients/recent_outcome.c', 'clients/replies.c',
  'clients/root_change.c', 'clients/waiters.c',
  'payload/body_requests.c', 'payload/change.c', 'payload/kept_aside.c', 'payload/passed_on.c',
  'payload/payload.c',
  'reads/actor_reads.c', 'reads/lookup.c', 'reads/objects.c', 'reads/read_age.c',
  'reads/lease_await.c', 'reads/parked.c', 'reads/room.c',
  'reads/namespaces.c', 'reads/pages.c', 'reads/parameters.c',
  'reads/read_line.c', 'reads/read_rounds.c', 'reads/reader_proofs.c', 'reads/reads.c',
  'streams/shelf.c', 'streams/shelf_load.c', 'streams/stream_answer.c', 'streams/stream_question.c',
  'streams/streams.c',
  'reads/prove_certificate.c', 'reads/prove_record.c', 'reads/prove_sign.c',
  'reads/object_page.c', 'reads/prove_state.c', 'clients/past_revisions.c',
  'epochs/approve.c', 'epochs/joining.c', 'epochs/newest.c', 'epochs/next_keys.c',
  'epochs/proofs.c', 'epochs/recover.c', 'epochs/recovery.c', 'epochs/seating.c',
  'epochs/kept_cards.c', 'epochs/outcasts.c', 'epochs/pause.c', 'epochs/standing.c',
  'epochs/visiting.c',
  'states/base.c', 'states/certify.c', 'states/state_book.c', 'states/state_loader.c',
  'states/state_saver.c', 'states/states.c',
  'pruning/keepers.c', 'pruning/prune_job.c', 'pruning/prune_report.c', 'pruning/pruner.c',
  'status/saved.c', 'status/verified.c',
  'status/blocks.c', 'status/gauges.c', 'status/health.c', 'status/notes.c', 'status/notices.c', 'status/roots.c',
  'catchup/offer.c', 'catchup/state_install.c', 'catchup/state_intake.c', 'catchup/state_server.c',
  'catchup/sync.c', 'catchup/told_debts.c',
  'status/status.c', 'status/trace.c', 'status/vote_strip.c', 'status/votes.c', 'status/why.c',
  'status/clocks.c', 'status/disk_use.c',
  'invitations/invitations.c', 'invitations/inviting.c',
)
consensus_node = static_library('consensus_node', consensus_parts,
  include_directories: root_inc, dependencies: [core_dep, replica_dep])
node_dep = declare_dependency(link_with: consensus_node,
  dependencies: [core_dep, replica_dep])

# The wiring and the message handlers.
apm2_consensus = executable('apm2-consensus',
  'act.c', 'main.c', 'mempool_settings.c', 'node.c', 'parts.c', 'setup.c', 'start.c',
  'handlers/client_frames.c', 'handlers/on_block_request.c', 'handlers/on_bundle_offer.c',
  'handlers/on_bundle_request.c', 'handlers/on_bundles.c', 'handlers/on_bundles_lost.c',
  'handlers/on_bundles_sent.c', 'handlers/on_certificate.c', 'handlers/on_checkpoint.c',
  'handlers/on_commit_vote.c', 'handlers/on_heartbeat.c', 'handlers/on_outline_request.c',
  'handlers/on_position_answer.c', 'handlers/on_position_query.c', 'handlers/on_proposal.c',
  'handlers/on_range.c', 'handlers/on_range_request.c', 'handlers/on_rank_answer.c',
  'handlers/on_rank_query.c', 'handlers/on_timeout.c', 'handlers/on_transfer.c',
  'handlers/on_state_report.c',
  'handlers/on_pruned.c', 'handlers/on_wall_clock.c',
  'handlers/on_piece.c', 'handlers/on_piece_request.c', 'handlers/on_state_offer.c',
  'handlers/on_state_query.c',
  'handlers/on_vote.c', 'handlers/peer_frames.c', 'handlers/queries.c',
  include_directories: root_inc, dependencies: node_dep, install: true)
