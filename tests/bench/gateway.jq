# The results of scripts/bench --gateway as a table of their medians, or with $json as JSON.
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def by(f): group_by(f) | map({key: (.[0] | f), value: .}) | from_entries;
def shown: if . == null then "-" else . * 100 | round / 100 | tostring end;
def ratio($key): if .ours[$key] and .etcd[$key] then .ours[$key] / .etcd[$key] else null end;
def row($title; $key): select(.ours[$key] or .etcd[$key])
    | [$title, (.ours[$key], .etcd[$key], ratio($key) | shown)];

by(.system) | map_values(
    map(del(.system, .phase, .load) | to_entries[]) | by(.key) | map_values(map(.value) | median))
| if $json != "" then tojson else
    ["", "APM2", "etcd", "ratio"],
    row("a lone put, ms"; "put_ms"),
    row("  through libapm2"; "put_direct_ms"),
    row("  the gateway adds"; "put_added_ms"),
    row("a lone get, ms"; "get_ms"),
    row("  through libapm2"; "get_direct_ms"),
    row("  the gateway adds"; "get_added_ms"),
    row("puts a second, 256 under way"; "per_s"),
    row("  p50, ms"; "p50_ms"),
    row("peak with 1,000 watches, MB"; "peak_mb"),
    row("  before them"; "before_mb"),
    row("gRPC: puts a second, 64 writers"; "writers_per_s"),
    row("  CPU of a put, us"; "writers_cpu_us"),
    row("  CPU of a keep-alive, us"; "keep_alive_cpu_us"),
    row("  gets a second, 64 readers"; "readers_per_s"),
    row("    CPU of each, us"; "readers_cpu_us"),
    row("  a list of 100,000 keys, ms"; "list_ms"),
    row("  puts a second, 50 on one key"; "one_key_per_s"),
    row("    CPU of each, us"; "one_key_cpu_us"),
    row("  1,000 waiters join a Mutex, ms"; "mutex_ms"),
    row("    revisions that takes"; "mutex_revisions"),
    row("  a lone keep-alive, ms"; "large_alone_ms"),
    row("    beside 8 writers of 1 MiB"; "large_ms"),
    row("    the slowest"; "large_max_ms"),
    row("    those writes a second"; "large_per_s"),
    row("Patroni's failover (ttl 30), s"; "failover_s")
    | join("\t")
end
