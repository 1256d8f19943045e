/*
 * load - bundles of lease events, puts or typed steps against a running cluster, by way of libapm2.
 *
 * Everything is signed before the clock starts. Open loop (--rate): each bundle has
 * its time, and its latency counts from then even if we were late. Closed loop
 * (--window): so many bundles under way at once. Bundles that are due together share messages,
 * unless --one-by-one is given. Prints one line, or JSON.
 */
#include "tests/bench/load_state.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- under the clock ---- */

static void take(struct load *load, const struct apm2_reply *reply)
{
    uint64_t now_us = bench_now_us();

    if (reply->kind == APM2_ACCEPTED) {
        sample_add(&load->accepted, now_us - load->started_us[reply->request]);
        return;
    }
    load->pace.n_done++;
    if (reply->kind == APM2_REFUSED) {
        if (strcmp(reply->error, "BUSY") == 0)
            load->n_busy++;
        else if (load->n_refused++ == 0)
            (void)fprintf(stderr, "load: refused: %s %s\n", reply->error, reply->detail);
        return;
    }
    if (reply->height == 0) {
        load->n_expired++;
        return;
    }
    for (size_t i = 0; i < reply->n_codes; i++)
        if (reply->codes[i] != 0 && load->n_rejected_events++ == 0)
            (void)fprintf(stderr, "load: rejected: %s\n", apm2_outcome_text(reply->codes[i]));
    pace_take(&load->pace, load->started_us[reply->request], now_us);
}

static void take_all(struct load *load)
{
    struct apm2_reply reply;

    for (uint32_t i = 0; i < load->n_clients; i++)
        while (apm2_client_next(load->clients[i], &reply))
            take(load, &reply);
}

static uint32_t count_due(struct load *load, uint64_t now_us)
{
    struct pace ahead = load->pace;

    while (ahead.n_sent < load->n_stock &&
           pace_is_due(&ahead, now_us, &load->started_us[ahead.n_sent]))
        ahead.n_sent++;
    return ahead.n_sent - load->pace.n_sent;
}

/* The nodes get equal parts in turn, until one takes nothing more now. */
static void submit_due(struct load *load, uint64_t now_us)
{
    uint32_t n_due = count_due(load, now_us);
    uint32_t part =
        load->options.is_one_by_one ? 1 : (n_due + load->n_clients - 1) / load->n_clients;

    while (n_due > 0) {
        uint32_t first = load->pace.n_sent, n = part < n_due ? part : n_due;
        uint32_t n_sent = (uint32_t)apm2_client_submit_many(
            load->clients[load->n_parts % load->n_clients], first,
            (const struct apm2_bundle *const *)&load->stock[first], n, nullptr);
        load->pace.n_sent += n_sent;
        load->n_parts += n_sent > 0;
        n_due = n_sent < n ? 0 : n_due - n;
    }
}

static void run(struct load *load)
{
    uint64_t now_us;

    pace_begin(&load->pace);
    while (now_us = bench_now_us(), !pace_is_over(&load->pace, now_us)) {
        submit_due(load, now_us);
        if (load->pace.n_sent == load->n_stock)
            pace_end_early(&load->pace, now_us);
        apm2_client_wait(load->clients, load->n_clients, pace_wait_ms(&load->pace, now_us));
        take_all(load);
    }
}

/* ---- after it ---- */

static double ms(uint64_t us)
{
    return (double)us / 1e3;
}

static void report(struct load *load)
{
    struct pace *pace = &load->pace;
    double bundles = pace_per_s(pace);
    double p50 = ms(sample_percentile_us(&pace->took, 50));
    double p99 = ms(sample_percentile_us(&pace->took, 99));
    double max = ms(sample_percentile_us(&pace->took, 100));
    uint32_t n_lost = pace->n_sent - pace->n_done;
    const char *form =
        load->options.is_json
            ? "{\"bundles_per_s\": %.1f, \"events_per_s\": %.1f, \"p50_ms\": %.2f, \"p99_ms\": "
              "%.2f, \"max_ms\": %.2f, \"door_p50_ms\": %.2f, \"longest_gap_ms\": %.1f, "
              "\"sent\": %u, \"final\": %zu, \"busy\": %u, \"refused\": %u, \"rejected\": %u, "
              "\"expired\": %u, \"unanswered\": %u}\n"
            : "%.1f bundles/s, %.1f events/s, finality p50 %.2f ms, p99 %.2f ms, max %.2f ms, "
              "door p50 %.2f ms, longest gap %.1f ms; sent %u, final after warm-up %zu, busy %u, "
              "refused %u, rejected events %u, expired %u, unanswered %u\n";

#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    (void)printf(form, bundles, bundles * load->options.events, p50, p99, max,
                 ms(sample_percentile_us(&load->accepted, 50)), ms(pace->gap_us), pace->n_sent,
                 pace->took.n, load->n_busy, load->n_refused, load->n_rejected_events,
                 load->n_expired, n_lost);
