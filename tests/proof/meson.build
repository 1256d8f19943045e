verify_pipe = executable('verify_pipe', 'verify_pipe.c', include_directories: root_inc,
  dependencies: platform_dep)
test('proof_python', find_program('test_proofs.py'), depends: verify_pipe, suite: 'unit',
  timeout: hang_s, env: ['VERIFY_PIPE=' + verify_pipe.full_path()])
