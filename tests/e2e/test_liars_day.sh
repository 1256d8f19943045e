#!/usr/bin/env bash
# A liar's day: one of four validators plays all tricks that we have, in random order, under load.
# At the end nothing acknowledged is lost, what can be proved is proved against the liar, nobody
# else is accused, and the load went on.
#
# Until noon its real services are there, and say other things than they should (crooked.c). Then it
# says what no such service would. Its own would not sign again afterwards: they find signatures
# newer than theirs.
#
# In full: LIARS_DAY_S=1200 tests/e2e/run liars_day
# shellcheck disable=SC2317 # functions are called by their names in `tricks`
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/crooked.sh"

day_s=${LIARS_DAY_S:-$(small_or_full 30 1200)}
calm_s=$((day_s / 8 > 10 ? day_s / 8 : 10))
seed=${E2E_SEED:-$RANDOM}
RANDOM=$seed
liar=n4
HONEST=(n1 n2 n3)
# In a short day a single trick weighs much.
rate_min_percent=$((day_s >= 600 ? 70 : 30))
trick_s=4
# Half of stall_timeout, then backoff_max; the schedule may name the liar once more.
replaced_max_s=8
# A slow leader may finish a batch of the load just in time: then its clock starts anew, once.
batch=200
batch_s=5
deaf_s=5 # enough for twice as much, if nothing bounded it
kept_max_kib=32768
leases_max=100
built=$(dirname "$APM2_BIN")/../../tests/e2e

start_with_liar "$liar"

# ---- its part of the machine ----

# Each node has a quarter of the processors, as if it were a machine of its own. Where control
# groups cannot be made, the liar takes what it gets.
quarter=/sys/fs/cgroup/cpu/apm2-liar-$$
if mkdir "$quarter" 2>/dev/null; then
    echo $(($(nproc) * 100000 / 4)) >"$quarter/cpu.cfs_quota_us"
    at_exit rmdir "$quarter"
else
    quarter=
fi

confine() {
    local pid
    for pid in "$@"; do
        [[ -z $quarter ]] || echo "$pid" >"$quarter/tasks" 2>/dev/null
    done
}

confine_services() {
    # shellcheck disable=SC2046 # numbers
    confine $(pgrep -f "$DIR/$liar/")
}

# ---- tricks: each ends by itself ----

# Run as a part of the liar.
liars() {
    (
        confine "$BASHPID"
        exec "$@"
    )
}

tell() {
    HOSTILE_TERM=$(field n1 term) liars timeout -k 5 60 "$built/hostile" "$DIR/genesis.json" \
        "$DIR/$liar/keys/$liar.pem" "$@"
}

split_votes() {
    local term seq
    read -r term seq < <(query n1 "SELECT term, seq FROM block_v1 ORDER BY height DESC LIMIT 1" \
        -F ' ')
    tell split "$term" "$seq"
}

recorded() {
    query n1 "SELECT encode(bundles, 'hex') FROM block_v1 WHERE height = $1 AND n_bundles = 1"
}

false_data() {
    liars timeout 8 "$built/false_peer" "$DIR/genesis.json" "$DIR/$liar/keys/$liar.pem" "$1"
    [[ $? == 124 ]]
}

abuse() {
    local address=$E2E_NET.$((RANDOM % 3 + 1))
    liars timeout -k 5 40 "$built/abuser" "$RANDOM" 8 "$address" 9090 9091 9096
}

# As a client: with a small right it takes all that it can get, and without any it asks as much.
ask_as() {
    (
        confine "$BASHPID"
        apm2 --timeout 20s event submit "$WORK/greed" --key "$WORK/$1.pem" --bundle 100
    ) || true # what it holds in the end counts
}

fill_disks() {
    local i
    for i in 1 2 3 4 5 6 7 8; do
        head -c 40000 /dev/urandom | base64 -w 0 | jq -R . |
            apm2 --node "$liar" observe put - --trust-node --kind Junk || return
    done
}

