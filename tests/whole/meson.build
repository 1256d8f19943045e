# The shipped objects of consensus, anti-entropy, the gateway, libapm2 and the command's operations
# on a simulated system.
# A file that defines all that is used of an archive's member replaces that member.
whole_sql = static_library('whole_sql',
  'database/sql.c', 'database/sql_reads.c', 'database/sql_writes.c', 'database/tables.c',
  'database/sql_feeds.c', 'database/sql_merged.c',
  include_directories: root_inc, dependencies: platform_dep)
whole_sources = files(
  'whole.c', 'script/script.c', 'script/script_text.c', 'script/shrink.c',
  'system/chance.c',
  'system/clock.c', 'system/constants.c', 'system/crypto.c', 'system/descriptor.c', 'system/disk.c',
  'system/files.c', 'system/job.c', 'system/log.c', 'system/process.c', 'system/saver.c',
  'system/heap.c', 'system/threads.c', 'system/trace.c', 'system/work.c',
  'net/bus.c', 'net/client_connection.c', 'net/client_listener.c', 'net/flow.c', 'net/greeting.c',
  'net/http.c', 'net/net.c', 'net/port_round.c',
  'net/sibling.c', 'net/zmq.c',
  'database/libpq.c', 'database/server.c',
  'run/founding.c', 'run/run.c', 'run/site.c',
  'faults/false_reports.c', 'faults/faults.c', 'faults/governance.c', 'faults/liars.c',
  'faults/links.c',
  'operator/command.c', 'operator/recoveries.c', 'operator/session.c', 'operator/validators.c',
  'workloads/bundles.c', 'workloads/leases.c', 'workloads/objects.c', 'workloads/operator.c',
  'workloads/reads.c', 'workloads/tenants.c', 'workloads/types.c', 'workloads/watches.c',
  'workloads/approvals.c', 'workloads/lab.c', 'workloads/proofs.c', 'workloads/worker.c',
  'workloads/prying.c',
  'workloads/member.c', 'workloads/neighbour.c', 'checkers/expected.c', 'checkers/turns.c',
  'workloads/authors.c', 'workloads/reports.c', 'workloads/observed.c', 'workloads/trials.c',
  'workloads/joining.c', 'workloads/shared_lock.c', 'workloads/transfers.c',
  'checkers/audits.c', 'checkers/feeds.c', 'checkers/values.c',
  'checkers/answers.c', 'checkers/history.c', 'checkers/nodes.c', 'checkers/retention.c',
  'checkers/health.c', 'checkers/situations.c', 'checkers/traffic.c',
  'net/microhttpd.c', 'net/rpc.c', 'net/streams.c',
  'etcd/allowances.c', 'etcd/client.c', 'etcd/gateways.c', 'etcd/guest.c', 'etcd/keyspace.c',
  'etcd/kv.c', 'etcd/messages.c', 'etcd/requests.c', 'etcd/semantics.c', 'etcd/trials.c',
  'etcd/situations.c', 'etcd/writes.c',
  'workloads/etcd_keys.c', 'workloads/etcd_leases.c', 'workloads/etcd_rivals.c',
  'workloads/etcd_watches.c',
  '../e2e/crooked_proposal.c', '../e2e/false_answers.c', '../e2e/false_proofs.c',
  '../e2e/false_bodies.c', '../e2e/false_reads.c', '../e2e/false_streams.c',
)
whole_wraps = custom_target('whole_wraps', input: whole_sources, output: 'wraps.txt',
  command: [find_program('wraps.sh'), '@INPUT@'], capture: true)
whole_gateway = static_library('whole_gateway', '../../services/gateway/main.c',
  c_args: ['-Dmain=gateway_main', '-Wno-missing-prototypes', '-Wno-missing-declarations'],
  dependencies: gateway_dep)
whole = executable('whole', whole_sources, c_pch: precompiled,
  c_args: '-Wno-unused-parameter', # replacements keep the parameters of their originals
  override_options: lightly_optimised,
  objects: [apm2_consensus.extract_all_objects(recursive: false),
    apm2_anti_entropy.extract_objects('channel/channel.c', 'worker/thread.c')],
  link_args: [quick_linker, '-Wl,@' + whole_wraps.full_path()], link_depends: whole_wraps,
  link_with: [whole_sql, whole_gateway, sim_shared, oracle, obs_model],
  include_directories: root_inc,
  dependencies: [node_dep, entropy_dep, apm2_client_dep, gateway_dep, cli_dep, wire_print_dep])
executable('contract', 'database/contract.c', '../support/pg.c', link_with: whole_sql,
  c_args: [unoptimised, '-DPG_SCRIPT="@0@"'.format(meson.project_source_root() / 'tests/support/pg.sh')],
  include_directories: root_inc, dependencies: [platform_dep, check])
