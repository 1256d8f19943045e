/*
 * load_state - one run of the load generator, shared by its two files.
 *
 * load_stock.c: clients, keys and bundles, all before the clock starts.
 * load.c: the clock, what came back, and the report.
 */
#ifndef APM2_BENCH_LOAD_STATE_H
#define APM2_BENCH_LOAD_STATE_H

#include <stdint.h>

#include "services/libapm2/apm2_command.h"
#include "tests/bench/pace.h"

#define CLIENTS_MAX 64u
#define KEYS_MAX 16u

enum load_kind { LOAD_LEASES, LOAD_PUTS, LOAD_STEPS };

struct options {
    const char *genesis;
    const char *keys[KEYS_MAX];
    uint32_t n_keys;
    uint32_t events; /* per bundle */
    enum load_kind kind;
    uint32_t puts; /* per event */
    uint64_t ttl_ms;
    int node; /* -1: spread over all of them */
    bool is_one_by_one;
    bool is_json;
};

struct load {
    struct options options;
    struct pace pace;
    struct apm2_cluster *cluster;
    struct apm2_key *keys[KEYS_MAX];
    uint64_t nonces[KEYS_MAX];
    uint64_t height;
    struct apm2_client *clients[CLIENTS_MAX];
    uint32_t n_clients;
    uint32_t n_parts; /* sent so far: the clients take turns */
    struct apm2_bundle **stock;
    uint64_t *started_us;
    uint32_t n_stock;
    struct sample accepted;
    uint32_t n_busy, n_refused, n_expired, n_rejected_events;
};

/* Connects, asks for nonces and signs everything; ends the program if that fails. */
void load_prepare(struct load *load);
void load_release(struct load *load);

#endif
