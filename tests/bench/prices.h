/*
 * prices - the CPU time of each event type in the costliest known states, beside its price
 * (cost.h).
 *
 * A row is a function price_<Type>, so the program does not compile without one for a new type.
 */
#ifndef APM2_TESTS_PRICES_H
#define APM2_TESTS_PRICES_H

#include <time.h>

#include "tests/support/crowded_key.h"
#include "tests/support/queue_rig.h"
#include "tests/support/type_rig.h"
#include "tests/support/validators_world.h"

#define N 100u
#define DAY_MS 86400000u

#define ADD(world, Type, ...)                                                                      \
    world_event(world, EVENT_##Type, &(union event_payload){.Type = {__VA_ARGS__}})

/* Each row runs so often in each state, and its fastest time counts. */
#define PRICE_ROUNDS 5u
#define PRICE_LINES_MAX 64u

static struct price_line {
    const char *name;
    double price, us[CROWDING_END]; /* of one event */
} price_lines[PRICE_LINES_MAX];
static enum crowding price_crowding;

static inline double cpu_us(void)
{
    struct timespec now;

    ck_assert_int_eq(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now), 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* A change of the validators has its block to itself, so it costs the whole block. */
static inline double price_of_block(const struct world *world)
{
    struct wire_event event;
    double price = 0;

    for (uint32_t i = 0; i < world->n_events; i++) {
        ck_assert_int_eq(wire_decode_as(WIRE_event, world->events[i], &event), WIRE_OK);
        enum event_type type = event_type_of(event.type);
        price += event_changes_set(type) ? BLOCK_COST_MAX
                                         : cost_of_event(type, world->events[i].size) +
                                               cost_surcharge(type, event.payload, world->rules);
    }
    return price;
}

/* Executes the block that was put together. All its events must have this outcome. */
static inline void expect_all(struct world *world, const char *name, enum outcome outcome)
{
    const struct span codes = world_apply(world)->codes;

    for (size_t i = 0; i < codes.size; i++)
        if (codes.data[i] != outcome)
            ck_abort_msg("%s, event %zu: %s", name, i, outcome_name(codes.data[i]));
}

/* The same, and its time counts for the line with this name. */
static inline void measure(struct world *world, const char *name, enum outcome outcome)
{
    const double n = world->n_events, price = price_of_block(world), began_us = cpu_us();
    struct price_line *line = price_lines;

    expect_all(world, name, outcome);
    double us = (cpu_us() - began_us) / n;
    while (line->name != nullptr && strcmp(line->name, name) != 0)
        ck_assert(++line < price_lines + PRICE_LINES_MAX - 1);
    line->name = name;
    line->price = price / n;
    if (line->us[price_crowding] == 0 || us < line->us[price_crowding])
        line->us[price_crowding] = us;
}

#endif
