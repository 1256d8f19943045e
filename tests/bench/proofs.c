/*
 * proofs - how large proofs are, and how long it takes to get and to verify one.
 *
 *   proofs GENESIS KEY
 *
 * Prints a line each for a lease, the newest record, and a record that a later block cites, without
 * and with its content. Times are medians.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "services/libapm2/apm2.h"
#include "tests/bench/sample.h"

constexpr unsigned ROUNDS = 200;
constexpr unsigned TIMEOUT_MS = 30000;

struct bench {
    struct apm2_cluster *cluster;
    struct apm2_session *session;
    struct apm2_error_detail why;
};

static void need(const struct bench *bench, bool is_good)
{
    if (is_good)
        return;
    (void)fprintf(stderr, "proofs: %s: %s\n", bench->why.error, bench->why.text);
    exit(1);
}

static void measure(struct bench *bench, const char *name, struct apm2_proof_options options)
{
    struct sample getting = {0}, verifying = {0};
    struct apm2_proof_check check = {.size = sizeof(check)};
    char *text = nullptr, *report = nullptr;

    options.size = sizeof(options);
    for (uint32_t i = 0; i < ROUNDS; i++) {
        free(text);
        uint64_t began_us = bench_now_us();
        need(bench, apm2_session_proof(bench->session, &options, &text, &bench->why));
        sample_add(&getting, bench_now_us() - began_us);
    }
    check.text = text;
    check.text_size = strlen(text);
    for (uint32_t i = 0; i < ROUNDS; i++) {
        uint64_t began_us = bench_now_us();
        need(bench, apm2_proof_verify(bench->cluster, &check, &report, &bench->why));
        sample_add(&verifying, bench_now_us() - began_us);
        free(report);
    }
    (void)printf(
        "proof of %s, by %s: %zu bytes, got in %" PRIu64 " us, verified in %" PRIu64 " us\n", name,
        strstr(text, "\"certificate\"") != nullptr ? "certificate" : "signatures", check.text_size,
        sample_percentile_us(&getting, 50), sample_percentile_us(&verifying, 50));
    free(text);
    sample_release(&getting);
    sample_release(&verifying);
}

/* Returns the number of its record. */
static uint64_t take(struct bench *bench, const char *resource)
{
    struct apm2_held *held = nullptr;

    need(bench, apm2_lease_take(bench->session, &(struct apm2_wish){resource, "bench", TIMEOUT_MS},
                                &held, &bench->why));
    return apm2_held_token(held);
}

int main(int argc, char **argv)
{
    struct bench bench = {.cluster = nullptr};

    if (argc != 3) {
        (void)fprintf(stderr, "usage: proofs GENESIS KEY\n");
        return 64;
    }
    need(&bench, apm2_cluster_open(argv[1], &bench.cluster, &bench.why) &&
                     apm2_session_open(argv[1], argv[2], &bench.session, &bench.why));
    apm2_session_set_ttl(bench.session, 600000); /* so that no renewal follows the newest record */
    uint64_t cited = take(&bench, "proofs/a");
    (void)take(&bench, "proofs/b");
    uint64_t newest = take(&bench, "proofs/c");
    measure(&bench, "a lease", (struct apm2_proof_options){.resource = "proofs/a"});
    measure(&bench, "the newest record", (struct apm2_proof_options){.seq = newest});
    measure(&bench, "a record", (struct apm2_proof_options){.seq = cited});
    measure(&bench, "a record with its content",
            (struct apm2_proof_options){.seq = cited, .with_content = true});
    apm2_session_close(&bench.session);
    apm2_cluster_close(&bench.cluster);
    return 0;
}
