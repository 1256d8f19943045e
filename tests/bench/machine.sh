# shellcheck shell=bash disable=SC2154 # scripts/bench sets dir
# The machine that scripts/bench measures on.

# Microseconds for one durable write of 4 KiB into room that the file has already, as a journal's.
sync_us() {
    local n=200 start_us
    dd if=/dev/zero of="$dir/sync" bs=4k count=$n conv=fsync status=none
    start_us=${EPOCHREALTIME/./}
    dd if=/dev/zero of="$dir/sync" bs=4k count=$n conv=notrunc oflag=dsync status=none
    echo $(((${EPOCHREALTIME/./} - start_us) / n))
}

# As JSON. Call it before the first server starts, so that the load is that of other work.
describe_machine() {
    local device type model
    read -r device type < <(findmnt -n -o SOURCE,FSTYPE -T "$dir" | tail -n 1)
    model=$(lsblk -nso MODEL "$device" 2>/dev/null | xargs) || true
    LC_ALL=C lscpu --json | jq -c --arg disk "$type on $device${model:+ ($model)}" \
        --arg kernel "$(uname -sr)" --argjson load "$(cut -d' ' -f1 /proc/loadavg)" \
        --argjson memory_kib "$(awk '/^MemTotal/ { print $2 }' /proc/meminfo)" \
        --argjson sync_us "$(sync_us)" '
        [.. | objects | select(.field) | {key: .field, value: .data}] | from_entries
        | {cpu: "\(.["Model name:"]) (family \(.["CPU family:"] // "-"), model \(.["Model:"]))",
           hypervisor: .["Hypervisor vendor:"], memory_gib: ($memory_kib / 1048576 | round),
           $kernel, $disk, $sync_us, load_before: $load}'
}

# Reads the medians.
print_conditions() {
    jq -r '.machine as $m
        | "\(.commit), \(.date), \(.summary) of \(.runs) x \(.seconds) s",
          (.versions // [] | select(. != []) | join("; ")),
          "\(.cores) cores of \($m.cpu), \($m.memory_gib) GiB, \($m.kernel)"
              + (if $m.hypervisor then " under \($m.hypervisor)" else "" end),
          "\($m.disk), \($m.sync_us) us for a durable write of 4 KiB",
          "load average \($m.load_before) before, \(.load) during the runs"'
}
