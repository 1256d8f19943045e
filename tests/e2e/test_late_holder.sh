#!/usr/bin/env bash
# A write, renewal or release that comes late does not act on the successor's grant, although it
# names no grant, and both runs have the same holder, user, key and login session.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"
. "$(dirname "$0")/python.sh"

cd "$WORK" || fail "cannot enter $WORK"
must apm2 schema register session --prefix runs/
export PATH=${APM2_BIN%/*}:$PATH

# All that a holder can do to the lease on $1, a line each.
acts() {
    printf '%s\n' "lease renew $1 --ttl 2h" "lease renew $1 --ttl 2h --holder me" \
        "object put $1/address here --lease $1" \
        "object change {\"put\":{\"$1/port\":\"1\"}} --lease $1" \
        "object step runs/$1 SessionStarted {\"agent\":\"a\"} --lease $1" \
        "lease release $1 --holder me --now" "lease release $1"
}

take_away() { # RESOURCE
    XDG_STATE_HOME=$WORK/operator must apm2 lease release "$1" --holder me --now
}

# The script `run` types each line that `tell` gives it.
coproc run {
    trap - EXIT
    while read -ra words; do
        apm2 "${words[@]}" >out 2>said </dev/null
        echo $?
    done
}

tell() { # CODE LINE
    local code
    echo "$2" >&"${run[1]}"
    read -r code <&"${run[0]}"
    [[ $code == "$1" ]] || fail "$2: exit $code instead of $1: $(<said)"
}

# Each act is refused, and the successor's lease is as it was granted.
all_refused() { # RESOURCE
    local line
    while read -r line; do
        tell 1 "$line"
        says LEASE_LOST
    done < <(acts "$1")
    is_untouched "$1"
}

is_untouched() { # RESOURCE
    expect 0 apm2 lease get "$1" --json
    shows '.leases[0] | .holder == "me" and .renewals == 0'
    expect 0 apm2 object list --lease "$1" --json
    shows '.objects == []'
}

# ---- a script whose lease has ended, or that has released it already ----

tell 0 "lease issue lost --holder me --ttl 1h"
take_away lost
must apm2 lease issue lost --holder me --ttl 1h
all_refused lost

tell 0 "lease issue twice --holder me --ttl 1h"
tell 0 "lease release twice"
must apm2 lease issue twice --holder me --ttl 1h
all_refused twice

# ---- two grants to one script: nothing tells which one is meant ----

tell 0 "lease issue both --holder me --ttl 1h"
take_away both
tell 0 "lease issue both --holder me --ttl 1h"
all_refused both

# ---- a script needs no option for its own grant, also after one that it knows to have ended ----

take_away lost
tell 0 "lease issue lost --holder me --ttl 1h"
while read -r line; do
    tell 0 "$line"
done < <(acts lost | head -n 6)
expect 1 apm2 lease get lost

# ---- the job of `lease hold`, in a shell and in Python ----

cat >job <<'END'
put='import apm2; apm2.connect().objects.put("held/python", "1", lease="held", timeout=None)'
apm2 object put held/shell 1 --lease held && python3 -c "$put" || exit 9
XDG_STATE_HOME=$PWD/operator apm2 lease release held --holder me --now || exit 9
apm2 lease issue held --holder me --ttl 1h || exit 9
! python3 -c "$put" || exit 8
while read -ra words; do
    ! apm2 "${words[@]}" </dev/null || exit 8
done <lines
END
acts held >lines
expect 0 apm2 lease hold held --holder me --ttl 1h -- bash job
(($(grep -c LEASE_LOST said) >= 8)) || fail "the job was told: $(<said)"
is_untouched held
pass
