#include "tests/bench/quorum_round.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/libapm2/apm2.h"
#include "tests/bench/sample.h"

constexpr unsigned OTHERS_MAX = 64;
constexpr int PATIENCE_MS = 10000;

struct quorum_round {
    struct apm2_cluster *cluster;
    struct apm2_key *key;
    struct apm2_client *others[OTHERS_MAX];
    uint32_t n_others, n_needed;
    uint64_t request;
};

static void need(bool is_good, const struct apm2_error_detail *why)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "quorum_round: %s: %s\n", why->error, why->text);
    exit(1);
}

/* A client takes nothing before it is connected. */
static void ask(struct quorum_round *round, uint32_t i)
{
    struct apm2_error_detail why = {0};
    uint64_t until_us = bench_now_us() + PATIENCE_MS * 1000u;

    while (!apm2_client_query(round->others[i], round->request, "leases",
                              "{\"resource\":\"bench/none\",\"stale\":true}", &why)) {
        need(strcmp(why.error, "BUSY") == 0 && bench_now_us() < until_us, &why);
        apm2_client_wait(&round->others[i], 1, 1);
    }
}

static uint32_t count_answers(struct quorum_round *round)
{
    struct apm2_reply reply;
    uint32_t n = 0;

    for (uint32_t i = 0; i < round->n_others; i++)
        while (apm2_client_next(round->others[i], &reply))
            n += reply.request == round->request && strcmp(reply.error, "OK") == 0;
    return n;
}

uint64_t quorum_round_us(struct quorum_round *round)
{
    const struct apm2_error_detail late = {"TIMED_OUT", "no quorum has answered"};
    uint64_t began_us = bench_now_us();
    uint32_t n = 0;

    round->request++;
    for (uint32_t i = 0; i < round->n_others; i++)
        ask(round, i);
    while ((n += count_answers(round)) < round->n_needed) {
        need(bench_now_us() < began_us + PATIENCE_MS * 1000u, &late);
        apm2_client_wait(round->others, round->n_others, PATIENCE_MS);
    }
    return bench_now_us() - began_us;
}

struct quorum_round *quorum_round_new(const char *genesis_path, const char *key_path)
{
    struct apm2_error_detail why = {0};
    struct quorum_round *round = calloc(1, sizeof(*round));

    if (round == nullptr)
        exit(1);
    need(apm2_cluster_open(genesis_path, &round->cluster, &why), &why);
    need(apm2_key_read(key_path, &round->key, &why), &why);
    uint32_t n = apm2_cluster_n_nodes(round->cluster);
    for (uint32_t i = 1; i < n && round->n_others < OTHERS_MAX; i++) {
        struct apm2_client **other = &round->others[round->n_others++];
        need(apm2_client_new(round->cluster, i, other, &why), &why);
        apm2_client_sign_in(*other, round->key);
    }
    round->n_needed = n - (n - 1) / 3 - 1; /* the first node counts itself */
    (void)quorum_round_us(round);          /* connects */
    return round;
}

void quorum_round_destroy(struct quorum_round **round)
{
    for (uint32_t i = 0; i < (*round)->n_others; i++)
        apm2_client_close(&(*round)->others[i]);
    apm2_key_close(&(*round)->key);
    apm2_cluster_close(&(*round)->cluster);
    free(*round);
    *round = nullptr;
}
