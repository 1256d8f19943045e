subdir('pure')
subdir('platform/signature')
pure_dep = declare_dependency(link_with: [common_pure, common_signature],
  include_directories: root_inc, dependencies: [sodium])
subdir('platform')
