# Everything that meets the world.
platform_sources = files(
  'os/beat.c', 'os/socket_loan.c',
  'os/blocking_call.c', 'os/buf.c', 'os/clock.c', 'os/descriptors.c', 'os/disk_room.c', 'os/draft_file.c', 'os/explain.c', 'os/file.c', 'os/file_note.c', 'os/lock.c', 'os/log.c', 'os/loop.c',
  'os/heap_trim.c', 'os/import_table.c', 'os/listener.c', 'os/mem.c', 'os/new_file.c', 'os/slot_file.c', 'os/supervisor.c', 'os/text_file.c', 'os/thread.c',
  'json/canonical_json.c', 'json/edits_json.c', 'json/event_json.c', 'json/json_field.c', 'json/json_file.c',
  'json/json_input.c', 'json/json_read.c', 'json/json_split.c', 'json/msgpack_json.c', 'json/row_json.c',
  'keys/caller_file.c',
  'keys/card.c', 'keys/card_record.c', 'keys/genesis.c', 'keys/genesis_create.c', 'keys/genesis_parse.c',
  'keys/encrypted_key.c', 'keys/genesis_read.c', 'keys/genesis_unique.c', 'keys/kernel_schema.c',
  'keys/keyfile.c', 'keys/keygen.c', 'keys/membership.c', 'keys/passphrase.c', 'keys/pkcs8.c',
  'keys/key_text.c', 'keys/lineage.c', 'keys/pem.c', 'keys/private_file.c', 'keys/succession.c',
  'proof/proof_content.c', 'proof/proof_read.c', 'proof/proof_report.c', 'proof/proof_verify.c',
  'proof/proof_write.c', 'proof/record_proof.c', 'schema/record_json.c',
  'schema/definition_diff.c', 'schema/definition_json.c', 'schema/step_json.c', 'schema/schema_row.c', 'schema/value_json.c',
  'net/bus.c', 'net/bus_held.c', 'net/bus_line.c', 'net/bus_proof.c', 'net/bus_socket.c',
  'net/client_connection.c', 'net/client_listener.c', 'net/connection_guard.c',
  'net/connection_kernel.c', 'net/connection_rank.c', 'net/dialer.c', 'net/endpoint.c', 'net/greeting.c',
  'net/name_lookup.c', 'net/zap.c', 'net/zmq_hooks.c', 'net/zmq_probe.c', 'net/zmtp_filter.c',
)
# What the client library does not use.
node_platform_sources = files(
  'db/db.c', 'db/db_array.c', 'db/db_connect.c', 'db/db_console.c', 'db/db_group.c', 'db/db_pipeline.c', 'db/db_session.c',
  'db/conninfo.c', 'db/db_open.c', 'db/db_watch.c', 'db/migrate.c',
  'ledger/ledger_error.c', 'ledger/ledger_export.c', 'ledger/ledger_import.c', 'ledger/ledger_pages.c', 'ledger/ledger_reader.c',
  'ledger/ledger_restore.c', 'ledger/ledger_scan.c', 'ledger/ledger_withhold.c', 'ledger/ledger_writer.c',
  'ledger/archive_list.c', 'ledger/archive_scan.c', 'ledger/archive_step.c', 'ledger/ledger_begin.c',
  'ledger/ledger_console.c', 'ledger/ledger_dump.c', 'ledger/ledger_floor.c', 'ledger/ledger_lift.c',
  'ledger/ledger_measure.c', 'ledger/ledger_raise.c', 'ledger/ledger_sweep.c',
  'ledger/history_chunk.c', 'ledger/history_source.c', 'ledger/ledger_lower.c', 'ledger/ledger_refill.c',
  'ledger/ledger_names.c', 'ledger/ledger_reserve.c',
  'ledger/verify_archive.c', 'ledger/verify_floor.c',
  'ledger/ledger_read.c', 'ledger/ledger_view.c', 'ledger/ledger_write.c',
  'ledger/verify_ahead.c', 'ledger/verify_block.c', 'ledger/verify_chain.c', 'ledger/verify_epoch.c',
  'ledger/ledger_watch.c', 'ledger/range_answer.c', 'ledger/verify_keep.c',
  'ledger/ledger_state.c', 'state/state_file.c',
  'conf/conf.c', 'conf/conf_print.c', 'conf/conf_value.c', 'conf/conf_yaml.c',
  'metric/metric.c', 'metric/metric_mirror.c', 'metric/metric_print.c', 'metric/metric_process.c',
  'metric/metric_window.c',
  'http/http.c', 'http/http_guard.c',
  'service/admin.c', 'service/admin_ask.c', 'service/admin_json.c', 'service/confinement.c', 'service/crash_count.c', 'service/observation_client.c',
  'service/pause_file.c', 'service/probe.c', 'service/sibling.c',
  'service/program.c', 'service/service.c', 'service/service_flags.c', 'service/service_health.c',
  'service/cluster_files.c', 'service/observation_json.c',
  'governance/board.c', 'governance/board_load.c', 'governance/change.c', 'governance/notices.c',
  'governance/proposal.c',
)
kernel_schemas = files(
  '../../schemas/kernel/CapabilityDelegated.json', '../../schemas/kernel/CapabilityGranted.json',
  '../../schemas/kernel/CapabilityRevoked.json', '../../schemas/kernel/EpochChanged.json',
  '../../schemas/kernel/KeyRotated.json',
  '../../schemas/kernel/LeaseAbandoned.json', '../../schemas/kernel/LeaseAwaited.json',
  '../../schemas/kernel/LeaseClaimed.json',
  '../../schemas/kernel/LeaseConflict.json', '../../schemas/kernel/LeaseExpired.json',
  '../../schemas/kernel/LeaseIssued.json', '../../schemas/kernel/LeaseReleased.json',
  '../../schemas/kernel/LeaseRenewed.json', '../../schemas/kernel/NamespaceCreated.json',
  '../../schemas/kernel/NamespaceRootReplaced.json',
  '../../schemas/kernel/ObjectExpired.json', '../../schemas/kernel/ObjectsChanged.json',
  '../../schemas/kernel/ObjectsReplaced.json',
  '../../schemas/kernel/ParameterChanged.json',
  '../../schemas/kernel/AdjudicationResolved.json', '../../schemas/kernel/AdjudicationTimeout.json',
  '../../schemas/kernel/ObjectLapsed.json', '../../schemas/kernel/ObjectStepped.json',
  '../../schemas/kernel/SchemaApproved.json', '../../schemas/kernel/SchemaRegistered.json',
  '../../schemas/kernel/ToolDecided.json',
  '../../schemas/kernel/ValidatorAdded.json',
  '../../schemas/kernel/RootSetChanged.json', '../../schemas/kernel/ValidatorKeyRotated.json', '../../schemas/kernel/ValidatorReinstated.json',
  '../../schemas/kernel/ValidatorRemoved.json',
)
kernel_schemas_c = custom_target('kernel_schemas',
  input: ['../../schemas/embed.sh', kernel_schemas],
  output: 'kernel_schemas.c',
  command: ['sh', '@INPUT0@', '@OUTPUT@', 'common/platform/keys/kernel_schema.h', 'kernel_schema',
    kernel_schemas])
