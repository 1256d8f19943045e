# The guard compiles these itself. They are built here so that the compiler's warnings and
# clang-tidy see them.
shared_module('shifted_clock', 'programs/shifted_clock.c')
foreach name : ['client.c', 'calls.c', 'reports.c', 'refusal.c', 'worker.c']
  executable(name.split('.')[0], 'programs' / name, link_with: libapm2,
    include_directories: include_directories('../../services/libapm2'))
endforeach
