#!/usr/bin/env bash
# `node can-stop` notices a validator that has only just stopped. A client submits a change that was
# approved elsewhere. Services work with an apm2d each and with lent sockets, as in containers.
# shellcheck disable=SC2317 # functions are called by wait_until
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/expect.sh"

cd "$WORK" || fail "cannot enter $WORK"
# The first probes of a new cluster may not name all links yet.
knows_all_links() {
    apm2 --node n1 consensus validators --json | jq -e 'all(.validators[]; .can_stop)' >/dev/null
}
wait_until 30 "n1 knows all links" knows_all_links
expect 0 apm2 --node n1 node can-stop --json
shows '.node == "n1" and .can_stop and .others_working == 3'
must apm2 service stop --node n4
expect 2 apm2 --node n1 node can-stop --json
shows '.can_stop == false and .quorum_met and .missing == ["n4"]'
expect 69 apm2 --node n4 node can-stop

apm2d=$(dirname "$APM2_BIN")/../apm2d/apm2d
[[ -x $apm2d ]] || apm2d=$(dirname "$APM2_BIN")/apm2d
export APM2_SOCKET_LENDER=$WORK/lender.sock
pids=()
for service in consensus anti-entropy schema-registry byzantine-monitor metrics-exporter; do
    "$apm2d" --config "$DIR/n4/apm2.yaml" --service "$service" >"$service.log" 2>&1 &
    pids+=($!)
done
at_exit kill "${pids[@]}"
wait_until 30 "no start without the lender" grep -q start_failed consensus.log
"$apm2d" --lend-sockets "$APM2_SOCKET_LENDER" &
at_exit kill $!
unset APM2_SOCKET_LENDER
wait_until 60 "n4 healthy" is_healthy n4
! grep -q 'what=\(consensus\|migrate\)' anti-entropy.log || fail "an apm2d runs other services"

cp "$DIR/genesis.json" .
submit=("$APM2_BIN" --cluster "$WORK/genesis.json" governance submit change.json
    --key "$DIR/operator.pem")
expect 0 apm2 governance set-parameter leases_max=2000000 --json
must apm2 governance show "$(jq -r .id out)" --output change.json
for key in "$DIR"/t0/t0-[123].pem; do
    ! "${submit[@]}" 2>said || fail "a change without enough approvals was submitted"
    says 'lacks approvals'
    must apm2 governance sign change.json --key "$key"
done
expect 0 "${submit[@]}"
expect 0 apm2 governance parameters --json
shows '.parameters.leases_max == 2000000'
kill "${pids[@]}"
wait "${pids[@]}"
pass
