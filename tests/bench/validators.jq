# The rows of scripts/bench --validators, tab-separated. CPU and bytes are the mean of the nodes.
include "figure";
.phases as $of | ([$of[] | keys[]] | unique | sort_by(tonumber)) as $sizes
| def row($title; $phase; $key):
    [$sizes[] | $of[$phase][.][$key]] as $cells
    | [$title, ($cells[] | figure),
       if ($cells[0] // 0) > 0 and $cells[-1] then $cells[-1] / $cells[0] | figure else "-" end];
["validators", $sizes[], "last / first"],
row("idle, % of a core for each node"; "idle"; "cpu_percent"),
row("  bytes a second that each node sends"; "idle"; "bytes_per_s"),
row("one at a time, p50 ms"; "one_at_a_time"; "p50_ms"),
row("  p99 ms"; "one_at_a_time"; "p99_ms"),
row("  CPU of each node, us"; "one_at_a_time"; "cpu_us"),
row("  bytes that each node sends"; "one_at_a_time"; "bytes"),
row("a put that f + 1 confirm, p50 ms"; "confirmed"; "p50_ms"),
row("  CPU of each node, us"; "confirmed"; "cpu_us"),
row("saturated, single, a second"; "saturated_1"; "per_s"),
row("  CPU of each node, us each"; "saturated_1"; "cpu_us"),
row("  bytes that each node sends, each"; "saturated_1"; "bytes"),
row("saturated, hundreds, events a second"; "saturated_100"; "per_s"),
row("  CPU of each node, us an event"; "saturated_100"; "cpu_us"),
row("  bytes that each node sends, an event"; "saturated_100"; "bytes")
| map(tostring) | join("\t")
