# Which counts scripts/bench --counts records, and when their check fails. The input is the medians.
include "figure";

def counts:
    "messages", "bytes", "system_calls", "client_system_calls", "statements", "instructions";

# A count without what an idle cluster does in the same time, or null.
def net($phase; $system; $count):
    (.phases.idle[$system][$count] // 0) as $idle_per_s
    | .phases[$phase][$system]
    | if .[$count] and .per_s then [.[$count] - $idle_per_s / .per_s, 0] | max else null end;

# As paths in counts.json. A get executes nothing, and the client of large writes is etcd's.
def guarded:
    [("lone_put", "lone_get", "one_at_a_time", "lone_large") as $phase | counts | [$phase, .]]
    - [["lone_get", "instructions"], ["lone_large", "client_system_calls"]]
    | .[];

# A get needs no statement, so its count is noise around 0, and is raised to this floor. Any other
# count of 0 means that the counting is broken.
def floor_of($path): if $path == ["lone_get", "statements"] then 0.2 else 0 end;

def measured($path):
    net($path[0]; "ours"; $path[1]) | numbers | [., floor_of($path)] | max | select(. > 0);

def to_record:
    . as $medians
    | reduce guarded as $path ({}; setpath($path; $medians
        | measured($path) // error("\($path | join(" ")) was not counted") | figure | tonumber));

def fault($now; $recorded):
    if $now == null then "not counted"
    elif ($recorded | type) != "number" then "not recorded"
    elif $now * 5 >= $recorded * 6 then "grown from \($recorded) to \($now | figure)"
    else empty end;

def report($recorded):
    [guarded as $path | fault(measured($path) // null; $recorded | getpath($path))
     | "FAILED \($path[0]), \($path[1]): \(.)"]
    | .[], "\(([guarded] | length) - length) passed, \(length) failed";
