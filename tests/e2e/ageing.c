/*
 * ageing - fills a cluster with actors and leases, and renews those, as fast as it takes them.
 *
 *   ageing GENESIS KEY grant N
 *   ageing GENESIS KEY issue N IDS
 *   ageing GENESIS KEY renew N IDS EVENTS WINDOW
 *
 * `issue` writes the ids of its N leases into the file IDS. `renew` sends N renewals of them,
 * EVENTS to a bundle and WINDOW bundles at a time. All go to the first three nodes. It prints the
 * events a second, and fails unless every event is applied.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/libapm2/apm2.h"

constexpr unsigned DOORS = 3;
constexpr unsigned EVENTS_MAX = 100;
constexpr unsigned WINDOW_MAX = 128;
/* Renewals are made once and sent in many bundles, for at most so many leases. */
constexpr unsigned RENEWALS_MAX = 100000;
constexpr unsigned EXPIRY_HEIGHTS = 1000;
constexpr unsigned SILENCE_MS = 120000;
#define TTL "86400000"

enum job { GRANT, ISSUE, RENEW };

struct flight {
    struct apm2_bundle *bundle; /* nullptr: the place is free */
    bool is_sent;
};

struct run {
    enum job job;
    uint64_t n, n_made, n_applied, height;
    uint32_t per_bundle, window, n_renewals;
    FILE *ids;
    struct apm2_cluster *cluster;
    struct apm2_key *key;
    struct apm2_client *clients[DOORS];
    struct apm2_event *renewals[RENEWALS_MAX];
    struct flight flights[WINDOW_MAX];
};

[[noreturn]] static void die(const char *what, const char *why)
{
    (void)fprintf(stderr, "ageing: %s: %s\n", what, why);
    exit(1);
}

/* `hex` is the subject of a grant, or the id of the lease to renew. */
static struct apm2_event *make_event(const struct run *run, uint64_t number, const char *hex)
{
    unsigned long long n = number;
    struct apm2_error_detail why;
    struct apm2_event *event = nullptr;
    char json[512];
    int size = 0;

    if (run->job == GRANT)
        size = snprintf(json, sizeof(json),
                        "{\"type\":\"CapabilityGranted\",\"payload\":{\"capability_id\":"
                        "\"service-%llu\",\"subject\":\"%s\",\"rights\":[\"lease/*\"]}}",
                        n, hex);
    else if (run->job == ISSUE)
        size = snprintf(json, sizeof(json),
                        "{\"type\":\"LeaseIssued\",\"payload\":{\"resource\":\"jobs/queue/%llu\","
                        "\"holder\":\"worker-%llu\",\"ttl_ms\":" TTL "}}",
                        n, n % 1000);
    else
        size = snprintf(json, sizeof(json),
                        "{\"type\":\"LeaseRenewed\",\"payload\":{\"resource\":\"jobs/queue/%llu\","
                        "\"lease_id\":\"%s\",\"ttl_ms\":" TTL "}}",
                        n, hex);
    if (!apm2_event_new(run->cluster, json, (size_t)size, &event, &why))
        die("event", why.text);
    return event;
}

/* Spread evenly over all leases. */
static void prepare_renewals(struct run *run)
{
    uint8_t id[APM2_HASH_BYTES];
    char hex[2 * sizeof(id) + 1];

    MUST(fseek(run->ids, 0, SEEK_END) == 0 && ftell(run->ids) >= (long)sizeof(id));
    uint64_t n_leases = (uint64_t)ftell(run->ids) / sizeof(id);
    uint64_t n = n_leases < run->n ? n_leases : run->n;
    run->n_renewals = n < RENEWALS_MAX ? (uint32_t)n : RENEWALS_MAX;
    for (uint32_t i = 0; i < run->n_renewals; i++) {
        uint64_t lease = i * n_leases / run->n_renewals;
        MUST(fseek(run->ids, (long)(lease * sizeof(id)), SEEK_SET) == 0);
        MUST(fread(id, sizeof(id), 1, run->ids) == 1);
        hex_encode(id, sizeof(id), hex);
        run->renewals[i] = make_event(run, lease, hex);
    }
}

static struct apm2_event *next_event(struct run *run)
{
    uint8_t public[crypto_sign_PUBLICKEYBYTES], secret[crypto_sign_SECRETKEYBYTES];
    char hex[2 * sizeof(public) + 1] = "";
    uint64_t number = run->n_made++;

    if (run->job == RENEW)
        return run->renewals[number % run->n_renewals];
    if (run->job == GRANT) {
        MUST(crypto_sign_keypair(public, secret) == 0);
        hex_encode(public, sizeof(public), hex);
    }
    return make_event(run, number, hex);
}

static struct apm2_bundle *next_bundle(struct run *run)
{
    struct apm2_event *events[EVENTS_MAX];
    struct apm2_draft draft = {apm2_nonce(), run->height + EXPIRY_HEIGHTS,
                               (const struct apm2_event *const *)events, 0};
    struct apm2_error_detail why;
    struct apm2_bundle *bundle = nullptr;
    uint8_t id[APM2_HASH_BYTES];

