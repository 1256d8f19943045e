/*
 * execute - what executing committed lease events costs one node, without network, disk or
 * signatures: microseconds of CPU an event, and nothing else on the machine matters much.
 *
 * Blocks of 20 bundles with 100 leases each; as many run out as are issued.
 */
#include "tests/support/unit.h"

#include "tests/support/authority_world.h"

#include <stdio.h>
#include <time.h>

#define BLOCK_BUNDLES 20u
#define BUNDLE_EVENTS 100u
#define BLOCKS_LIVE 10u /* how long a lease lasts */
#define BLOCKS_MEASURED 50u
#define BLOCK_MS 100u

static double cpu_us(void)
{
    struct timespec now;

    ck_assert_int_eq(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now), 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

static void fill_block(struct world *world, unsigned int number)
{
    char resource[64];

    for (unsigned int i = 0; i < BLOCK_BUNDLES; i++) {
        world_bundle(world, 0);
        for (unsigned int j = 0; j < BUNDLE_EVENTS; j++) {
            (void)snprintf(resource, sizeof(resource), "bench/%u/%u/%u", number, i, j);
            union event_payload payload = issue_of(resource, "bench", BLOCKS_LIVE * BLOCK_MS);
            world_event(world, EVENT_LeaseIssued, &payload);
        }
    }
}

START_TEST(blocks_of_leases)
{
    struct world *world = world_new();
    double used_us = 0;

    for (unsigned int i = 0; i < BLOCKS_LIVE + BLOCKS_MEASURED; i++) {
        world->time_ms += BLOCK_MS;
        fill_block(world, i);
        double from_us = cpu_us();
        const struct executed *executed = world_apply(world);
        ck_assert_uint_eq(executed->n_rejected, 0);
        used_us += i < BLOCKS_LIVE ? 0 : cpu_us() - from_us;
    }
    (void)printf("%.2f us of CPU an event\n",
                 used_us / (BLOCKS_MEASURED * BLOCK_BUNDLES * BUNDLE_EVENTS));
}
END_TEST

UNIT_MAIN("execute", NULL, worlds_end, { tcase_add_test(tc, blocks_of_leases); })