# With its services: the honest ones lead it into temptation.
say() {
    echo "$1" >"$DIR/$liar/trick"
    apm2 consensus transfer-leadership --to "$liar" || true # refused if it is behind
    sleep "$trick_s"
    echo honest >"$DIR/$liar/trick"
}

is_replaced() {
    local now
    now=$(field n1 leader_id)
    [[ -n $now && $now != "$liar" ]]
}

# A leader that is there and serves hardly anybody: the others take the lead from it in time
# (TIMER 3 and TIMER 6).
lead() {
    local began limit_s=$((replaced_max_s + ${2:-0}))
    apm2 consensus transfer-leadership --to "$liar" || return 0 # it is behind, after other tricks
    began=$(now_ms)
    echo "$1" >"$DIR/$liar/trick"
    wait_until "$limit_s" "another leader than $liar, which plays $1" is_replaced
    echo "$1 $(($(now_ms) - began))" >>"$WORK/replaced"
    echo honest >"$DIR/$liar/trick"
}

# One request a block, and each block late.
lead_with_crumbs() {
    local conf=$DIR/$liar/apm2.yaml
    cp "$conf" "$WORK/liar.yaml"
    echo 'block_bundles: 1' >>"$conf"
    kill -HUP "$(service_pid "$liar" consensus)"
    lead late "$batch_s"
    cp "$WORK/liar.yaml" "$conf"
    kill -HUP "$(service_pid "$liar" consensus)"
}

# It takes whatever it is sent, and reads nothing.
freeze() {
    local pid
    pid=$(service_pid "$liar" consensus)
    kill -STOP "$pid"
    sleep "$trick_s"
    kill -CONT "$pid"
}

# What it asks for and does not read is not kept for it.
never_read() {
    local status kib_before kib
    status=/proc/$(service_pid n1 consensus)/status
    kib_before=$(awk '/^VmRSS:/ { print $2 }' "$status")
    echo 5 >"${status%status}clear_refs" # the peak counts from now on
    tell deaf "$deaf_s"
    kib=$(awk '/^VmHWM:/ { print $2 }' "$status")
    note "deaf: rss_kib=$kib_before..$kib"
    ((kib <= kib_before + kept_max_kib)) || fail "n1 kept $((kib - kib_before)) KiB for $liar"
}

tricks_with_services=("say mute" "say late" "say favour" "say deaf" "say storm" "say echo"
    "say garble" "say old" "say toil" "say forge" "say flaw" "say twins" "lead censor"
    lead_with_crumbs freeze abuse "ask_as guest" "ask_as stranger" fill_disks)
tricks_without=("tell equivocation" "tell lonely" "tell quorum_forgery" "tell invalid_signature"
    "tell replay 8" "tell flood $trick_s" "tell old_bundle $WORK/bundle" split_votes
    "false_data forge" "false_data withhold" "false_data drip" "false_data spoil" abuse
    "ask_as guest" "ask_as stranger" "tell rank_answers")

