#!/usr/bin/env bash
# The tutorial's Python example runs in an empty directory after pip has installed the package into
# a venv: from the wheel, which brings all its libraries and their licences, and from a git URL. The
# package works beside pyzmq, and a type checker sees its types.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/pip.sh"

cd "$WORK" || exit
must python3 -m venv venv
python=$WORK/venv/bin/python
site=$("$python" -c 'import sysconfig; print(sysconfig.get_path("platlib"))')

# ---- the wheel ----

make_wheel
[[ $wheel == *-py3-none-manylinux_* ]] || fail "the wheel is named $wheel"
pip_install "$python" --no-index "$wheel"
run_example "$python"
loaded_from libapm2.so "$site/apm2"
# manylinux leaves these to the system. Debian 13's OpenSSL links zlib.
foreign=$(ldd "$site/apm2/libapm2.so" | grep -v "$site" |
    grep -vE 'vdso|ld-linux|lib(c|m|z|dl|rt|pthread|resolv|gcc_s|stdc\+\+)\.so')
[[ -z $foreign ]] || fail "the wheel needs from the system: $foreign"
for library in "$site"/apm2.libs/*; do
    [[ ! $library =~ libpq|systemd|microhttpd|yaml ]] || fail "the wheel contains $library"
    grep -q "^${library##*/}: apt-get source" "$site"/apm2-*/licenses/bundled/SOURCES ||
        fail "no source is named for $library"
done
must grep -q GPL "$site"/apm2-*/licenses/bundled/libzmq5.copyright

"$root/scripts/python-tool" mypy --strict --python-executable "$python" \
    "$E2E_HERE/python/typed_program.py" >out 2>&1 || fail "mypy: $(head -n 3 out)"

# The program's own sockets are not filtered: they send messages of several parts.
pip_install "$python" --only-binary=:all: pyzmq==27.3.0
run_example "$python" '
import zmq, apm2
context = zmq.Context()
server, client = context.socket(zmq.PULL), context.socket(zmq.PUSH)
server.bind("tcp://'"$E2E_NET"'.200:*")
client.connect(server.last_endpoint)
client.send_multipart([b"a", b"b"])
assert server.recv_multipart() == [b"a", b"b"]'

# ---- from git ----

must "$python" -m pip uninstall --yes apm2
make_repository
pip_install "$python" "git+file://$repository"
run_example "$python"
loaded_from libapm2.so "$site/apm2"

mkdir no-packages
PKG_CONFIG_LIBDIR=$WORK/no-packages "$python" -m pip install "$repository" >out 2>&1 &&
    fail "it builds without any library"
grep -q 'apt install pkg-config .*libzmq3-dev' out || fail "missing packages: $(tail -n 20 out)"
pass
