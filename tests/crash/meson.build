# Not tests: scripts/crashpoints runs them. Built on demand.
crash_control = files('control.c')
# Goes into the programs under test, so it brings along nothing but what it needs.
shared_module('crash', 'shim.c', 'shim_file.c', 'shim_journal.c', 'shim_signer.c', 'shim_state.c', 'shim_pg.c', 'shim_bus.c',
  crash_control, include_directories: root_inc,
  dependencies: [core_dep, zmq.partial_dependency(compile_args: true, includes: true),
    pq.partial_dependency(compile_args: true, includes: true)],
  build_by_default: false)
executable('crashpoints', 'crashpoints.c', 'cluster.c', 'disk.c', 'ledger.c', 'load.c', 'point.c',
  'provoke.c', 'report.c', 'signatures.c', crash_control,
  include_directories: root_inc,
  dependencies: [apm2_client_dep, node_dep, pq, jansson], build_by_default: false)