shipped_definitions = files(
  '../../schemas/types/adjudication.json', '../../schemas/types/policy.json',
  '../../schemas/types/receipt.json', '../../schemas/types/session.json',
  '../../schemas/types/tool.json', '../../schemas/types/work.json',
)
platform_sources += custom_target('shipped_definitions',
  input: ['../../schemas/embed.sh', shipped_definitions],
  output: 'shipped_definitions.c',
  command: ['sh', '@INPUT0@', '@OUTPUT@', 'common/platform/schema/definition_json.h',
    'shipped_definition', shipped_definitions])
if is_python_package
  client_deps = [sodium, crypto, zmq, jansson, threads, math]
  client_platform = static_library('client_platform', platform_sources, kernel_schemas_c,
    include_directories: root_inc, dependencies: client_deps)
  platform_dep = declare_dependency(link_with: [client_platform, common_pure, common_signature],
    include_directories: root_inc, dependencies: client_deps)
  subdir_done()
endif
migrations = custom_target('migrations',
  output: 'migrations.c',
  input: ['../../schemas/sql/grants.sql', '../../schemas/sql/0001_consensus.sql',
    '../../schemas/sql/0002_block_height.sql', '../../schemas/sql/0003_evidence.sql',
    '../../schemas/sql/0004_feeds.sql', '../../schemas/sql/0005_schemas.sql',
    '../../schemas/sql/0006_epochs.sql', '../../schemas/sql/0007_conflicts.sql',
    '../../schemas/sql/0008_journal.sql',
    '../../schemas/sql/0009_compression.sql', '../../schemas/sql/0010_statistics.sql',
    '../../schemas/sql/0011_states.sql', '../../schemas/sql/0012_floor.sql',
    '../../schemas/sql/0013_definitions.sql',
    '../../schemas/sql/0014_reserve.sql',
    '../../schemas/sql/0015_names.sql'],
  command: [find_program('../../schemas/sql/embed.sh'), '@OUTPUT@', '@INPUT@'])
platform_deps = [sodium, crypto, zmq, pq, yaml, jansson, microhttpd, systemd, threads, math]
common_platform = static_library('common_platform', platform_sources, node_platform_sources,
  kernel_schemas_c, migrations,
  c_args: ['-DAPM2_VERSION="' + meson.project_version() + '"'],
  c_pch: precompiled,
  include_directories: root_inc, dependencies: platform_deps, link_with: common_pure)
platform_dep = declare_dependency(link_with: [common_platform, common_pure, common_signature],
  include_directories: root_inc, dependencies: platform_deps)
