/* The rows of prices.c about capabilities and keys. */
#ifndef APM2_TESTS_PRICES_CAPABILITIES_H
#define APM2_TESTS_PRICES_CAPABILITIES_H

#include "tests/bench/prices.h"

static inline struct span id_of(uint32_t i)
{
    return text(crowded_name("id", i) + CROWDED_PREFIX_BYTES - 50);
}

static inline void add_delegations(struct world *world)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityDelegated, .from = text("usable"), .capability_id = id_of(i),
            .subject = actor_key(150 + i), .rights = crowded_rights(0));
}

static inline void add_revocations(struct world *world)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityRevoked, .capability_id = id_of(i));
}

static inline void price_CapabilityGranted(struct world *world)
{
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityGranted, .capability_id = id_of(i), .subject = actor_key(150 + i),
            .rights = crowded_rights(0), .resource_prefix = text(crowded_name("g", i)));
    measure(world, "CapabilityGranted", OUTCOME_APPLIED);
    add_revocations(world);
    expect_all(world, "revoking", OUTCOME_APPLIED);

    struct event_list unheld = crowded_rights(0);
    unheld.items[EVENT_LIST_MAX - 1] = text("zzzzzzzzzz/c31");
    (void)world_bundle(world, CROWDED);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityGranted, .capability_id = id_of(i), .subject = actor_key(150),
            .rights = unheld, .resource_prefix = text(crowded_name("g", i)));
    measure(world, "CapabilityGranted, from none", OUTCOME_CAPABILITY_NOT_SUBSET);
}

static inline void price_CapabilityDelegated(struct world *world)
{
    add_delegations(world);
    measure(world, "CapabilityDelegated", OUTCOME_APPLIED);
    add_revocations(world);
    expect_all(world, "revoking", OUTCOME_APPLIED);
}

static inline void price_CapabilityRevoked(struct world *world)
{
    add_delegations(world);
    expect_all(world, "delegating", OUTCOME_APPLIED);
    add_revocations(world);
    measure(world, "CapabilityRevoked", OUTCOME_APPLIED);
}

/* Two lists of 32 rights that have 32 others in common, which are found last. */
static inline struct event_list crossing_rights(bool of_parent)
{
    static char names[EVENT_LIST_MAX][16];
    struct event_list list = {.n = 0};

    for (; list.n < EVENT_LIST_MAX - 2; list.n++) {
        (void)snprintf(names[list.n], sizeof(names[0]), "zzzzzzzzz%02u/*", list.n);
        list.items[list.n] = of_parent ? crowded_rights(0).items[2 + list.n] : text(names[list.n]);
    }
    list.items[list.n++] = text(of_parent ? "*/a" : "zzzzzzzzzz/b");
    list.items[list.n++] = text(of_parent ? "zzzzzzzzzz/b" : "lease/b");
    return list;
}

/* Each descendant has the most rights, and loses a part of each term. */
static inline void price_CapabilityAmended(struct world *world)
{
    (void)world_bundle(world, 0);
    ADD(world, CapabilityGranted, .capability_id = text("amended"), .subject = actor_key(149),
        .rights = {1, {text("*/*")}}, .actors_max = N);
    (void)world_bundle(world, 149);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityGranted, .capability_id = id_of(i), .subject = actor_key(150 + i),
            .rights = crossing_rights(false));
    expect_all(world, "granting", OUTCOME_APPLIED);
    (void)world_bundle(world, 0);
    ADD(world, CapabilityAmended, .capability_id = text("amended"), .rights = crossing_rights(true),
        .resource_prefix = text(crowded_name("g", 0)), .ttl_ms = DAY_MS, .descendants_max = N);
    measure(world, "CapabilityAmended, with 100 descendants", OUTCOME_APPLIED);
    (void)world_bundle(world, 0);
    for (uint32_t i = 0; i < N; i++)
        ADD(world, CapabilityAmended, .capability_id = id_of(i), .leases_max = 1);
    measure(world, "CapabilityAmended", OUTCOME_APPLIED);
    ck_assert_int_eq(do_revoke(world, 0, "amended"), OUTCOME_APPLIED);
    (void)world_apply(world);
}

/* By the root's owner, who has to be found above each capability; there and back. */
static inline void price_KeyRotated(struct world *world)
{
    for (uint32_t i = 0; i < 2; i++) {
        (void)world_bundle(world, 0);
        ADD(world, KeyRotated, actor_key(CROWDED + 1 - i), {{1}}, actor_key(CROWDED + i));
        measure(world, "KeyRotated", OUTCOME_APPLIED);
    }
}

#endif
