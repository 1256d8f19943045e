byzantine_monitor_parts = static_library('byzantine_monitor_parts', 'store_pg.c',
  include_directories: root_inc, dependencies: platform_dep)
byzantine_monitor_dep = declare_dependency(link_with: byzantine_monitor_parts,
  dependencies: platform_dep)

apm2_byzantine_monitor = executable('apm2-byzantine-monitor',
  'main.c', 'monitor.c', 'intake.c', 'judge.c', 'queries.c', 'exchange.c',
  include_directories: root_inc, dependencies: byzantine_monitor_dep, install: true)
