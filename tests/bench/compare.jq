# The rows of scripts/bench --compare, tab-separated.
include "figure";
def row($title; $phase; $key):
    .phases[$phase] // empty
    | [$title, (.ours[$key], .baseline[$key], quotient(.ours[$key]; .baseline[$key]) | figure)];
["this tree beside the baseline", "ours", "baseline", "ours / baseline"],
row("100 clients, confirmed gets a second"; "gets_100"; "per_s"),
row("  CPU of all servers, us each"; "gets_100"; "cpu_us"),
row("  CPU of the clients, us each"; "gets_100"; "client_cpu_us"),
row("100 clients, confirmed puts a second"; "clients_100"; "per_s"),
row("  CPU of all servers, us each"; "clients_100"; "cpu_us"),
row("  CPU of the clients, us each"; "clients_100"; "client_cpu_us"),
row("  SQL statements, each"; "clients_100"; "statements"),
row("1 MiB through a gateway, writes a second"; "large"; "per_s"),
row("  CPU of all servers, us each"; "large"; "cpu_us"),
row("a lone put, p50 ms"; "lone_put"; "p50_ms"),
row("  CPU of all servers, us"; "lone_put"; "cpu_us"),
row("a lone put with all 50 ms apart, p50 ms"; "far_put"; "p50_ms"),
row("instructions for an event in a bundle of 100"; "saturated_100"; "instructions")
| join("\t")
