# For the tests' own code, which takes longer to optimise than to run. The product stays optimised.
unoptimised = ['-O0', '-U_FORTIFY_SOURCE']
if get_option('b_sanitize') != 'none'
  unoptimised += '-fno-sanitize=undefined' # it would double the time to compile a test
endif
# Where it is installed, gold links the many test programs in half the time.
quick_linker = cc.get_supported_link_arguments('-fuse-ld=gold')

# It only catches a hang. Check's own limit comes first, and names the test.
hang_s = 4 * cc.get_define('PATIENCE_S', prefix: '#include "tests/support/patience.h"',
  include_directories: root_inc, dependencies: check).to_int()
# The suite `timed` holds the claims that need a real clock. Only the campaign runs it.
timed_env = ['TIMED_TESTS=1']

quick_check = declare_dependency(dependencies: check, link_args: '-Wl,--wrap=_mark_point',
  link_with: static_library('sampled_marks', 'support/sampled_marks.c'))

wire_print_dep = declare_dependency(dependencies: pure_dep,
  link_with: static_library('wire_print', 'support/wire_print.c',
    include_directories: root_inc, dependencies: pure_dep))

subdir('oracle/observations')
subdir('unit')
subdir('fuzz')
subdir('proof')
subdir('signature')
subdir('schema')
subdir('sim')
subdir('exchange')
subdir('integration')
subdir('bench')
subdir('crash')
subdir('e2e')
subdir('sanitized')
subdir('oracle')
subdir('whole')
subdir('released')