#pragma GCC diagnostic pop
}

/* ---- options ---- */

[[noreturn]] static void usage(void)
{
    (void)fprintf(stderr,
                  "usage: load --genesis FILE --key PEM... (--rate N | --window N) [--seconds S]\n"
                  "            [--events N] [--node I] [--ttl-ms MS] [--warmup-ms MS] [--json]\n"
                  "            [--kind lease|put|step] [--puts N] [--one-by-one]\n");
    exit(2);
}

static uint64_t number(const char *text)
{
    char *end;
    uint64_t value = strtoull(text, &end, 10);

    if (*text == 0 || *end != 0)
        usage();
    return value;
}

static enum load_kind kind_named(const char *name)
{
    if (strcmp(name, "put") == 0)
        return LOAD_PUTS;
    if (strcmp(name, "step") == 0)
        return LOAD_STEPS;
    if (strcmp(name, "lease") != 0)
        usage();
    return LOAD_LEASES;
}

static void set_option(struct load *load, int option, const char *value)
{
    struct options *options = &load->options;
    struct pace *pace = &load->pace;

    switch (option) {
    case 'g':
        options->genesis = value;
        break;
    case 'k':
        if (options->n_keys == KEYS_MAX)
            usage();
        options->keys[options->n_keys++] = value;
        break;
    case 'r':
        pace->rate = number(value);
        break;
    case 'w':
        pace->window = (uint32_t)number(value);
        break;
    case 's':
        pace->seconds = (uint32_t)number(value);
        break;
    case 'e':
        options->events = (uint32_t)number(value);
        break;
    case 'n':
        options->node = (int)number(value);
        break;
    case 't':
        options->ttl_ms = number(value);
        break;
    case 'u':
        pace->warmup_ms = number(value);
        break;
    case 'K':
        options->kind = kind_named(value);
        break;
    case 'p':
        options->puts = (uint32_t)number(value);
        break;
    case 'o':
        options->is_one_by_one = true;
        break;
    case 'j':
        options->is_json = true;
        break;
    default:
        usage();
    }
}

int main(int argc, char **argv)
{
    static const struct option names[] = {
        {"genesis", required_argument, nullptr, 'g'},
        {"key", required_argument, nullptr, 'k'},
        {"rate", required_argument, nullptr, 'r'},
        {"window", required_argument, nullptr, 'w'},
        {"seconds", required_argument, nullptr, 's'},
        {"events", required_argument, nullptr, 'e'},
        {"node", required_argument, nullptr, 'n'},
        {"ttl-ms", required_argument, nullptr, 't'},
        {"warmup-ms", required_argument, nullptr, 'u'},
        {"kind", required_argument, nullptr, 'K'},
        {"puts", required_argument, nullptr, 'p'},
        {"one-by-one", no_argument, nullptr, 'o'},
        {"json", no_argument, nullptr, 'j'},
        {nullptr, 0, nullptr, 0},
    };
    static struct load load;
    int option;

    load.pace = (struct pace){.seconds = 10, .warmup_ms = 1000};
    /* Short leases: with longer ones the cluster's table is full before its cores are. */
    load.options = (struct options){.events = 1, .puts = 1, .ttl_ms = 100, .node = -1};
    while ((option = getopt_long(argc, argv, "", names, nullptr)) != -1)
        set_option(&load, option, optarg);
    const struct options *options = &load.options;
    if (options->genesis == nullptr || options->n_keys == 0 || options->events == 0 ||
        options->puts == 0 || options->puts > APM2_CHANGES_MAX || load.pace.seconds == 0 ||
        (load.pace.rate == 0) == (load.pace.window == 0))
        usage();
    load_prepare(&load);
    pace_mark();
    run(&load);
    pace_mark();
    report(&load);
    bool is_whole = load.pace.took.n > 0 && load.n_refused == 0;
    load_release(&load);
    return is_whole ? 0 : 1;
}
