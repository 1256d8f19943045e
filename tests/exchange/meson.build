# The exchange of observations in a fake world: the shipped core and merger.
exchange_sim = executable('exchange_sim',
  'exchange_sim.c', 'act.c', 'check.c', 'liar.c', 'observe.c', 'shelf.c', 'world.c',
  'anchors.c', 'mergers.c', 'tables.c', 'record_merge.c',
  include_directories: root_inc, dependencies: entropy_parts_dep)
test('exchange sim', exchange_sim, args: ['1', '100'], suite: 'sim', timeout: hang_s)
test('anchor sim', exchange_sim, args: ['--anchors', '1', '6'], suite: 'sim', timeout: hang_s)

test('record_merge', executable('test_record_merge', 'test_record_merge.c', 'record_merge.c',
    include_directories: root_inc, dependencies: [platform_dep, check, threads]),
  suite: 'unit', timeout: hang_s)
