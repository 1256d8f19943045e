# For tables of files. embedded_file.format(PATH) is a C expression for the bytes of that file of the
# repository, with a zero after them. configure_file() puts a table into embedded_template.
embedded_file = '(const unsigned char[]){\n#embed "' + meson.project_source_root() + '/@0@"\n, 0}'
embedded_template = files('embedded.c.in')

subdir('pure')
subdir('platform/signature')
pure_dep = declare_dependency(link_with: [common_pure, common_signature],
  include_directories: root_inc, dependencies: [sodium])
subdir('platform')