# play UNTIL_S TRICK...: all in turn, each time in another order.
play() {
    local end=$((start + $1)) trick i left=()
    shift
    while ((SECONDS < end)); do
        ((${#left[@]} > 0)) || left=("$@")
        i=$((RANDOM % ${#left[@]}))
        trick=${left[i]}
        left=("${left[@]:0:i}" "${left[@]:i+1}")
        echo "$(now_ms) ${trick/ $WORK*/}" >>"$WORK/tricks"
        $trick >>"$WORK/tricks.log" 2>&1 || fail "the trick '$trick' failed: see $WORK/tricks.log"
        n=$((n + 1))
    done
}

# ---- the day ----

# Events that became final per second, of load NAME over SECONDS.
rate() {
    jq -rs --argjson s "$2" 'map((.applied // 0) + (.rejected // 0)) | add / $s | round' \
        "$WORK/acks/$1"-*.json
}

# How long each trick was played and what the load got meanwhile, the most costly first.
print_costs() {
    find "$WORK/acks" -name 'day-*.json' -printf '%T@\n' | awk '{ printf "%.0f\n", $1 * 1000 }' |
        sort -n - "$WORK/tricks" | awk -v batch="$batch" -v calm="$calm_rate" '
            trick != "" { s[trick] += ($1 - last) / 1000; events[trick] += NF == 1 ? batch : 0 }
            { last = $1 }
            NF > 1 { trick = $2 (NF > 2 ? " " $3 : "") }
            END {
                for (t in s)
                    printf "%4.0f s lost in %3.0f s at %4.0f events/s: %s\n",
                        s[t] - events[t] / calm, s[t], events[t] / (s[t] + 0.001), t
            }' | sort -rn
}

confine_services
submit warm 300
height=$(apm2 lease issue old/bundle --holder h --ttl 5s --json | jq .height)
is_recorded() {
    [[ -n $(recorded "$height") ]]
}
wait_until 10 "block $height is in n1's ledger" is_recorded
printf '%b' "$(recorded "$height" | sed 's/../\\x&/g')" >"$WORK/bundle"

for name in guest stranger; do
    apm2 key new --output "$WORK/$name.pem" >/dev/null || fail "key new: exit $?"
done
apm2 capability grant guests --grantee "$WORK/guest.pem" --right 'lease/*' --prefix greed/ \
    --leases-max "$leases_max" >/dev/null || fail "grant: exit $?"
for ((i = 0; i < 1000; i++)); do
    printf '{"type":"LeaseIssued","namespace":"kernel","payload":%s}\n' \
        "{\"resource\":\"greed/$i\",\"holder\":\"x\",\"ttl_ms\":31536000000}"
done >"$WORK/greed"

start=$SECONDS
load_start calm "$batch" --window 16
gap_start # as in the day: asking for the height so often takes its part of the machine
sleep "$calm_s"
calm_gap=$(gap_stop)
load_stop calm
calm_rate=$(rate calm $((SECONDS - start)))

start=$SECONDS
load_start day "$batch" --window 16
gap_start
n=0
play $((day_s / 2)) "${tricks_with_services[@]}"
apm2 dev down "$liar" >"$WORK/down" 2>&1 || fail "dev down $liar: $(tail -n 1 "$WORK/down")"
never_read
play "$day_s" "${tricks_without[@]}"
gap=$(gap_stop)
load_stop day
day_rate=$(rate day $((SECONDS - start)))
print_costs >"$WORK/costs"
note "most costly: $(head -n 3 "$WORK/costs" | tr -s " " | paste -sd ";")"
[[ ! -e $WORK/replaced ]] || note "replaced after ms: $(paste -sd ' ' "$WORK/replaced")"
note "seed=$seed tricks=$n seconds=$((SECONDS - start)) gap_ms=$gap" \
    "gap_ms_before=$calm_gap events_per_s_before=$calm_rate meanwhile=$day_rate"

# ---- what became of it ----

# shellcheck disable=SC2034 # lib.sh asks these
NODES=("${HONEST[@]}")
assert_agreement
assert_nothing_lost
assert_accused_only "$liar"
n_leases=$(apm2 lease list --json |
    jq '[.leases[] | select(.resource | startswith("greed/"))] | length')
grep -q "ask_as guest" "$WORK/tricks" || leases_max=0
((n_leases == leases_max)) || fail "$liar's client holds $n_leases leases, not $leases_max"
if grep -q equivocation "$WORK/tricks"; then
    (($(apm2 consensus byzantine-evidence list --fault-type equivocation |
        jq '.evidence | length') > 0)) || fail "no equivocation is proved"
fi
((day_rate * 100 >= calm_rate * rate_min_percent)) ||
    fail "$calm_rate events/s without the lies, $day_rate with them"
pass
