# One target per file, by what it links. -Dfuzz=true (clang) builds them as fuzzers.
fuzz_targets = [
  [pure_dep, ['fuzz_frame.c', 'fuzz_message.c', 'fuzz_certificate.c', 'fuzz_bundle.c',
    'fuzz_client.c', 'fuzz_payload.c', 'fuzz_outcomes.c', 'fuzz_evidence.c', 'fuzz_feed.c',
    'fuzz_definition.c', 'fuzz_object.c', 'fuzz_stream.c', 'fuzz_report.c']],
  [core_dep, ['fuzz_safety.c', 'fuzz_intent.c']],
  [gateway_dep, ['fuzz_etcd.c', 'fuzz_oidc.c']],
  [node_dep, ['fuzz_read.c']],
  [replica_dep, ['fuzz_state.c']],
  [platform_dep, ['fuzz_event_json.c', 'fuzz_card.c', 'fuzz_genesis.c', 'fuzz_slot_file.c',
    'fuzz_key_file.c', 'fuzz_proof.c', 'fuzz_settings.c', 'fuzz_ssh.c', 'fuzz_text.c']],
]
# Compiled once for all targets: form.c expands every message, and is the slowest file of the tree.
fuzz_frame = static_library('fuzz_frame', 'fuzz.c', 'heap.c', 'form.c', '../support/wire_print.c',
  get_option('fuzz') ? 'engine.c' : 'replay.c',
  c_args: get_option('fuzz') ? ['-DAPM2_FUZZ_CLANG'] : unoptimised,
  include_directories: root_inc, dependencies: pure_dep)
foreach group : fuzz_targets
  foreach file : group[1]
    target = file.split('.')[0]
    name = target.substring(5)
    if get_option('fuzz')
      executable(target, file, link_whole: fuzz_frame, include_directories: root_inc,
        dependencies: group[0], link_args: ['-fsanitize=fuzzer'])
    else
      test(target,
        executable('replay_' + name, file, link_whole: fuzz_frame, include_directories: root_inc,
          dependencies: group[0]),
        args: [meson.current_source_dir() / 'corpus' / name], suite: 'unit', timeout: hang_s)
    endif
  endforeach
endforeach

executable('fuzz_seeds', 'seeds.c', 'seeds_epoch.c', 'seeds_evidence.c', include_directories: root_inc,
  c_args: unoptimised, dependencies: [core_dep, platform_dep])
