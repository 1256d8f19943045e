schema_judge = executable('schema_judge', 'judge.c', include_directories: root_inc,
  dependencies: platform_dep)
foreach name : ['official_suite', 'properties']
  test('schema_' + name, find_program(name + '.py'), depends: schema_judge, suite: 'unit',
    timeout: hang_s, env: ['SCHEMA_JUDGE=' + schema_judge.full_path(), 'PYTHONDONTWRITEBYTECODE=1'])
endforeach
test('schema_translation', find_program('translation.py'), depends: apm2, suite: 'unit',
  timeout: hang_s, env: ['APM2_BIN=' + apm2.full_path()])
