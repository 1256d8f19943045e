# Each API's folder adds its sources to gateway_api_sources, and its row to `apis` in main.c.
gateway_api_sources = []
subdir('console')
subdir('etcd')
subdir('native')

# Everything but main: unit tests link the same archive.
gateway_deps = [apm2_client_dep, platform_dep, gnutls, nghttp2, etcd_messages_dep]
gateway_core = static_library('gateway_core', gateway_api_sources,
  'server/admission_caller.c', 'server/admission_site.c', 'server/answer.c', 'server/backlog.c',
  'server/caller.c', 'server/callers.c', 'server/connection.c', 'server/connections.c',
  'server/exchange.c', 'server/handshakes.c', 'server/listeners.c', 'server/pending.c',
  'server/probe.c', 'server/request.c', 'server/router.c', 'server/server.c', 'server/stream.c',
  'server/renewal.c', 'server/tls.c', 'server/url.c',
  'server/grpc.c', 'server/http2.c', 'server/protocol.c',
  c_args: ['-DAPM2_VERSION="' + meson.project_version() + '"'],
  c_pch: precompiled,
  include_directories: root_inc, dependencies: gateway_deps)
gateway_dep = declare_dependency(link_with: gateway_core, dependencies: gateway_deps,
  include_directories: root_inc)

apm2_gateway = executable('apm2-gateway', 'main.c',
  include_directories: root_inc, dependencies: gateway_dep, install: true)
