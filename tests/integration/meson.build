# One real thing each: a PostgreSQL instance of its own, real sockets.
# name -> more sources, dependencies.
integration_tests = {
  'bus': [[], [platform_dep]],
  'bus_connections': [['../support/raw_curve.c'], [platform_dep]],
  'client_answers': [['../support/raw_curve.c'], [platform_dep]],
  'client_listener': [['../support/raw_curve.c'], [platform_dep]],
  'db': [['../support/pg.c'], [platform_dep]],
  'db_console': [['../support/pg.c'], [platform_dep]],
  'db_site': [['../support/pg.c'], [platform_dep]],
  'ledger_reserve': [['../support/pg.c'], [node_dep]],
  'port_probe': [[], [platform_dep]],
  'fence': [['../support/pg.c'], [platform_dep]],
  'evidence_store': [['../support/pg.c'], [byzantine_monitor_dep]],
  'store': [['../support/pg.c', '../support/store_rig.c'], [node_dep]],
  'store_faults': [['../support/pg.c', '../support/store_rig.c'], [node_dep]],
  'store_journal': [['../support/pg.c', '../support/store_rig.c'], [node_dep]],
  'state_base': [['../support/pg.c', '../support/store_rig.c'], [node_dep]],
  'feed_columns': [['../support/pg.c'], [entropy_dep]],
  'feed_store': [['../support/pg.c'], [entropy_dep]],
  'merged_tables': [['../support/pg.c'], [entropy_dep]],
  'store_read': [['../support/pg.c', '../support/store_rig.c'], [node_dep]],
}
with_timed_cases = ['bus', 'bus_connections', 'client_answers', 'db_site', 'port_probe', 'store_journal']
foreach name, parts : integration_tests
  program = executable('test_integration_' + name, ['test_@0@.c'.format(name)] + parts[0],
      include_directories: root_inc, dependencies: parts[1] + [check, threads, pq],
      c_args: [unoptimised, '-DPG_SCRIPT="@0@"'.format(meson.project_source_root() / 'tests/support/pg.sh'),
        '-DFENCE_SQL="@0@"'.format(meson.project_source_root() / 'deploy/fences/postgresql.sql')])
  test(name, program, suite: 'integration', timeout: hang_s,
    priority: name in ['db', 'db_site', 'store', 'store_faults', 'store_journal'] ? 1 : 0) # the longest
  if name in with_timed_cases
    test(name + ' timed', program, suite: 'timed', timeout: hang_s, env: timed_env,
      is_parallel: false)
  endif
endforeach
