# Everything that meets the world.
platform_sources = files(
  'os/beat.c', 'os/memory_limit.c', 'os/socket_loan.c',
  'os/blocking_call.c', 'os/buf.c', 'os/clock.c', 'os/date.c', 'os/descriptors.c', 'os/disk_room.c', 'os/draft_file.c', 'os/explain.c', 'os/file.c', 'os/file_note.c', 'os/line_writer.c', 'os/lock.c', 'os/log.c', 'os/loop.c',
  'os/heap_trim.c', 'os/import_table.c', 'os/listener.c', 'os/mem.c', 'os/name_slip.c', 'os/new_file.c', 'os/slot_file.c', 'os/supervisor.c', 'os/text_file.c', 'os/thread.c',
  'os/hash_table.c', 'os/timer_heap.c',
  'json/canonical_json.c', 'json/edits_json.c', 'json/event_json.c', 'json/json_field.c', 'json/json_file.c',
  'json/json_input.c', 'json/json_read.c', 'json/json_split.c', 'json/msgpack_json.c', 'json/row_json.c',
  'keys/caller_file.c', 'keys/client_name.c', 'keys/issuer_key.c', 'keys/jwt.c', 'keys/token_json.c',
  'keys/oidc_rule.c', 'keys/rule_risks.c',
  'keys/caller_grants.c', 'keys/token_match.c',
  'keys/client_authorities.c',
  'keys/card.c', 'keys/card_record.c', 'keys/genesis.c', 'keys/genesis_create.c', 'keys/genesis_parse.c',
  'keys/genesis_start.c',
  'keys/encrypted_key.c', 'keys/genesis_read.c', 'keys/genesis_unique.c', 'keys/kernel_schema.c',
  'keys/keyfile.c', 'keys/keygen.c', 'keys/membership.c', 'keys/passphrase.c', 'keys/pkcs8.c',
  'keys/key_text.c', 'keys/ssh_agent.c', 'keys/ssh_agent_wire.c',
  'keys/consent.c', 'keys/lineage.c', 'keys/pem.c', 'keys/private_file.c', 'keys/succession.c',
  'observe/values_digest.c',
  'proof/entry_json.c', 'proof/observation_proof.c',
  'proof/proof_content.c', 'proof/proof_read.c', 'proof/proof_report.c', 'proof/proof_verify.c',
  'proof/proof_write.c', 'proof/record_proof.c', 'schema/record_json.c',
  'schema/definition_diff.c', 'schema/definition_json.c', 'schema/step_json.c', 'schema/schema_row.c', 'schema/value_json.c',
  'json/json_show.c', 'json/party_json.c', 'json/read_json.c', 'schema/policy_json.c',
  'net/bus.c', 'net/bus_held.c', 'net/bus_line.c', 'net/bus_proof.c', 'net/bus_socket.c',
  'net/client_connection.c', 'net/client_listener.c', 'net/connection_guard.c',
  'net/connection_budget.c',
  'net/connection_kernel.c', 'net/connection_rank.c', 'net/dialer.c', 'net/endpoint.c', 'net/greeting.c',
  'net/curve_handshake.c', 'net/port_probe.c', 'net/port_round.c', 'net/port_watch.c',
  'net/name_lookup.c', 'net/zap.c', 'net/zmq_hooks.c', 'net/zmq_probe.c', 'net/zmtp_filter.c',
)
# What the client library does not use.
node_platform_sources = files(
  'os/child_program.c', 'os/heap_pool.c', 'os/landlock.c', 'os/yaml_event.c',
  'db/db.c', 'db/db_array.c', 'db/db_connect.c', 'db/db_console.c', 'db/db_group.c', 'db/db_pipeline.c', 'db/db_session.c',
  'db/db_checkup.c', 'db/db_fence.c', 'db/db_inspect.c', 'db/db_probe.c', 'db/db_removed.c', 'db/db_waits.c',
  'os/disk_probe.c', 'os/disk_watch.c', 'service/storage_report.c',
  'db/conninfo.c', 'db/db_open.c', 'db/db_watch.c', 'db/migrate.c',
  'ledger/base/ledger_console.c', 'ledger/base/ledger_error.c',
  'ledger/query/ledger_floor.c', 'ledger/query/ledger_names.c', 'ledger/query/ledger_read.c',
  'ledger/query/ledger_state.c', 'ledger/query/ledger_view.c', 'ledger/query/ledger_withhold.c',
  'ledger/query/ledger_write.c', 'ledger/query/range_answer.c',
  'ledger/scan/ledger_measure.c', 'ledger/scan/ledger_pages.c', 'ledger/scan/ledger_scan.c',
  'ledger/file/archive_list.c', 'ledger/file/archive_scan.c', 'ledger/file/ledger_dump.c',
  'ledger/file/ledger_modes.c',
  'ledger/file/ledger_reader.c', 'ledger/file/ledger_watch.c', 'ledger/file/ledger_writer.c',
  'ledger/verify/verify_ahead.c', 'ledger/verify/verify_archive.c', 'ledger/verify/verify_block.c',
  'ledger/verify/verify_chain.c', 'ledger/verify/verify_epoch.c', 'ledger/verify/verify_floor.c',
  'ledger/verify/verify_keep.c',
  'ledger/prune/archive_step.c', 'ledger/prune/ledger_raise.c', 'ledger/prune/ledger_reserve.c',
  'ledger/prune/ledger_sweep.c',
  'ledger/refill/history_chunk.c', 'ledger/refill/history_source.c', 'ledger/refill/ledger_lower.c',
  'ledger/refill/ledger_refill.c',
  'ledger/restore/ledger_begin.c', 'ledger/restore/ledger_lift.c',
  'ledger/restore/ledger_restore.c',
  'ledger/backup/ledger_export.c', 'ledger/backup/ledger_import.c',
  'ledger/backup/ledger_observations.c',
  'state/state_file.c',
  'conf/conf.c', 'conf/conf_print.c', 'conf/conf_value.c', 'conf/conf_yaml.c',
  'json/yaml_input.c', 'schema/definition_file.c', 'schema/schema_locate.c', 'schema/schema_rewrite.c',
  'schema/schema_share.c', 'schema/schema_translate.c', 'schema/schema_tree.c',
  'schema/definition_retire.c',
  'schema/keyword_guess.c', 'schema/schema_universal.c',
  'metric/metric.c', 'metric/metric_mirror.c', 'metric/metric_print.c', 'metric/metric_process.c',
  'metric/metric_window.c',
  'net/http_client.c', 'net/issuer_fetch.c',
  'http/http.c', 'http/http_guard.c',
  'service/admin.c', 'service/admin_ask.c', 'service/admin_json.c', 'service/confinement.c', 'service/crash_count.c', 'service/observation_client.c',
  'service/pause_file.c', 'service/port_plan.c', 'service/probe.c', 'service/sibling.c',
  'service/program.c', 'service/service.c', 'service/service_flags.c', 'service/service_health.c', 'service/health_report.c', 'service/verdict_json.c',
  'service/admin_view.c', 'service/node_note.c',
  'service/cluster_files.c', 'service/copy_note.c', 'service/observation_json.c',
  'governance/board.c', 'governance/board_load.c', 'governance/change.c', 'governance/notices.c',
  'governance/acts.c', 'governance/proposal.c', 'governance/void_list.c',
)
kernel_schemas = [
  'CapabilityDelegated', 'CapabilityGranted', 'CapabilityRevoked', 'EpochChanged', 'KeyRotated',
  'LeaseAbandoned', 'LeaseAwaited', 'LeaseClaimed', 'LeaseConflict', 'LeaseExpired', 'LeaseIssued',
  'LeaseReleased', 'LeaseRenewed', 'NamespaceCreated', 'NamespaceRootReplaced', 'ObjectExpired',
  'ObjectsChanged', 'ObjectsReplaced', 'ObjectsTransacted', 'ObjectsSettled', 'ObjectsRemoved',
  'LeaseRenewedWithGrace', 'ParameterChanged', 'AdjudicationResolved', 'AdjudicationTimeout',
  'ObjectLapsed', 'ObjectStepped', 'ObservationsAnchored', 'SchemaApproved', 'SchemaRegistered',
  'ToolDecided', 'ProposalVoided', 'ReadsChosen', 'RootActsApproved', 'MemberAssigned',
  'KeyEnrolled', 'LoginExtended', 'PartyNamed', 'ApproversNamed', 'SignerNamed',
  'CapabilityAmended', 'KeyNamed', 'SchemaDefined', 'ValidatorAdded', 'RootSetChanged',
  'ValidatorKeyRotated', 'ValidatorReinstated', 'ValidatorRemoved',
]
shipped_definitions = ['adjudication', 'policy', 'receipt', 'session', 'tool', 'work']
foreach table : [['kernel_schema', 'keys/kernel_schema.h', 'kernel', kernel_schemas],
    ['shipped_definition', 'schema/definition_json.h', 'types', shipped_definitions]]
  rows = ''
  foreach name : table[3]
    rows += '{"@0@", (const char *)@1@},\n'.format(name,
      embedded_file.format('schemas' / table[2] / name + '.json'))
  endforeach
  platform_sources += configure_file(input: embedded_template, output: table[0] + 's.c',
    configuration: {'header': 'common/platform' / table[1],
      'definitions': 'const struct @0@ @0@s[] = {\n@1@};\nconst uint32_t n_@0@s = @2@;'.format(
        table[0], rows, table[3].length())})
