#!/usr/bin/env bash
# The client library from C and from Python, as the manual and its example show: a lease keeps
# others out while it is renewed, its successor has a higher token, and a repeat takes effect once.
# Nobody can pose as a node to it.
. "$(dirname "$0")/lib.sh"

source=$E2E_HERE/../../services/libapm2
built=$(cd "$(dirname "$APM2_BIN")/../libapm2" && pwd)
export LD_LIBRARY_PATH=$built APM2_LIBRARY=$built/libapm2.so.0 PYTHONPATH=$source/python
export PYTHONDONTWRITEBYTECODE=1 APM2_KEY=$DIR/operator.pem

cc -Wall -Werror -I "$source" -o "$WORK/lease" "$source/examples/lease.c" -L "$built" -lapm2 ||
    fail "the example does not compile"
"$WORK/lease" "$DIR/genesis.json" "$APM2_KEY" >"$WORK/out" 2>&1 ||
    fail "the example: $(cat "$WORK/out")"

cat >"$WORK/rotate" <<END
#!/bin/sh
"$APM2_BIN" --cluster "$DIR" key rotate --key "$WORK/actor.pem" --output "$WORK/new.pem" &&
    mv "$WORK/new.pem" "$WORK/actor.pem"
END
cat >"$WORK/release" <<END
#!/bin/sh
apm2() { "$APM2_BIN" --cluster "$DIR" "\$@" --key "$WORK/actor.pem"; }
apm2 lease release "\$1" --lease-id "\$(apm2 lease get "\$1" --json | jq -r '.leases[0].id')"
END
cat >"$WORK/rotate-only" <<END
#!/bin/sh
"$APM2_BIN" --cluster "$DIR" key rotate --key "$WORK/actor.pem" --output "$WORK/new.pem"
END
cat >"$WORK/wait" <<END
#!/bin/sh
exec "$APM2_BIN" --cluster "$DIR" lease hold "\$1" --wait -- true
END
chmod +x "$WORK/rotate" "$WORK/rotate-only" "$WORK/release" "$WORK/wait"
at_exit rm -f "$WORK/actor.pem" "$WORK"/posed{1..4}.pem
apm2 key new --output "$WORK/actor.pem" >/dev/null
apm2 capability grant "library-$$" --grantee "$WORK/actor.pem" --right 'lease/*' >/dev/null
export WORK
APM2_CLUSTER=$DIR/genesis.json timeout 120 python3 - >"$WORK/out" 2>&1 <<'PYTHON' ||
import apm2, itertools, os, subprocess, time

work = os.environ["WORK"]
TTL = 9  # outlasts a stall of 6 s

def until(condition, what):
    end = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < end, what
        time.sleep(0.1)

def expiry(resource):
    return other.ask("leases", resource=resource)["leases"][0]["expires_ms"]

with apm2.connect(ttl=TTL) as session, apm2.connect() as other, \
        apm2.connect(key=f"{work}/actor.pem", ttl=TTL) as rotating:
    waited = other.lease("library/waited")
    waiter = subprocess.Popen([f"{work}/wait", "library/waited"])
    mine = rotating.lease("library/rotating")
    first = session.lease("library/a", holder="one")
    many = [session.lease(f"library/{i}") for i in range(20)]
    outlived = time.monotonic() + TTL + 1
    # An invalid name is refused. It must not stand for another lease, or for all.
    for call, name in (other.holder, "x" * 300), (other.holder, "x\0y"), (other.lease, "x\0y"):
        try:
            raise SystemExit(f"{name!r} gives {call(name)}")
        except apm2.Error as error:
            assert error.name == "BAD_INPUT", error
    assert other.holder("library/a") == "one"
    try:
        other.lease("library/a", wait=0)
        raise SystemExit("the lease was given twice")
    except apm2.Error as error:
        assert error.name == "LEASE_CONFLICT", error
    subprocess.run([f"{work}/rotate"], check=True)
    by_the_old_key = expiry("library/rotating")
    until(lambda: expiry("library/rotating") > by_the_old_key, "the new key renews nothing")
    mine.check()
    subprocess.run([f"{work}/release", "library/rotating"], check=True)
    try:
        mine.check()
        raise SystemExit("a lease that was released is in force")
    except apm2.Error as error:
        assert error.name == "LEASE_LOST", error
    # Nobody else gets what was released for it, before it can know.
    mine = rotating.lease("library/recalled")
    unasked = rotating.lease("library/unasked")
    subprocess.run([f"{work}/release", "library/unasked"], check=True)
    subprocess.run([f"{work}/release", "library/recalled"], check=True)
    while mine.seconds_left > 0:
        is_free = other.holder("library/recalled") is None
        assert not is_free or mine.seconds_left == 0, "free while it is in use"
        time.sleep(0.1)
    until(lambda: other.holder("library/unasked") is None, "a recalled lease does not end")
    assert unasked.seconds_left == 0, "the first answer after a pause is out of date"
    rotating.lease("library/rotating").release()
    # A release that is refused, or reaches nobody, is made up for: else the session would keep the
    # lease for as long as it lives.
    kept, mine = rotating.lease("library/kept"), rotating.lease("library/rotating")
    subprocess.run([f"{work}/rotate-only"], check=True)
    try:
        mine.release()
        raise SystemExit("a key that was replaced has released a lease")
    except apm2.Error:
        os.rename(f"{work}/new.pem", f"{work}/actor.pem")
    until(lambda: other.holder("library/rotating") is None, "a lease that nobody holds is kept")
    assert kept.seconds_left > 0
    time.sleep(max(0, outlived - time.monotonic()))  # only renewals can have kept these
    assert first.seconds_left > 0 and many[-1].seconds_left > 0
    assert other.holder("library/a") == "one"
    first.release()
    second = other.lease("library/a", holder="two", wait=5)
    assert second.token > first.token
    record = next(other.follow(second.token))
    assert record["event"]["payload"]["holder"] == "two", record
    closing = time.monotonic()
    session.close()  # drops its others, and waits 2 s for that
    assert time.monotonic() - closing >= 2 or other.holder("library/3") is None
    assert many[3].seconds_left == 0  # and asking does no harm
    # A waiter that has waited all this time has not filled the ledger with requests in vain.
    waited.release()
    assert waiter.wait(20) == 0
    records = other.lease("library/end").token - waited.token
    in_vain = [r for r in itertools.islice(other.follow(waited.token), records)
               if r["event"]["type"] in ("LeaseConflict", "LeaseAwaited")
               and r["event"]["payload"]["resource"] == "library/waited"]
    assert len(in_vain) == 1, in_vain
