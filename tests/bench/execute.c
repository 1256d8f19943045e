/*
 * execute - what executing an event costs one node, without network, disk or signatures.
 *
 *   CK_FORK=no BENCH_PHASE=saturated_100 execute
 *
 * It executes blocks like those that a phase of scripts/bench causes, and prints the number of
 * measured events and their CPU time as JSON. instructions.sh runs it under callgrind, and also
 * compiles it against the baseline's headers, so it may use only what those have.
 */
#include "tests/support/unit.h"

#include "tests/support/object_rig.h"

#include <stdio.h>
#include <time.h>

constexpr unsigned BLOCKS_LIVE =
    10; /* how long a lease lasts; afterwards as many run out as are issued */
constexpr unsigned BLOCKS_MEASURED = 16;
constexpr unsigned BLOCK_MS = 100;

static const struct shape {
    const char *phase;
    uint32_t n_bundles, n_events; /* of a block, and of a bundle */
    uint32_t value_bytes;         /* of a put; 0: the events issue leases */
} shapes[] = {
    {"lone_put", 1, 1, 344},   {"clients_100", 40, 1, 344}, {"lone_large", 1, 1, 1u << 20},
    {"large", 1, 1, 1u << 20}, {"one_at_a_time", 1, 1, 0},  {"saturated_100", 20, 100, 0},
};

static const struct shape *shape_of(const char *phase)
{
    for (size_t i = 0; phase != nullptr && i < N_ELEMENTS(shapes); i++)
        if (strcmp(phase, shapes[i].phase) == 0)
            return &shapes[i];
    (void)fprintf(stderr, "execute: set BENCH_PHASE to a phase that writes, such as lone_put\n");
    exit(2);
}

static void add_lease(struct world *world)
{
    char resource[64];

    (void)snprintf(resource, sizeof(resource), "bench/%u/%u", (unsigned int)world->height,
                   world->n_events);
    const union event_payload payload = issue_of(resource, "bench", BLOCKS_LIVE * BLOCK_MS);
    world_event(world, EVENT_LeaseIssued, &payload);
}

static void add_put(struct world *world, uint32_t value_bytes)
{
    struct object_edits edits = {.n = 1};
    char name[64];

    (void)snprintf(name, sizeof(name), "clients/%u", world->n_events);
    edits.list[0] = put_of(name, value_bytes);
    add_edits_as(world,
                 value_bytes > SMALL_VALUE_MAX ? EVENT_ObjectsTransacted : EVENT_ObjectsChanged,
                 &edits, 0);
}

static void fill_block(struct world *world, const struct shape *shape)
{
    world->time_ms += BLOCK_MS;
    world->n_bundles = world->n_events = 0;
    world->n_bytes = 0;
    for (uint32_t i = 0; i < shape->n_bundles; i++) {
        world_bundle(world, 0);
        for (uint32_t j = 0; j < shape->n_events; j++)
            if (shape->value_bytes == 0)
                add_lease(world);
            else
                add_put(world, shape->value_bytes);
    }
}

/* world_apply would also save the state, and execute the block again on a restored twin. */
static void apply_block(struct world *world)
{
    const struct wire_header header = {
        .rules_version = world->rules, .height = ++world->height, .time_ms = world->time_ms};

    execution_apply(world->execution, &header, world->bundles, world->n_bundles, &world->executed);
}

/* callgrind counts the instructions below the function of this name. */
__attribute__((noinline)) static clock_t measure_block(struct world *world)
{
    const clock_t began = clock();

    apply_block(world);
    return clock() - began;
}

START_TEST(blocks)
{
    const struct shape *shape = shape_of(getenv("BENCH_PHASE"));
    const uint32_t n_events = BLOCKS_MEASURED * shape->n_bundles * shape->n_events;
    struct world *world = world_new();
    clock_t used = 0;

    for (uint32_t i = 0; i < BLOCKS_LIVE + BLOCKS_MEASURED; i++) {
        fill_block(world, shape);
        if (i < BLOCKS_LIVE)
            apply_block(world);
        else
            used += measure_block(world);
        ck_assert_uint_eq(world->executed.n_applied, world->n_events);
    }
    (void)printf("{\"events\": %u, \"cpu_us\": %.2f}\n", n_events,
                 (double)used * 1e6 / CLOCKS_PER_SEC / n_events);
}
END_TEST

UNIT_MAIN("execute", nullptr, worlds_end, { tcase_add_test(tc, blocks); })
