console_files = [
  'index.html', 'console.css', 'icon.svg', 'main.js', 'account.js', 'address.js', 'api.js',
  'command.js', 'dom.js', 'parts.js', 'history.js', 'approvals.js', 'capabilities.js', 'leases.js',
  'objects.js', 'observations.js', 'file.js', 'names.js', 'types.js', 'vote.js',
]
rows = ''
foreach name : console_files
  rows += '{"@0@", @1@, sizeof(@1@) - 1},\n'.format(name,
    embedded_file.format('services/gateway/console/files' / name))
endforeach
gateway_api_sources += files('console.c', 'refusal_page.c')
gateway_api_sources += configure_file(input: embedded_template, output: 'console_files.c',
  configuration: {'header': 'services/gateway/console/console.h',
    'definitions': 'const struct console_file console_files[] = {\n@0@{}};'.format(rows)})
