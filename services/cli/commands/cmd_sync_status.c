#include <string.h>

#include "common/platform/os/clock.h"
#include "common/pure/health/port_cause.h"
#include "common/pure/health/reason_table.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/state_progress.h"
#include "services/cli/ops/ledger/sync_status.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

static void print_unreachable(const json_t *peers)
{
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        const enum port_cause cause = sync_port_cause(json_text(peer, "port"));
        if (port_cause_is_fault(cause))
            print_field("unreachable", "the %s of %s %s",
                        port_cause_is_of_name(cause) ? "name" : "anti-entropy port",
                        json_text(peer, "peer"), port_cause_text(cause));
    }
}

static void print_peers(const json_t *peers)
{
    static const char *const columns[] = {"peer", "state", "strikes", "last_strike"};
    static const char *const headers[] = {"PEER", "STATE", "STRIKES", "LAST STRIKE"};
    char texts[N_ELEMENTS(columns)][SCALAR_BYTES];
    const char *cells[N_ELEMENTS(columns)];
    struct table table;
    size_t i = 0;
    json_t *row = nullptr;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach((json_t *)(uintptr_t)peers, i, row)
    {
        for (size_t j = 0; j < N_ELEMENTS(columns); j++) {
            scalar_text(json_object_get(row, columns[j]), texts[j]);
            cells[j] = texts[j];
        }
        const enum port_cause cause = sync_port_cause(json_text(row, "port"));
        if (cause != PORT_WORKS)
            cells[1] = cause == PORT_UNKNOWN ? "connecting" : "unreachable";
        table_add(&table, cells);
    }
    table_print(&table);
}

static void print_full_shares(const json_t *shares)
{
    for (size_t i = 0; i < json_array_size(shares); i++)
        print_field("full", "the %s share of %s: raise author_share on every node",
                    json_text(json_array_get(shares, i), "share"),
                    json_text(json_array_get(shares, i), "author"));
}

static void print_forked(const json_t *body)
{
    const json_t *forked = json_object_get(body, "forked");
    size_t n = json_array_size(forked);

    for (size_t i = 0; i < n; i++) {
        const json_t *feed = json_array_get(forked, i);
        print_field("forked", "%s signed two histories in %s, up to record %llu",
                    json_text(feed, "author"), json_text(feed, "namespace"),
                    (unsigned long long)json_u64(feed, "size"));
    }
    if (json_u64(body, "forks") > n)
        print_field("forked", "%llu more feeds", (unsigned long long)(json_u64(body, "forks") - n));
}

static void print_anchor(const json_t *anchor)
{
    const json_t *forks = json_object_get(anchor, "forks");
    const unsigned long long number = json_u64(anchor, "number");
    const uint64_t now_ms = clock_wall_ms(), time_ms = json_u64(anchor, "time_ms");
    char age[32];

    age_text(now_ms > time_ms ? now_ms - time_ms : 0, age);
    if (json_u64(anchor, "in_ledger") > number)
        print_field("anchor", "%llu; getting the state of %llu", number,
                    (unsigned long long)json_u64(anchor, "in_ledger"));
    else if (number > 0)
        print_field("anchor", "%llu, made %s%s", number, age,
                    json_flag(anchor, "keeps_all") ? "; all history is kept" : "");
    if (json_u64(anchor, "unmerged") > PAGE_RECORDS_MAX)
        print_field("merging", "%llu records are left",
                    (unsigned long long)json_u64(anchor, "unmerged"));
    if (json_u64(anchor, "late") > 0)
        print_field("late", "%llu writes came too late to count: see apm2 observe late",
                    (unsigned long long)json_u64(anchor, "late"));
    for (size_t i = 0; i < json_array_size(forks); i++) {
        const json_t *fork = json_array_get(forks, i);
        if (json_flag(fork, "settled"))
            print_field("was_forked", "%s signed two histories in %s; an anchor has settled it",
                        json_text(fork, "author"), json_text(fork, "namespace"));
    }
}

static void print_delays(const json_t *status)
{
    const unsigned long long lag_s = json_u64(status, "merge_lag_ms") / 1000;
    const unsigned long long overdue_s = json_u64(status, "anchor_overdue_ms") / 1000;

    if (lag_s > 0)
        print_field("merge_lag", "%llu s", lag_s);
    if (overdue_s > (uint64_t)reason_limit_of(HEALTH_anchors_stopped))
        print_field("anchor_overdue", "%llu s: a quorum has to run consensus and anti-entropy",
                    overdue_s);
}

static void print_text(const json_t *body)
{
    const json_t *run = json_object_get(body, "catch_up");
    const json_t *last = json_object_get(run, "last");
    const struct state_progress progress = state_progress_of(body);

    print_field("node", "%s", json_text(body, "node"));
    print_field("feeds", "%llu", (unsigned long long)json_u64(body, "feeds"));
    print_field("records", "%llu", (unsigned long long)json_u64(body, "records"));
    if (json_u64(body, "stamped_ahead_ms") > 0)
        print_field("clock_was_ahead",
                    "what was observed then counts in %llu s: put it again to have it count now",
                    (unsigned long long)(json_u64(body, "stamped_ahead_ms") / 1000 + 1));
    if (json_u64(body, "damaged") > 0)
        print_field("damaged", "%llu feeds%s", (unsigned long long)json_u64(body, "damaged"),
                    json_flag(body, "healing") ? "; one waits until a peer has all of it"
                                               : ", fetched again from peers");
    print_delays(body);
    print_forked(body);
    print_anchor(json_object_get(body, "anchor"));
    print_full_shares(json_object_get(body, "full_shares"));
    if (json_text(body, "share_full")[0] != 0)
        print_field("share_full", "no more observations of %s are fetched: raise author_share",
                    json_text(body, "share_full"));
    if (progress.text[0] != 0)
        print_wrapped("catching_up", progress.text);
    else if (json_flag(run, "is_active"))
        print_field("catching_up", "at %llu of %llu", (unsigned long long)json_u64(run, "height"),
                    (unsigned long long)json_u64(run, "tip"));
    else if (json_u64(last, "blocks") > 0)
        print_field("caught_up", "%llu blocks, %llu bytes in %llu ms",
                    (unsigned long long)json_u64(last, "blocks"),
                    (unsigned long long)json_u64(last, "bytes"),
                    (unsigned long long)json_u64(last, "took_ms"));
    print_unreachable(json_object_get(body, "peers"));
    print_peers(json_object_get(body, "peers"));
}

int cmd_sync_status(const struct invocation *invocation)
{

    struct command_error error = {0};
    json_t *body = nullptr;

    if (sync_status(&invocation->target, &body, &error) != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation))
        output_json(body);
    else
        print_text(body);
    json_decref(body);
    return 0;
}
