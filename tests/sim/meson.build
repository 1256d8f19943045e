# The simulator: the shipped core, signer rules and replica, and nothing of the node around them.
sim_sources = files(
  'sim.c', 'checkers/check_accuse.c', 'checkers/check_block.c', 'checkers/check_bounded.c',
  'checkers/check_cert.c', 'checkers/check_chain.c', 'checkers/check_cut.c',
  'checkers/check_epoch.c', 'checkers/check_lease.c', 'checkers/check_queue.c', 'checkers/check_sign.c',
  'checkers/check_clock.c', 'checkers/check_object.c', 'plans/plan_story.c', 'world/clocks.c',
  'faults/forge.c', 'faults/liar.c',
  'faults/mutate.c', 'faults/strike.c', 'faults/strike_text.c', 'faults/withhold.c',
  'plans/idle.c', 'plans/plan.c', 'plans/plan_draw.c', 'plans/plan_text.c', 'plans/report.c',
  'plans/scenario.c', 'plans/schedule.c', 'plans/shrink.c', 'plans/transcript.c', 'plans/twins.c',
  'plans/twins_shrink.c', 'plans/wan.c', 'world/act.c', 'world/clients.c',
  'world/disaster.c', 'world/executor.c',
  'world/host.c', 'world/member.c', 'world/meter.c', 'world/net.c', 'world/node.c',
  'world/pool.c', 'world/roster.c', 'world/serve.c', 'world/shipped.c', 'world/sign.c',
  'world/snapshots.c',
  'world/sparse.c', 'world/store.c', 'world/world.c',
)
# tests/whole uses these too.
sim_shared = static_library('sim_shared', 'checkers/signed.c', 'faults/falsify.c',
  include_directories: root_inc, dependencies: core_dep)
sim = executable('sim', sim_sources, link_with: sim_shared, c_pch: precompiled,
  include_directories: root_inc,
  dependencies: [core_dep, replica_dep])
test('sim', sim, args: ['--seeds', '500'], suite: 'sim', timeout: hang_s)
test('sim real', sim, args: ['--real', '--seeds', '10'], suite: 'sim', timeout: hang_s)
test('sim wan', sim, args: ['--wan', '--validators', '16'], suite: 'sim', timeout: hang_s)
test('sim twins', sim, args: ['--twins', '2'], suite: 'sim', timeout: hang_s)
test('sim scenarios', sim, suite: 'sim', timeout: hang_s,
  args: files('scenarios/all_observe_and_recover.txt', 'scenarios/another_chain.txt',
    'scenarios/back_at_the_snapshots.txt', 'scenarios/leader_leaves_out_the_leap.txt',
    'scenarios/asking_again.txt', 'scenarios/body_behind_a_certificate.txt',
    'scenarios/commit_vote_after_timeout.txt', 'scenarios/database_from_before_the_epoch.txt',
    'scenarios/faulty_leaders_in_turn.txt', 'scenarios/indexes_move.txt', 'scenarios/joining_a_timeout.txt',
    'scenarios/joining_and_catching_up.txt', 'scenarios/lead_for_the_asking.txt',
    'scenarios/lost_and_reinstated.txt', 'scenarios/lost_commit_votes.txt',
    'scenarios/new_keys_from_a_backup.txt', 'scenarios/old_node_returns.txt',
    'scenarios/one_request_a_block.txt', 'scenarios/one_validator.txt',
    'scenarios/open_block_after_a_start.txt', 'scenarios/other_parent.txt',
    'scenarios/proof_two_epochs_back.txt', 'scenarios/renewing_an_old_block.txt',
    'scenarios/request_above_a_recovery.txt', 'scenarios/resends.txt', 'scenarios/restart_in_a_later_term.txt',
    'scenarios/restored_file.txt', 'scenarios/root_proven_by_a_descendant.txt',
    'scenarios/slow_leader.txt',
    'scenarios/slow_everywhere.txt',
    'scenarios/requests_kept_from_the_leader.txt',
    'scenarios/slow_disks.txt', 'scenarios/slow_links.txt', 'scenarios/two_changes.txt',
    'scenarios/leader_starts_behind.txt', 'scenarios/rewinding_block_time.txt',
    'scenarios/two_first_blocks.txt', 'scenarios/two_proposals.txt', 'scenarios/validator_back_alone.txt',
    'scenarios/vote_in_vain.txt', 'scenarios/votes_ahead.txt', 'scenarios/waking_the_muted.txt', 'scenarios/wrong_state.txt'))
test('sim transcripts', files('transcripts'), args: sim, suite: 'sim', timeout: hang_s)
test('sim replays', files('replays'), args: sim, suite: 'sim', timeout: hang_s)
