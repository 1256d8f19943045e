# The rows of scripts/bench --counts, tab-separated.
include "figure";
include "counts_rule";
def cells($phase; $system):
    select(.phases[$phase][$system])
    | [counts as $count
       | if $phase == "idle" then .phases.idle[$system][$count]
         else net($phase; $system; $count) end
       | figure];
def rows($title; $phase):
    [$title] + cells($phase; "ours"), ["  baseline"] + cells($phase; "baseline");
["for each operation", "messages", "bytes sent", "system calls", "of the client", "SQL statements",
 "instructions"],
rows("a lone put"; "lone_put"),
rows("a lone get"; "lone_get"),
rows("a lone lease event"; "one_at_a_time"),
rows("a lone write of 1 MiB"; "lone_large"),
rows("a put of 100 clients"; "clients_100"),
rows("a get of 100 clients"; "gets_100"),
rows("an event in a bundle of 100"; "saturated_100"),
rows("a write of 1 MiB of 8 clients"; "large"),
rows("an idle second"; "idle")
| join("\t")
