#!/usr/bin/env bash
# Running programs follow validators that move one after the other, also an idle one, one that is
# connected to the last of them alone, and one that cannot write its folder. When all move at once,
# the programs say what to type, and go on after `consensus find`. No file misleads them.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/followers.sh"

addresses_known_on() {
    jq -r '[.validators[].address] | join(" ")' "$1/validators.json"
}

followers_start n1
must apm2 lease issue primary --holder old --ttl 1h
standby_start primary

# ---- one after the other ----

mkdir idle/validators.json # not even root can replace this by a file
for n in 4 3 2 1; do
    set_address "n$n" "2$n"
    must apm2 --node "n$n" consensus change-address
done
followers_work moved
[[ $(addresses_known_on watch) == "$(echo "$E2E_NET".2{1,2,3,4})" ]] ||
    fail "the next program would look at $(addresses_known_on watch)"
lacks 'too few validators answer' standby.err watch.err write.err || fail "a move was an outage"
on_host idle consensus find "$E2E_NET.21" >said 2>&1 && fail "find succeeds without a file"
grep -q 'a copy of the genesis file' said || fail "a folder that cannot be written: $(<said)"
rmdir idle/validators.json

# ---- all at once ----

for n in 1 2 3 4; do
    must apm2 --node "n$n" service stop
    set_address "n$n" "3$n"
done
followers_complain 'connection refused'
# The command waits for the node to take part, so all four run side by side.
moved=()
for n in 1 2 3 4; do
    apm2 --node "n$n" service start >said 2>&1
    follow "move$n" "$APM2_BIN" --cluster "$DIR" --node "n$n" consensus change-address "${moved[@]}"
    wait_until 30 "n$n has a new card" grep -q 'from now on' "move$n.out"
    moved=("n1=$E2E_NET.31")
done
wait_until 60 "all four work" all_healthy
must apm2 lease release primary --now
find_on_all_hosts "$E2E_NET.33"
wait_until 30 "the standby takes the lease" test -e primary
grep -q 'the validators answer again' standby.err || fail "the standby: $(<standby.err)"
followers_work found

# ---- a file with old addresses, and one with validators that nobody can prove ----

jq --slurpfile old "$DIR/genesis.json" '.validators = $old[0].validators' watch/validators.json \
    >stale.json
mv stale.json watch/validators.json
for n in 1 2 3 4; do
    must apm2 consensus keygen --output "stranger$n.pem" --id "n$n" --address "$E2E_NET.4$n"
done
jq -s '.[0] + {epoch: 9, validators: .[1:]}' write/validators.json stranger?.card.json >forged.json
mv forged.json write/validators.json
must apm2 --node n2 service stop consensus # a program that misses a validator reads the file
sleep 3
followers_work misled

# ---- another cluster at the old addresses ----

follow other python3 -m other_cluster "$E2E_NET.31" "$(field n1 chain_id)" \
    "$E2E_NET".{1,2,3,4}
new_host lost
began_s=$SECONDS
follow lost "$APM2_BIN" --cluster lost/genesis.json lease hold --wait free -- true
wait_until 30 "the standby names the cause" has_said lost 'a node of another cluster answers'
n_greetings=$(wc -l <other.out)
((n_greetings <= 4 * 2 * (SECONDS - began_s + 1))) || fail "it has fetched $n_greetings greetings"
must on_host lost consensus find "$E2E_NET.31"
wait "${follower_pid[lost]}" || fail "after find: $(<lost.err)"
pass
