# The ratios that the project has goals for, tab-separated: our figure divided by the other's.
def row($title; $ours; $theirs; $bound; $goal):
    if $ours == null or $theirs == null or $theirs == 0 then empty else
        ($ours / $theirs * 100 | round / 100) as $ratio
        | (if $bound == "at least" then $ratio >= $goal else $ratio <= $goal end) as $is_met
        | [$title, $ratio, "\($bound) \($goal)", if $is_met then "met" else "missed" end]
    end;
.phases as $of
| def beside($title; $phase; $key; $system; $bound; $goal):
    row($title; $of[$phase].ours[$key]; $of[$phase][$system][$key]; $bound; $goal);
def both($title; $phase; $key; $system; $goal; $of_release):
    (if $key == "per_s" then "at least" else "at most" end) as $bound
    | beside("\($title), \($system)"; $phase; $key; $system; $bound; $goal),
      beside("\($title), 0.2.0"; $phase; $key; "release"; $bound; $of_release);
["ours divided by theirs", "ratio", "goal", ""],
both("puts of 100 clients"; "clients_100"; "per_s"; "etcd"; 0.5; 2),
both("  servers' CPU"; "clients_100"; "cpu_us"; "etcd"; 2; 0.6),
both("  clients' CPU"; "clients_100"; "client_cpu_us"; "etcd"; 2.5; 0.5),
both("puts of 64 threads"; "threads_64"; "per_s"; "etcd"; 1.4; 1.3),
both("single events, one a message"; "one_by_one"; "per_s"; "cometbft"; 5; 1.3),
both("events in hundreds"; "saturated_100"; "per_s"; "etcd"; 2; 1.3),
both("lone event, CPU"; "one_at_a_time"; "cpu_us"; "etcd"; 4; 0.8),
beside("idle CPU, etcd"; "idle"; "cpu_percent"; "etcd"; "at most"; 1)
| map(tostring) | join("\t")
