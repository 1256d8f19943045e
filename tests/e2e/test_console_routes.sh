#!/usr/bin/env bash
# Without a browser: a gateway serves each file of the console unchanged and under a strict policy,
# redirects, asks for credentials, and signs out. test_console.sh uses the pages in Chromium.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/gateway.sh"

cd "$WORK" || fail "cannot enter $WORK"
files=$E2E_HERE/../../services/gateway/console/files
url=http://$E2E_NET.11:2379
alice=(-u "alice:$(caller_add alice)")
gateway_start guarded "$E2E_NET.11"

has_header() { # PATTERN
    grep -qi "^$1" headers || fail "no header $1 in: $(<headers)"
}

declare -A type_of=([html]=text/html [css]=text/css [js]=text/javascript [svg]=image/svg+xml)
serves() { # PATH FILE
    gateway_expect 200 "$1" "$url$1" "${alice[@]}" -D headers
    cmp -s body "$2" || fail "$1 is not ${2##*/}"
    has_header "Content-Type: ${type_of[${2##*.}]}"
    has_header "Content-Security-Policy: default-src 'none';"
    has_header 'X-Frame-Options: DENY'
}
serves / "$files/index.html"
for file in "$files"/*; do
    serves "/console/${file##*/}" "$file"
done
gateway_expect 404 "a file that the console lacks" "$url/console/none.js" "${alice[@]}"
gateway_expect 405 "a POST" "$url/" "${alice[@]}" -d ''

for redirect in /console:./ /console/:../ /sign-in:./; do
    gateway_expect 302 "${redirect%:*}" "$url${redirect%:*}" "${alice[@]}" -D headers
    grep -qixF "Location: ${redirect#*:}"$'\r' headers || fail "${redirect%:*}: $(<headers)"
done

for path in / /sign-in /console/main.js; do
    gateway_expect 401 "$path without credentials" "$url$path" -D headers -H 'Accept: text/html'
    has_header 'WWW-Authenticate: Basic'
    has_header 'Content-Type: text/html'
done
gateway_expect 401 "a wrong token" "$url/" -u alice:wrong

# A browser forgets a password only when it is refused, and another one is taken.
gateway_expect 401 "signing out" "$url/console/sign-out" "${alice[@]}"
gateway_expect 200 "the password that replaces it" "$url/console/sign-out" -u signed-out:
gateway_expect 401 "the page after signing out" "$url/" -u signed-out:
pass