    while (draft.n_events < run->per_bundle && run->n_made < run->n)
        events[draft.n_events++] = next_event(run);
    if (!apm2_bundle_new(run->cluster, run->key, &draft, &bundle, &why))
        die("bundle", why.text);
    for (uint32_t i = 0; i < draft.n_events && run->job != RENEW; i++) {
        apm2_event_free(&events[i]);
        apm2_lease_id(bundle, i, id);
        MUST(run->job == GRANT || fwrite(id, sizeof(id), 1, run->ids) == 1);
    }
    return bundle;
}

static void fill_window(struct run *run)
{
    for (uint32_t i = 0; i < run->window; i++) {
        struct flight *flight = &run->flights[i];
        if (flight->bundle == nullptr && run->n_made < run->n)
            *flight = (struct flight){next_bundle(run), false};
        if (flight->bundle != nullptr && !flight->is_sent)
            flight->is_sent =
                apm2_client_submit(run->clients[i % DOORS], i, flight->bundle, nullptr);
    }
}

static void take(struct run *run, const struct apm2_reply *reply)
{
    struct flight *flight = &run->flights[reply->request];

    if (reply->kind == APM2_REFUSED && strcmp(reply->error, "BUSY") != 0)
        die(reply->error, reply->detail);
    if (reply->kind == APM2_REFUSED)
        flight->is_sent = false;
    if (reply->kind != APM2_OUTCOME)
        return;
    if (reply->height == 0)
        die("a bundle", "it expired");
    for (size_t i = 0; i < reply->n_codes; i++)
        if (reply->codes[i] != 0)
            die("rejected", apm2_outcome_text(reply->codes[i]));
    run->n_applied += reply->n_codes;
    run->height = reply->height > run->height ? reply->height : run->height;
    free(flight->bundle);
    flight->bundle = nullptr;
}

static void send_all(struct run *run)
{
    uint64_t heard_ms = clock_mono_ms();
    struct apm2_reply reply;

    while (run->n_applied < run->n) {
        uint64_t n_before = run->n_applied;
        fill_window(run);
        apm2_client_wait(run->clients, DOORS, 20);
        for (uint32_t i = 0; i < DOORS; i++)
            while (apm2_client_next(run->clients[i], &reply))
                take(run, &reply);
        if (run->n_applied > n_before)
            heard_ms = clock_mono_ms();
        if (clock_mono_ms() > heard_ms + SILENCE_MS)
            die("the cluster", "it applies nothing");
    }
}

/* Without an answer it asks again: the connection may not be up yet. */
static void ask_height(struct run *run)
{
    struct apm2_error_detail why;
    struct apm2_reply reply;
    char hex[2 * APM2_HASH_BYTES + 1], args[128];

    hex_encode(apm2_key_public(run->key), APM2_HASH_BYTES, hex);
    (void)snprintf(args, sizeof(args), "{\"actor\":\"%s\"}", hex);
    for (uint64_t end_ms = clock_mono_ms() + SILENCE_MS; clock_mono_ms() < end_ms;) {
        bool is_asked = apm2_client_query(run->clients[0], 0, "account", args, &why);
        apm2_client_wait(run->clients, 1, is_asked ? 1000 : 10);
        while (apm2_client_next(run->clients[0], &reply)) {
            const char *height = strstr(reply.detail, "\"height\":");
            if (reply.kind == APM2_ANSWER && height != nullptr) {
                run->height = strtoull(height + strlen("\"height\":"), nullptr, 10);
                return;
            }
        }
    }
    die("the cluster", "it does not answer");
}

static void connect_all(struct run *run, const char *genesis, const char *key)
{
    struct apm2_error_detail why;

    if (!apm2_cluster_open(genesis, &run->cluster, &why) || !apm2_key_read(key, &run->key, &why))
        die("cannot begin", why.text);
    for (uint32_t i = 0; i < DOORS; i++)
        if (!apm2_client_new(run->cluster, i, &run->clients[i], &why))
            die("client", why.text);
    ask_height(run);
}

int main(int argc, char **argv)
{
    static struct run run = {.per_bundle = EVENTS_MAX, .window = WINDOW_MAX};

    if (argc == 6 && strcmp(argv[3], "issue") == 0)
        run.job = ISSUE;
    else if (argc == 8 && strcmp(argv[3], "renew") == 0)
        run.job = RENEW;
    else if (argc != 5 || strcmp(argv[3], "grant") != 0)
        die("usage", "see the head of ageing.c");
    MUST(sodium_init() >= 0);
    run.n = strtoull(argv[4], nullptr, 10);
    if (run.job != GRANT && (run.ids = fopen(argv[5], run.job == ISSUE ? "wb" : "rb")) == nullptr)
        die(argv[5], "cannot open it");
    connect_all(&run, argv[1], argv[2]);
    if (run.job == RENEW) {
        run.per_bundle = (uint32_t)strtoul(argv[6], nullptr, 10);
        run.window = (uint32_t)strtoul(argv[7], nullptr, 10);
        MUST(run.per_bundle - 1 < EVENTS_MAX && run.window - 1 < WINDOW_MAX);
        prepare_renewals(&run);
    }
    uint64_t began_us = clock_mono_us();
    send_all(&run);
    (void)printf("%.0f\n", (double)run.n * 1e6 / (double)(clock_mono_us() - began_us));
    return run.ids == nullptr || fclose(run.ids) == 0 ? 0 : 1;
}