endforeach
# libapm2 links only this part, so that every build notices a source that pip's build would lack.
client_deps = [sodium, crypto, zmq, jansson, threads, math]
client_platform = static_library('client_platform', platform_sources,
  c_pch: is_python_package ? [] : precompiled,
  include_directories: root_inc, dependencies: client_deps)
client_platform_dep = declare_dependency(link_with: [client_platform, common_pure, common_signature],
  include_directories: root_inc, dependencies: client_deps)
if is_python_package
  subdir_done()
endif
migration_names = [
  '0001_consensus', '0002_block_height', '0003_evidence', '0004_feeds', '0005_schemas',
  '0006_epochs', '0007_conflicts', '0008_journal', '0009_compression', '0010_statistics',
  '0011_states', '0012_floor', '0013_definitions', '0014_reserve', '0015_names',
  '0016_observations', '0017_reserve_noise',
]
rows = ''
foreach name : migration_names
  rows += '{@0@, "@1@", (const char *)@2@},\n'.format(name.split('_')[0].to_int(), name,
    embedded_file.format('schemas/sql' / name + '.sql'))
endforeach
migrations = configure_file(input: embedded_template, output: 'migrations.c',
  configuration: {'header': 'common/platform/db/migrate.h',
    'definitions': '\n'.join('const struct migration migrations[] = {', rows, '};',
      'const uint32_t n_migrations = @0@;'.format(migration_names.length()),
      'const char *const migrate_grants = (const char *)@0@;'.format(
        embedded_file.format('schemas/sql/grants.sql')))})
platform_deps = [sodium, crypto, zmq, pq, yaml, jansson, microhttpd, curl, systemd, threads, math]
common_platform = static_library('common_platform', node_platform_sources, migrations,
  c_args: ['-DAPM2_VERSION="' + meson.project_version() + '"'],
  c_pch: precompiled,
  include_directories: root_inc, dependencies: platform_deps, link_with: common_pure)
platform_dep = declare_dependency(
  link_with: [common_platform, client_platform, common_pure, common_signature],
  include_directories: root_inc, dependencies: platform_deps)
