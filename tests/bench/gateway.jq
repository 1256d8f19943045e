# The results of scripts/bench --gateway as a table of their medians, or with $json as JSON.
def median: sort | (.[(length - 1) / 2 | floor] + .[length / 2 | floor]) / 2;
def by(f): group_by(f) | map({key: (.[0] | f), value: .}) | from_entries;
def shown: if . == null then "-" else . * 100 | round / 100 | tostring end;
def ratio($key): if .ours[$key] and .etcd[$key] then .ours[$key] / .etcd[$key] else null end;
def row($title; $key): select(.ours[$key] or .etcd[$key])
    | [$title, (.ours[$key], .etcd[$key], ratio($key) | shown)];
def goal($text; $figure; holds):
    if $figure == null then [] else [$text + ": " + if $figure | holds then "met" else "missed" end]
    end;

by(.system) | map_values(
    map(del(.system, .phase, .load) | to_entries[]) | by(.key) | map_values(map(.value) | median))
| if $json != "" then tojson else
    ["", "APM2", "etcd", "ratio", "goal"],
    row("a lone put, ms"; "put_ms"),
    row("  through libapm2"; "put_direct_ms"),
    row("  the gateway adds"; "put_added_ms") + goal("at most 1"; .ours.put_added_ms; . <= 1),
    row("a lone get, ms"; "get_ms"),
    row("  through libapm2"; "get_direct_ms"),
    row("  the gateway adds"; "get_added_ms") + goal("at most 1"; .ours.get_added_ms; . <= 1),
    row("puts a second, 256 under way"; "per_s") + goal("ratio 1 or more"; ratio("per_s"); . >= 1),
    row("  p50, ms"; "p50_ms"),
    row("peak with 1,000 watches, MB"; "peak_mb") + goal("at most 64"; .ours.peak_mb; . <= 64),
    row("  before them"; "before_mb"),
    row("Patroni's failover (ttl 30), s"; "failover_s")
        + goal("ratio 1.1 or less"; ratio("failover_s"); . <= 1.1)
    | join("\t")
end
