# The rows of scripts/bench --counts, tab-separated.
include "figure";
def cells: .messages, .bytes, .system_calls, .client_system_calls, .statements, .instructions;
def rows($title; $phase):
    .phases[$phase] // empty
    | [$title, (.ours | cells | figure)], (.baseline // empty | ["  baseline", (cells | figure)]);
["for each operation", "messages", "bytes sent", "system calls", "of the client", "SQL statements",
 "instructions"],
rows("a lone put"; "lone_put"),
rows("a lone get"; "lone_get"),
rows("a lone lease event"; "one_at_a_time"),
rows("a lone write of 1 MiB"; "lone_large"),
rows("a put of 100 clients"; "clients_100"),
rows("a get of 100 clients"; "gets_100"),
rows("an event in a bundle of 100"; "saturated_100"),
rows("a write of 1 MiB of 8 clients"; "large")
| join("\t")
