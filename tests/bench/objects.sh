# shellcheck shell=bash disable=SC2154 # scripts/bench sets root build dir seconds runs
# scripts/bench --objects: puts beside etcd's, a typed step beside a lease event, and memory.

OBJECTS=65536

# objects_measure NAME SYSTEM EVENTS LOAD-OPTION...: a bundle makes 100 writes in all.
objects_measure() {
    local name=$1 system=$2 events=$3 before result
    shift 3
    before=$("${system}_ticks")
    result=$("${system}_load" "$events" --window 128 --seconds "$seconds" "$@") || result=
    [[ -n $result ]] || refuse "--objects: $name: not every write was applied"
    jq -c --arg name "$name" \
        --argjson us "$((($("${system}_ticks") - before) * 1000000 / ticks_per_s))" \
        '{$name, per_s: (.per_s * 100), cpu_us: ($us / .sent / 100)}' <<<"$result" |
        tee -a "$dir/objects" >&2
}

objects_memory_mb() { # FIELD
    awk -v field="$1:" '$1 == field { printf "%d", $2 * 1024 / 1e6 }' \
        "/proc/$(tr -dc 0-9 <"$dir/c/n4/run/apm2-consensus.lock")/status"
}

objects_memory() {
    local empty
    ours_begin
    empty=$(objects_memory_mb VmRSS)
    jq -cn --argjson n "$OBJECTS" 'range($n / 16) as $i | {type: "ObjectsChanged", payload:
        {changes: [range(16) | {name: "bench/\($i * 16 + .)", value: ("76" * 100)}]}}' |
        apm2 event submit - --bundle 4 --window 4 >&2
    printf 'memory of consensus\t%s MB empty, %s MB with %s objects of 100 bytes, %s MB at most\n' \
        "$empty" "$(objects_memory_mb VmRSS)" "$(apm2 object list --limit 1 --json | jq .count)" \
        "$(objects_memory_mb VmHWM)"
    ours_end
    rm -rf "$dir/c"
}

objects_round() {
    ours_begin
    apm2 schema register "$root/tests/bench/item.json" --prefix typed/ >&2
    objects_measure puts ours 100 --kind put
    objects_measure tens ours 10 --kind put --puts 10
    objects_measure steps ours 100 --kind step
    objects_measure leases ours 100 # last, because their expiries go on afterwards
    ours_end
    ! etcd_begin || objects_measure etcd etcd 100 --value-bytes 100
    end_servers
    rm -rf "$dir/c" "$dir"/etcd*
}

objects() {
    local run
    for ((run = 1; run <= runs; run++)); do objects_round; done
    {
        jq -rs 'def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
            def hundredths: . * 100 | round / 100;
            group_by(.name) | map({key: .[0].name, value: {per_s: (map(.per_s) | median),
                cpu_us: (map(.cpu_us) | median)}}) | from_entries as $of
            | def row($title; $name): $of[$name] // empty
                | "\($title)\t\(.per_s | round) a second, \(.cpu_us | hundredths) us of CPU each";
            def beside_etcd($name): if $of.etcd == null then "" else
                "; \($of[$name].per_s / $of.etcd.per_s | hundredths) times as fast as etcd" end;
            row("puts of 100 bytes, 100 events a bundle"; "puts") + beside_etcd("puts"),
            row("the same as 10 events of 10 puts"; "tens") + beside_etcd("tens"),
            row("etcd, 100 puts a transaction"; "etcd"),
            row("lease events, 100 a bundle"; "leases"),
            row("typed steps, 100 a bundle"; "steps")
                + "; \($of.steps.cpu_us / $of.leases.cpu_us | hundredths) times a lease event"
            ' "$dir/objects"
        objects_memory
    } | column -t -s $'\t'
}
