#!/usr/bin/env bash
# The commands of docs/http-api.md work as they stand. Its programs in Go and JavaScript lead one
# after the other with rising tokens, although their first gateway is down, and the follower sees
# both although its gateway is killed. They also leave a silent gateway, and work with a slow one.
# GO_BIN and NODE_BIN name the tools.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

root=$(cd "$E2E_HERE/../.." && pwd)
examples=$root/docs/examples
PATH=$("$root/scripts/toolchain" go) || fail "Go cannot be had"
: "${GO_BIN:=go}" "${NODE_BIN:=node}"
for tool in "$GO_BIN" "$NODE_BIN"; do
    command -v "$tool" >/dev/null || skip "$tool is missing: scripts/packages web"
done

gateways_up

# ---- curl ----

mkdir "$WORK/page"
ln -s "$root/docs" "$WORK/page/docs"
{
    echo "genesis=$DIR/genesis.json"
    # shellcheck disable=SC2016 # for the page's shell
    echo 'curl() { command curl --fail-with-body --noproxy "*" -m 60 "$@"; }'
    awk '/^```/ { is_inside = $0 == "```sh"; next } is_inside' "$root/docs/http-api.md" |
        sed "s|http://127.0.10.1:2379|$(gateway_url n1)|"
} >"$WORK/page/commands"
(cd "$WORK/page" && APM2_CLUSTER=$DIR PATH=${APM2_BIN%/*}:$PATH bash -euo pipefail commands) \
    >"$WORK/page.out" 2>&1 </dev/null || fail "a command of the page: $(tail -n 2 "$WORK/page.out")"
grep -q '^valid: the resource jobs/report' "$WORK/page.out" || fail "the page did not reach its end"

# ---- programs ----

has_followed() { # TEXT
    grep -qx "$1" "$WORK/followed"
}

must env GOCACHE="$root/build/go-cache" GOPROXY=off GOTOOLCHAIN=local CGO_ENABLED=0 \
    "$GO_BIN" build -o "$WORK/leader" "$examples/leader.go"
APM2_TOKEN=$(caller_add jobs)
APM2_GATEWAYS=http://$E2E_NET.11:2379,$(gateway_url n2)
export APM2_TOKEN APM2_GATEWAYS no_proxy='*'
gateway_start doomed "$E2E_NET.11"
"$NODE_BIN" "$examples/follow.mjs" >"$WORK/followed" 2>"$WORK/follow.err" &
at_exit kill $!
wait_until 60 "the follower's first line" has_followed 'nobody leads'
gateway_end "$GATEWAY_PID"

timeout 120 "$WORK/leader" ann >>"$WORK/steps" 2>"$WORK/ann.err" &
ann=$!
timeout 120 "$NODE_BIN" "$examples/leader.mjs" bob >>"$WORK/steps" 2>"$WORK/bob.err" ||
    fail "leader.mjs: $(tail -n 5 "$WORK/bob.err")"
wait "$ann" || fail "leader.go: $(tail -n 5 "$WORK/ann.err")"

leaders=$(awk '{ print $1 }' "$WORK/steps" | uniq -c | xargs)
[[ $leaders == '3 ann 3 bob' || $leaders == '3 bob 3 ann' ]] || fail "the leaders were: $leaders"
awk '{ print $NF }' "$WORK/steps" | sed -n '3,4p' | sort -cnu || fail "the tokens do not rise"
has_all() {
    [[ $(awk '{ print $1 }' "$WORK/followed" | xargs) == \
        "nobody ${leaders:2:3} nobody ${leaders:8} nobody" ]]
}
wait_until 60 "the follower has seen each change once" has_all

# ---- slow and silent gateways ----

tokens=()
for i in {1..13}; do
    must apm2 namespace create "case$i" --approve-with "$DIR"/t0/t0-{1,2,3}.pem --wait
    tokens+=("$(caller_add "case$i" --namespace "case$i" --prefix jobs/)")
done
gateway_start proxied "$E2E_NET.12"
gateway_start direct "$E2E_NET.13"
python3 "$E2E_HERE/silent_gateways.py" "$WORK/leader" "$NODE_BIN" "$examples" \
    "http://$E2E_NET".{12,13}:2379 "${tokens[@]}" >"$WORK/silent" 2>"$WORK/silent.err" ||
    fail "$(paste -sd ';' "$WORK/silent"): see $WORK/silent.err"
pass
