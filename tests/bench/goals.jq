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
["ours divided by theirs", "ratio", "goal", ""],
beside("single events a second, CometBFT"; "saturated_1"; "per_s"; "cometbft"; "at least"; 3),
beside("events in hundreds, CometBFT"; "saturated_100"; "per_s"; "cometbft"; "at least"; 2),
beside("events in hundreds, etcd"; "saturated_100"; "per_s"; "etcd"; "at least"; 1.6),
beside("calls of 64 threads, etcd's puts with 64 under way";
    "threads_64"; "per_s"; "etcd"; "at least"; 1),
row("calls of 64 threads, etcd's puts with 2,000 under way";
    $of.threads_64.ours.per_s; $of.saturated_1.etcd.per_s; "at least"; 1),
beside("lone event, p50, floor"; "one_at_a_time"; "p50_ms"; "floor"; "at most"; 1.25),
beside("lone event, CPU, etcd"; "one_at_a_time"; "cpu_us"; "etcd"; "at most"; 4),
beside("idle CPU, etcd"; "idle"; "cpu_percent"; "etcd"; "at most"; 1)
| map(tostring) | join("\t")
