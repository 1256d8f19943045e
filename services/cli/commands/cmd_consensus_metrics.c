#include <stdio.h>

#include "services/cli/line/parse_value.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/output/output_json.h"

constexpr unsigned PERIOD_MAX_S = 86400;
constexpr int NAME_COLUMNS = 36;
constexpr unsigned SERIES_BYTES = 160;

/* A leader's silence has to be longer than a few ways there and back. */
constexpr unsigned TIMEOUT_ROUND_TRIPS = 10;

enum unit { UNIT_COUNT, UNIT_SECONDS, UNIT_BYTES };

/* What a reader looks for together. Names are those of schemas/metrics.def. */
static const struct figure {
    const char *group; /* nullptr: that of the one before */
    const char *name;
    enum unit unit;
} figures[] = {
    {"blocks", "proposals_total", UNIT_COUNT},
    {nullptr, "finalization_latency", UNIT_SECONDS},
    {nullptr, "block_bytes", UNIT_BYTES},
    {nullptr, "block_bundles", UNIT_COUNT},
    {nullptr, "height", UNIT_COUNT},
    {nullptr, "executed_height", UNIT_COUNT},
    {"events", "events_total", UNIT_COUNT},
    {nullptr, "finality", UNIT_SECONDS},
    {nullptr, "pending_transactions", UNIT_COUNT},
    {nullptr, "mempool_bytes", UNIT_BYTES},
    {nullptr, "busy_total", UNIT_COUNT},
    {nullptr, "client_refused_total", UNIT_COUNT},
    {"leaders", "leader_elections_total", UNIT_COUNT},
    {nullptr, "round_current", UNIT_COUNT},
    {"disks and signer", "persist", UNIT_SECONDS},
    {nullptr, "sign", UNIT_SECONDS},
    {nullptr, "execute", UNIT_SECONDS},
    {nullptr, "signatures_total", UNIT_COUNT},
    {"data between nodes", "conflicts_last_hour", UNIT_COUNT},
    {nullptr, "conflicts_total", UNIT_COUNT},
    {nullptr, "sync_events_total", UNIT_COUNT},
    {nullptr, "sync_bytes_total", UNIT_BYTES},
    {"misbehaviour", "evidence_total", UNIT_COUNT},
    {nullptr, "peer_refused_total", UNIT_COUNT},
};

static void value_text(const json_t *value, enum unit unit, char out[32])
{
    double number = json_number_value(value);

    if (!json_is_number(value))
        (void)snprintf(out, 32, "-");
    else if (unit == UNIT_SECONDS)
        (void)snprintf(out, 32, "%.*f ms", number < 0.01 ? 2 : 0, number * 1e3);
    else if (unit == UNIT_BYTES && number >= 1024)
        (void)snprintf(out, 32, "%.1f KiB", number / 1024);
    else
        (void)snprintf(out, 32, "%.0f%s", number, unit == UNIT_BYTES ? " B" : "");
}

static void print_figure(const struct figure *figure, const json_t *value)
{
    const char *label = nullptr;
    json_t *series = nullptr;
    char text[32], p99[32], max[32];

    if (json_object_get(value, "p50") != nullptr) {
        const char *about = json_flag(value, "estimated") ? "~" : "";
        value_text(json_object_get(value, "p50"), figure->unit, text);
        value_text(json_object_get(value, "p99"), figure->unit, p99);
        value_text(json_object_get(value, "max"), figure->unit, max);
        (void)printf("%-*s p50 %s%s, p99 %s%s, max %s, of %llu\n", NAME_COLUMNS, figure->name,
                     about, text, about, p99, max, (unsigned long long)json_u64(value, "count"));
        return;
    }
    if (!json_is_object(value)) {
        value_text(value, figure->unit, text);
        (void)printf("%-*s %s\n", NAME_COLUMNS, figure->name, text);
        return;
    }
    /* The runbook: `apm2 consensus metrics | grep conflicts` shows each way of merging. */
    json_object_foreach((json_t *)(uintptr_t)value, label, series)
    {
        char name[SERIES_BYTES];
        (void)snprintf(name, sizeof(name), "%s_%s", figure->name, label);
        value_text(series, figure->unit, text);
        (void)printf("%-*s %s\n", NAME_COLUMNS, name, text);
    }
}

