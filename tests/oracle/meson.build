# The model, random events, and the comparison with authority/. tests/whole uses them too.
oracle = static_library('oracle',
  'model/amendments.c', 'draw/amendments.c',
  'model/type_room.c',
  'model/reserved.c', 'model/quota_check.c', 'model/lease_ttl.c', 'draw/greed.c',
  'model/attempt.c', 'model/block.c', 'model/capabilities.c', 'model/describe.c',
  'model/voids.c',
  'model/reads.c',
  'model/governance.c', 'model/keys.c', 'model/lease_ends.c', 'model/leases.c', 'model/objects.c',
  'model/parties.c', 'model/lock_keys.c', 'draw/locks.c',
  'model/queues.c', 'model/rights.c', 'model/room.c', 'model/rows.c', 'model/seats.c',
  'model/steps.c', 'model/transactions.c', 'model/types.c', 'model/votes.c',
  'draw/capabilities.c', 'draw/draw.c', 'draw/governance.c', 'draw/leases.c', 'draw/objects.c',
  'draw/types.c',
  'model/members.c', 'model/interference.c', 'draw/members.c',
  'model/promises.c', 'model/fair_steps.c',
  'compare.c', 'compare_parties.c', 'compare_types.c',
  override_options: lightly_optimised, c_pch: precompiled,
  include_directories: root_inc, dependencies: [authority_dep, platform_dep])
differential = executable('differential',
  'differential.c', 'play.c', 'questions.c', 'questions_of_reads.c', 'script.c', 'trial.c',
  link_with: oracle, override_options: lightly_optimised,
  include_directories: root_inc, dependencies: [authority_dep, platform_dep])
test('oracle', differential, args: ['--no-shrink', '--seeds', '100'], suite: 'sim', timeout: hang_s)
# A capability ends while a promise is not backed; a block drops many ended capabilities; a key
# reads an ended login below its own capability; a key with other capabilities logs in before its
# namespace becomes joint (two seeds); a vote ends with the first block of new rules.
foreach seed : ['7000720', '7000869', '7000976', '8001006', '9273', '14882', '5471']
  test('oracle_' + seed, differential, args: ['--no-shrink', '--seed', seed], suite: 'sim')
endforeach
test('promises', find_program('test_promises.py'), suite: 'unit')