with apm2.lease("library/b") as lease:
    assert lease.token > second.token
PYTHON
    fail "Python: $(tail -n 1 "$WORK/out")"

# One session with capabilities of two givers: neither ends what the other allows.
at_exit rm -f "$WORK/both.pem" "$WORK/giver.pem"
for name in both giver; do
    must apm2 key new --output "$WORK/$name.pem"
done
must apm2 capability grant "db-$$" --grantee "$WORK/both.pem" --right 'lease/*' \
    --prefix "db$$/" --leases-max 4
must apm2 capability grant "giver-$$" --grantee "$WORK/giver.pem" --right '*/*' \
    --prefix "jobs$$/"
must apm2 capability grant "jobs-$$" --grantee "$WORK/both.pem" --right 'lease/*' \
    --key "$WORK/giver.pem"
APM2_CLUSTER=$DIR APM2_KEY=$WORK/both.pem timeout 60 \
    python3 - "$$" "$APM2_BIN" "$WORK/giver.pem" >"$WORK/out" 2>&1 <<'PYTHON' ||
import apm2, subprocess, sys, threading

n, command, giver = sys.argv[1:]
with apm2.connect() as session:
    job = session.lease(f"jobs{n}/1")
    held = [session.lease(f"db{n}/{i}") for i in range(3)]
    subprocess.run([command, "capability", "revoke", f"jobs-{n}", "--release-leases",
                    "--key", giver], check=True)
    with apm2.connect(key=giver) as givers:
        assert givers.holder(f"jobs{n}/1") is None
    for lease in held:
        lease.check()
# Each next session has the whole share again.
for round in range(4):
    with apm2.connect() as session:
        held = [session.lease(f"db{n}/{round}/{i}") for i in range(3)]

def watch(lease):
    while lease.seconds_left > 0:
        pass

# Threads share a lease.
with apm2.connect() as session:
    for round in range(20):
        lease = session.lease(f"db{n}/shared")
        threads = [threading.Thread(target=task, args=[lease])
                   for task in (watch, apm2.Lease.release, apm2.Lease.release)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
PYTHON
    fail "two givers: $(tail -n 1 "$WORK/out")"

cards=()
for i in 1 2 3 4; do
    apm2 consensus keygen --output "$WORK/posed$i.pem" --address "$E2E_NET.20$i" >/dev/null
    cards+=(--card "$WORK/posed$i.card.json")
done
apm2 consensus genesis create --output "$WORK/posed.json" --name posed "${cards[@]}" \
    --t0-key "$WORK/actor.pem" --threshold 1 --actor-key "$WORK/actor.pem" >"$WORK/out" 2>&1 ||
    fail "no genesis of another cluster: $(cat "$WORK/out")"
timeout 30 python3 "$E2E_HERE/false_node.py" "$WORK/posed.json" >"$WORK/out" 2>&1 ||
    fail "a false node: $(tail -n 1 "$WORK/out")"

# From two hosts, and once more: one lease, one answer.
for node in n1 n2 n3; do
    apm2 --node $node lease issue library/once/$$ --holder h --ttl 600s --request-id "job $$" \
        --json 2>&1 | jq -r .lease_id
done >"$WORK/ids"
[[ $(sort -u "$WORK/ids" | wc -l) == 1 ]] || fail "a repeated request: $(paste -sd ' ' "$WORK/ids")"
apm2 lease issue library/other/$$ --holder h --ttl 600s --request-id "job $$" >"$WORK/out" 2>&1 &&
    fail "another event was taken for the repeat of a request"

# Exit 0 means: you hold it now.
apm2 lease release library/once/$$ >/dev/null || fail "library/once/$$ is not released"
apm2 lease issue library/once/$$ --holder other --ttl 600s >/dev/null
apm2 lease issue library/once/$$ --holder h --ttl 600s --request-id "job $$" >"$WORK/out" 2>&1 &&
    fail "a repeated request is told that it holds what another has"
grep -q LEASE_LOST "$WORK/out" || fail "a repeated request after its lease: $(cat "$WORK/out")"
pass
