# An archive of its own: pure code links it in the way that it links libsodium.
common_signature = static_library('common_signature', 'edge_cases.c', 'key_tables.c', 'sig_check.c',
  include_directories: root_inc, dependencies: [sodium, threads])
