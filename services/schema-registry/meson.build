schema_registry_parts = static_library('schema_registry_parts', 'catalogue.c', 'store_pg.c',
  include_directories: root_inc, dependencies: platform_dep)
schema_registry_dep = declare_dependency(link_with: schema_registry_parts, dependencies: platform_dep)

apm2_schema_registry = executable('apm2-schema-registry',
  'main.c', 'follower.c', 'keeper.c', 'queries.c', 'registry.c',
  include_directories: root_inc, dependencies: schema_registry_dep, install: true)
