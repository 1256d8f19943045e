/*
 * exchange_sim: runs the exchange of observations against liars, crashes and cut lines, by seed.
 *
 *   exchange_sim [--trace] [--anchors] FIRST_SEED [N]
 *
 * After a minute of trouble all honest nodes must reach equal state, whatever the liars do; then
 * silence must follow, and in all that time nobody honest may be accused. Prints the first seed
 * that fails, and what broke, and exits 1. With --anchors it runs anchors.c instead.
 */
#include "tests/exchange/world.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "common/platform/os/log.h"
#include "tests/exchange/anchors.h"

constexpr unsigned STEP_MS = 2000;
/* After the last fault: a peer that was silent for long is left alone for a while. */
constexpr unsigned EQUAL_WITHIN_MS = 300000;
/* Once all are equal, for as long as this: */
constexpr unsigned QUIET_MS = 120000;
constexpr unsigned QUIET_MESSAGES_MAX = 12; /* of an honest node, for each other one */
constexpr unsigned QUIET_MESSAGES_PER_LIE_MAX = 10;
constexpr unsigned QUIET_BYTES_MAX = 4096; /* of such a message */

struct sent {
    uint64_t n, bytes;
};

static struct sent sent_by(const struct world *world, bool is_honest)
{
    struct sent sent = {0, 0};

    for (uint32_t i = 0; i < world->n; i++) {
        if ((world->nodes[i].lies == 0) != is_honest)
            continue;
        sent.n += world->nodes[i].n_sent;
        sent.bytes += world->nodes[i].bytes_sent;
    }
    return sent;
}

/* A liar may make honest nodes answer, but not say more than it does itself. */
static void check_quiet(struct world *world)
{
    struct sent before = sent_by(world, true);
    struct sent liars_before = sent_by(world, false);

    world_run(world, world->now_ms + QUIET_MS);
    struct sent after = sent_by(world, true);
    uint64_t n = after.n - before.n;
    uint64_t n_lies = sent_by(world, false).n - liars_before.n;
    uint64_t n_max =
        QUIET_MESSAGES_MAX * world->n * (world->n - 1) + QUIET_MESSAGES_PER_LIE_MAX * n_lies;
    if (n > n_max)
        world_fail(world, "%" PRIu64 " messages when nothing happens, %" PRIu64 " of liars", n,
                   n_lies);
    else if (after.bytes - before.bytes > n * QUIET_BYTES_MAX)
        world_fail(world, "%" PRIu64 " bytes in %" PRIu64 " messages when nothing happens",
                   after.bytes - before.bytes, n);
    if (world->is_tracing)
        (void)fprintf(stderr,
                      "quiet: %" PRIu64 " messages, %" PRIu64 " bytes, %" PRIu64 " of liars\n", n,
                      after.bytes - before.bytes, n_lies);
}

static void run(struct world *world)
{
    uint64_t end_ms = TROUBLE_MS + EQUAL_WITHIN_MS;

    world_run(world, TROUBLE_MS + 20000u);
    while (!check_is_equal(world) && world->now_ms < end_ms && world->failure[0] == '\0')
        world_run(world, world->now_ms + STEP_MS);
    if (world->is_tracing)
        (void)fprintf(stderr, "equal at %" PRIu64 " ms\n", world->now_ms);
    if (!check_is_equal(world))
        world_fail(world, "honest nodes differ long after the last fault");
    world_run(world, world->now_ms + 60000u);
    check_quiet(world);
    if (!check_is_equal(world))
        world_fail(world, "honest nodes differ again");
}

static bool try_seed(uint64_t seed, bool is_tracing, void (*story)(struct world *))
{
    static struct world world;

    world_init(&world, seed, is_tracing);
    story(&world);
    bool is_good = world.failure[0] == '\0';
    if (!is_good) {
        (void)printf("FAILED seed %" PRIu64 " at %" PRIu64 " ms: %s\n", seed, world.now_ms,
                     world.failure);
        for (uint32_t i = 0; i < world.n; i++)
            for (unsigned lie = 0; lie < LIES_N; lie++)
                if ((world.nodes[i].lies & (1u << lie)) != 0)
                    (void)printf("  %s %s\n", world.nodes[i].name, lie_text(lie));
    }
    if (is_tracing)
        check_print_feeds(&world);
    world_release(&world);
    return is_good;
}

int main(int argc, char **argv)
{
    bool is_tracing = argc > 1 && strcmp(argv[1], "--trace") == 0;
    bool has_anchors = argc > 1 + is_tracing && strcmp(argv[1 + is_tracing], "--anchors") == 0;
    int at = 1 + is_tracing + has_anchors;

    if (argc <= at || sodium_init() < 0) {
        (void)fputs("usage: exchange_sim [--trace] [--anchors] FIRST_SEED [N]\n", stderr);
        return 64;
    }
    if (!is_tracing)
        log_set_level(LOG_LEVEL_ERROR);
    uint64_t first = strtoull(argv[at], nullptr, 10);
    uint64_t n = argc > at + 1 ? strtoull(argv[at + 1], nullptr, 10) : 1;
    for (uint64_t seed = first; seed < first + n; seed++)
        if (!try_seed(seed, is_tracing, has_anchors ? anchors_run : run))
            return 1;
    (void)printf("%" PRIu64 " seeds: equal state, %s, nobody honest accused\n", n,
                 has_anchors ? "exact values" : "silence");
    (void)printf("%" PRIu64 " passed, 0 failed\n", n);
    return 0;
}
