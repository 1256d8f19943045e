project('apm2', 'c',
  version: '0.5.0',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: [
    'c_std=c2x', # C23, by the name that Debian 12's meson knows
    'buildtype=debugoptimized',
    'warning_level=2',
    'b_ndebug=false',
    'b_pie=true',
  ])

cc = meson.get_compiler('c')
# The fuzzers and the coverage of the core need clang.
if cc.version().version_compare(cc.get_id() == 'clang' ? '<22' : '<16')
  error('APM2 needs GCC 16 or later, but the C compiler is @0@ @1@. '.format(cc.get_id(), cc.version())
    + 'See docs/install.md, under "Toolchain" and "Python with pip".')
endif

# OpenSSF compiler hardening, and the warnings we care about (STYLE).
add_project_arguments('-D_GNU_SOURCE', '-pipe',
    '-Wconversion', '-Wshadow', '-Wstrict-prototypes', '-Wmissing-prototypes', '-Wvla',
    '-Wundef', '-Wformat=2', '-Wimplicit-fallthrough',
    '-fvisibility=hidden', '-fstack-protector-strong', '-fno-strict-overflow',
    '-fno-delete-null-pointer-checks', '-fstack-clash-protection', '-ftrivial-auto-var-init=zero',
    cc.get_supported_arguments('-fcf-protection=full'), # only on x86
  language: 'c')
# Not asked of the compiler: it would be asked for each word alone, and say no.
add_project_arguments('-include', meson.current_source_dir() / 'common/pure/base/banned.h', language: 'c')
if get_option('b_sanitize') == 'none' and get_option('buildtype') != 'debug'
  # Ubuntu's compilers define it already.
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=3', language: 'c')
endif
add_project_link_arguments(cc.get_supported_link_arguments([
    '-Wl,-z,relro', '-Wl,-z,now', '-Wl,-z,noexecstack', '-Wl,--as-needed',
    '-Wl,--build-id', # Debian's packages of debug symbols need it, and not every GCC adds it
  ]), language: 'c')

root_inc = include_directories('.')

# meson includes this header by its bare name, so editors need its folder.
# clang would refuse it after an update of the system's headers, which ninja does not notice.
precompiled = cc.get_id() == 'gcc' ? meson.current_source_dir() / 'common/precompiled.h' : []
add_project_arguments('-idirafter' + meson.current_source_dir() / 'common', language: 'c')
# For code that mostly waits for people or sockets. It compiles a quarter faster.
lightly_optimised = get_option('optimization') == '2' ? ['optimization=1'] : []

# pip builds the client library alone (pyproject.toml). It names all missing packages at once.
is_python_package = get_option('python_package')
if is_python_package
  missing = []
  foreach name, package : {'libsodium': 'libsodium-dev', 'libcrypto': 'libssl-dev',
      'libzmq': 'libzmq3-dev', 'jansson': 'libjansson-dev', 'msgpack-c msgpack': 'libmsgpack-dev'}
    if not dependency(name.split(), required: false).found()
      missing += package
    endif
  endforeach
  if missing.length() > 0
    error('building apm2 needs system packages that pkg-config does not find. On Debian, type: '
      + 'apt install pkg-config ' + ' '.join(missing))
  endif
endif

sodium = dependency('libsodium')
crypto = dependency('libcrypto') # encrypted key files
zmq = dependency('libzmq')
msgpack = dependency('msgpack-c', 'msgpack') # renamed in version 6
jansson = dependency('jansson')
threads = dependency('threads')
math = cc.find_library('m')
if is_python_package
  subdir('common')
  subdir('services/libapm2')
  subdir_done()
endif
pq = dependency('libpq')
yaml = dependency('yaml-0.1')
microhttpd = dependency('libmicrohttpd')
gnutls = dependency('gnutls')
# Only its header: common/platform/net/http_client.c loads the library when it needs it.
curl = dependency('libcurl').partial_dependency(compile_args: true, includes: true)
nghttp2 = dependency('libnghttp2')
zlib = dependency('zlib')
protobuf_c = dependency('libprotobuf-c')
systemd = dependency('libsystemd')
check = dependency('check', required: get_option('tests'))
czmq = dependency('libczmq', required: get_option('tests'))

subdir('common')
subdir('services')
install_data('deploy/systemd/apm2d.service', 'deploy/systemd/apm2@.service',
  'deploy/systemd/apm2-backup.service', 'deploy/systemd/apm2-backup.timer',
  'deploy/systemd/apm2-backup-copy.service',
  'deploy/systemd/apm2-restore.service', 'deploy/systemd/apm2-restore.path',
  'deploy/systemd/apm2-verify.service', 'deploy/systemd/apm2-verify.timer',
  'deploy/systemd/apm2-gateway.service', install_dir: 'lib/systemd/system')
if get_option('tests')
  subdir('tests')
endif
