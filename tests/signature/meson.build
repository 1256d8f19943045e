# The tests choose k, and stand in for a libsodium that accepts more.
forge = static_library('forge', 'forge.c', include_directories: root_inc, dependencies: pure_dep)
chosen_challenge = '-Wl,--wrap=crypto_core_ed25519_scalar_reduce'

differential = executable('differential', 'differential.c', 'field_cases.c', 'point_cases.c',
  'signature_cases.c', include_directories: root_inc, link_with: forge, link_args: chosen_challenge,
  dependencies: [pure_dep, crypto])
test('ed25519_differential', differential, suite: ['unit', 'pure'], timeout: hang_s)
alias_target('pure_tests', pure_programs, differential)

foreach name : ['key_tables', 'sig_check']
  test(name, executable('test_' + name, 'test_@0@.c'.format(name), c_args: unoptimised,
      include_directories: root_inc, link_with: forge, dependencies: [pure_dep, check, threads],
      link_args: name == 'sig_check' ? ['-Wl,--wrap=crypto_sign_verify_detached']
        : ['-Wl,--wrap=curve_add', '-Wl,--wrap=curve_double',
           '-Wl,--wrap=curve_multiples']),
    suite: 'unit', timeout: hang_s)
endforeach
