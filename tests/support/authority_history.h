/*
 * authority_history - random steps of a cluster's life: authority_blocks.h, and with it waiters,
 * objects, rotations, new namespaces, replaced roots and changes of the validators.
 *
 * The golden states of released rules are made from it. Add a new kind of step only for new rules.
 */
#ifndef APM2_TESTS_AUTHORITY_HISTORY_H
#define APM2_TESTS_AUTHORITY_HISTORY_H

#include "tests/support/authority_blocks.h"
#include "tests/support/object_rig.h"
#include "tests/support/queue_rig.h"
#include "tests/support/validators_world.h"

/* All zero at first. */
struct history {
    unsigned int generations[4]; /* of the validators' keys */
    uint32_t n_changes;          /* of the validators, applied */
};

static inline void add_waiters(struct world *world)
{
    char resource[16];

    for (uint32_t n = roll(world, 4); n > 0; n--) {
        (void)snprintf(resource, sizeof(resource), "r/%u", roll(world, 6));
        union event_payload wish = issue_of(resource, "w", 1 + roll(world, 300));
        const struct hash grant = grant_of(world, resource);
        if (roll(world, 3) == 0)
            wish.LeaseIssued.session = grant_of(world, "r/1");
        (void)world_bundle(world, roll(world, 4));
        if (roll(world, 2) == 0)
            (void)add_await(world, &wish);
        else
            add_about(world, roll(world, 2) == 0 ? EVENT_LeaseClaimed : EVENT_LeaseAbandoned,
                      resource, &grant);
    }
}

/* The owners of the roots, 0 and 1, keep their keys. */
static inline void add_rotation(struct world *world)
{
    const union event_payload payload = {
        .KeyRotated = {.new_key = actor_key(2 + roll(world, 8)), .possession = {{1}}}};

    (void)world_bundle(world, 2 + roll(world, 8));
    world_event(world, EVENT_KeyRotated, &payload);
}

static inline void rotate_validator(struct world *world, struct history *history)
{
    unsigned int n = roll(world, 4), *generation = &history->generations[n];
    uint8_t card[CARD_BYTES_MAX];
    const union event_payload payload = {
        .ValidatorKeyRotated = {.card = card_bytes(n, *generation + 1, card),
                                .replaces = instance_of(n, *generation),
                                .expires_at_ms = world->time_ms + SOON_MS,
                                .approvals = approved_by_t0(2)}};

    if (change(world, EVENT_ValidatorKeyRotated, &payload) == OUTCOME_APPLIED) {
        ++*generation;
        history->n_changes++;
    }
}

static inline void add_candidate(struct world *world)
{
    uint8_t card[CARD_BYTES_MAX];
    const unsigned int generation = roll(world, 50); /* compilers order arguments differently */
    const union event_payload payload = {
        .ValidatorAdded = {.card = card_bytes(5 + roll(world, 2), generation, card),
                           .expires_at_ms = world->time_ms + SOON_MS,
                           .approvals = approved_by_t0(2)}};

    (void)world_do(world, 1, EVENT_ValidatorAdded, &payload);
}

static inline void create_namespace(struct world *world)
{
    const union event_payload payload = {
        .NamespaceCreated = {.name = text("nowhere"),
                             .owner = actor_key(1),
                             .expires_at_ms = world->time_ms + SOON_MS,
                             .approvals = approved_by_t0(2)}};

    (void)change_in(world, "nowhere", EVENT_NamespaceCreated, &payload);
}

static inline void replace_a_root(struct world *world)
{
    const union event_payload payload = {
        .NamespaceRootReplaced = {.name = text("kernel"),
                                  .capability_id = text("root-b"),
                                  .owner = actor_key(1),
                                  .number =
                                      authority_root_changes(world->authority, text("kernel")) + 1,
                                  .keep_delegations = roll(world, 2),
                                  .release_leases = roll(world, 2),
                                  .expires_at_ms = world->time_ms + SOON_MS,
                                  .approvals = approved_by_t0(2)}};

    (void)change(world, EVENT_NamespaceRootReplaced, &payload);
}

/* Executes one block. The world has four validators. */
static inline void history_step(struct world *world, struct history *history, uint64_t seed)
{
    world->random = seed;
    uint32_t kind = roll(world, 60);

    if (kind < 2) {
        rotate_validator(world, history);
    } else if (kind == 2) {
        add_candidate(world);
    } else if (kind == 3) {
        create_namespace(world);
    } else if (kind == 4 && world->rules >= RULES_QUEUES) {
        replace_a_root(world);
    } else {
        add_random_block(world, world->random);
        if (world->rules >= RULES_QUEUES)
            add_waiters(world);
        if (world->rules >= RULES_OBJECTS)
            add_random_objects(world);
        if (roll(world, 3) == 0)
            add_rotation(world);
        (void)world_apply(world);
    }
}

#endif
