apm2d_sources = []
foreach name : ['child.c', 'options.c', 'control.c', 'host.c', 'restart_policy.c', 'notify.c', 'process_table.c', 'process_table_read.c', 'spawn.c',
    'sandbox.c', 'watcher.c']
  apm2d_sources += files(name)
endforeach
apm2d_core = static_library('apm2d_core', apm2d_sources,
  override_options: lightly_optimised,
  include_directories: root_inc, dependencies: [platform_dep, jansson])
apm2d_dep = declare_dependency(link_with: apm2d_core, dependencies: [platform_dep, jansson])

apm2d = executable('apm2d', 'main.c',
  c_args: ['-DAPM2_VERSION="' + meson.project_version() + '"'],
  include_directories: root_inc, dependencies: apm2d_dep,
  install: true)
