# It goes into every process of a test, also into those that have no sanitizer.
shared_module('witness', 'witness.c', 'handovers.c', override_options: ['b_sanitize=none'],
  c_args: '-U_FORTIFY_SOURCE', # it would define recv in a header
  dependencies: [meson.get_compiler('c').find_library('dl'),
    sodium.partial_dependency(compile_args: true, includes: true),
    zmq.partial_dependency(compile_args: true, includes: true)])
