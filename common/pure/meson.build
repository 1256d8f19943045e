# No I/O, clock, allocation or randomness: scripts/layers checks it.
pure_sources = files(
  'base/err.c', 'base/hash.c', 'base/hlc.c', 'base/must.c', 'base/one_line.c', 'base/quantity.c', 'base/quote.c', 'base/slot_index.c',
  'base/expiry.c', 'base/hash_many.c', 'base/ring.c', 'base/text.c', 'base/utf8.c',
  'wire/reader.c', 'wire/wire.c', 'wire/wire_decode.c', 'wire/wire_encode.c',
  'wire/wire_print.c', 'wire/writer.c',
  'merkle/merkle.c',
  'ed25519/curve.c', 'ed25519/ed25519.c', 'ed25519/field.c', 'ed25519/field_invert.c',
  'object/object_edit.c', 'object/object_fact.c', 'stream/stream_objects.c',
  'read/row.c', 'read/vouched.c',
  'event/bundle.c', 'event/bundle_check.c', 'event/cost.c', 'event/event.c', 'event/event_payload.c', 'event/outcome.c', 'event/reader.c', 'event/rights.c',
  'event/approval.c', 'event/lease_id.c', 'event/refusal.c', 'read/query_table.c', 'event/rotation.c',
  'cert/cert.c', 'cert/cert_codec.c', 'cert/epoch_proof.c', 'cert/epoch_proof_codec.c',
  'cert/members.c', 'cert/recovery_expiry.c', 'cert/statement.c', 'cert/verify.c',
  'proof/claim.c', 'proof/inclusion.c', 'proof/proof_verdict.c',
  'evidence/evidence.c', 'evidence/signed_message.c',
  'feed/feed.c', 'feed/feed_share.c', 'feed/want.c', 'fold/fold.c',
  'governance/electorate.c', 'governance/headcount.c', 'governance/limit.c', 'governance/parameter.c', 'governance/rules.c',
  'fetch/history.c', 'fetch/planner.c', 'fetch/sources.c', 'fetch/state_fetch.c', 'fetch/state_survey.c', 'fetch/strikes.c',
  'ledger/anchor.c', 'ledger/backup_fate.c', 'ledger/prune_goal.c',
  'health/growth.c', 'health/reasons.c', 'health/remedy.c', 'health/verdict.c', 'health/verdict_catch_up.c', 'health/verdict_validators.c',
  'ledger/ledger.c', 'ledger/ledger_proof.c', 'ledger/records.c', 'ledger/replay.c',
  'schema/compiler.c', 'schema/definition.c', 'schema/definition_compatible.c', 'schema/definition_read.c',
  'schema/fault.c', 'schema/life_check.c', 'schema/life_read.c', 'schema/node_check.c', 'schema/node_cover.c',
  'schema/node_read.c', 'schema/pattern.c', 'schema/piece.c', 'schema/value.c',
  'state/state_certificate.c', 'state/state_manifest.c',
  'step/step.c',
  'stream/eras.c', 'stream/stream_cursor.c', 'stream/stream_entry.c', 'stream/stream_filter.c',
  'stream/name_run.c', 'stream/stream_tally.c',
)
common_pure = static_library('common_pure', pure_sources,
  c_pch: precompiled,
  include_directories: root_inc, dependencies: [sodium, msgpack])

# For people who read the code: no file includes it.
custom_target('wire_structs',
  input: ['wire/structs.sh', 'wire/wire.h', '../../schemas/messages.def'],
  output: 'wire_structs.h', build_by_default: true,
  command: ['sh', '@INPUT0@', '@OUTPUT@', meson.project_source_root(), cc.cmd_array()])