/* Is round_timeout long enough for this network? */
static void print_timeouts(const json_t *status)
{
    const json_t *timeouts = json_object_get(status, "timeouts"), *peer = nullptr;
    uint64_t round_ms = json_u64(timeouts, "round_timeout_ms"), slowest_ms = 0;
    size_t i = 0;

    (void)printf("\ntimeouts and round trips\n");
    (void)printf("%-*s %llu ms\n", NAME_COLUMNS, "round_timeout", (unsigned long long)round_ms);
    (void)printf("%-*s %llu ms\n", NAME_COLUMNS, "stall_timeout",
                 (unsigned long long)json_u64(timeouts, "stall_timeout_ms"));
    (void)printf("%-*s %llu ms\n", NAME_COLUMNS, "heartbeat",
                 (unsigned long long)json_u64(timeouts, "heartbeat_ms"));
    json_array_foreach(json_object_get(status, "peers"), i, peer)
    {
        char name[SERIES_BYTES], rtt[SCALAR_BYTES];
        uint64_t rtt_ms = json_u64(peer, "rtt_ms");
        scalar_text(json_object_get(peer, "rtt_ms"), rtt);
        (void)snprintf(name, sizeof(name), "round_trip_%s", json_text(peer, "id"));
        (void)printf("%-*s %s ms\n", NAME_COLUMNS, name, rtt);
        slowest_ms = rtt_ms > slowest_ms ? rtt_ms : slowest_ms;
    }
    if (slowest_ms * TIMEOUT_ROUND_TRIPS > round_ms)
        (void)printf("round_timeout is short for this network: set %llu ms or more\n",
                     (unsigned long long)(slowest_ms * TIMEOUT_ROUND_TRIPS));
}

/* It remembers what validators signed: without it no replay and no contradiction is noticed. */
static void print_replay_cache(const json_t *body)
{
    uint64_t n = json_u64(body, "replay_cache_entries");
    bool is_new = json_u64(body, "height") == 0;

    (void)printf("%-*s %s, %llu signed messages\n", NAME_COLUMNS, "replay_cache",
                 n > 0    ? "works"
                 : is_new ? "nothing was signed yet"
                          : "EMPTY: no vote has arrived since this node's start",
                 (unsigned long long)n);
}

static void print_text(const json_t *status, const json_t *body, uint64_t wanted_s)
{
    uint64_t period_s = json_u64(body, "period_s");

    (void)printf("node %s, the last %llu s%s\n", json_text(status, "node_id"),
                 (unsigned long long)period_s, period_s < wanted_s ? ": it remembers no more" : "");
    for (size_t i = 0; i < N_ELEMENTS(figures); i++) {
        const json_t *value = json_object_get(body, figures[i].name);
        if (figures[i].group != nullptr)
            (void)printf("\n%s\n", figures[i].group);
        if (value != nullptr)
            print_figure(&figures[i], value);
        else
            (void)printf("%-*s its service does not answer\n", NAME_COLUMNS, figures[i].name);
    }
    print_replay_cache(body);
    print_timeouts(status);
}

/* Each service counts for itself; one that is away is missing in the answer. */
static enum apm_err gather(const struct target *target, uint64_t period_s, json_t **ret_body,
                           struct command_error *error)
{
    static const char *const others[] = {"anti-entropy", "byzantine-monitor"};
    json_t *args = json_pack("{s:I}", "period_s", (json_int_t)period_s);
    enum apm_err err = ask(target, "metrics", args, ret_body, error);

    for (size_t i = 0; err == APM_OK && i < N_ELEMENTS(others); i++) {
        struct command_error ignored = {0};
        json_t *more = nullptr;
        if (ask_service(target, &(struct request){others[i], "metrics", args}, &more, &ignored) ==
            APM_OK)
            (void)json_object_update_missing(*ret_body, more);
        json_decref(more);
    }
    json_decref(args);
    return err;
}

int cmd_consensus_metrics(const struct invocation *invocation)
{
    struct target same = invocation->target;
    struct command_error error = {0};
    uint64_t period_s = 60;
    json_t *status = nullptr, *body = nullptr, *verbose = json_pack("{s:b}", "verbose", 1);

    enum apm_err err =
        parse_u64(invocation, OPTION_period, (struct bounds){1, PERIOD_MAX_S}, &period_s, &error);
    if (err == APM_OK)
        err = ask(&same, "status", verbose, &status, &error);
    if (err == APM_OK) {
        ask_same_node(&same, status);
        err = gather(&same, period_s, &body, &error);
    }
    if (err == APM_OK && say_is_json(invocation))
        output_json(body);
    else if (err == APM_OK)
        print_text(status, body, period_s);
    json_decref(verbose);
    json_decref(status);
    json_decref(body);
    return err == APM_OK ? 0 : say_error(invocation, &error);
}
