/*
 * validators_world - a world with validators, and the changes that people approve.
 *
 * Signatures are not made here: they are checked before execution sees a bundle.
 */
#ifndef APM2_TESTS_VALIDATORS_WORLD_H
#define APM2_TESTS_VALIDATORS_WORLD_H

#include "common/pure/event/approval.h"
#include "services/consensus/authority/governance/validator.h"

#include "tests/support/authority_world.h"
#include "tests/support/unit.h"

#define SOON_MS 5000u

/* Approvals of `n` keys, sorted as they stand in an event. Their signatures were checked. */
static inline struct span approved_by(const struct key *keys, uint32_t n)
{
    static struct approvals approvals;

    approvals.n = 0;
    for (uint32_t i = 0; i < n; i++)
        ck_assert(approvals_add(&approvals, &(struct approval){.key = keys[i]}));
    return approvals_bytes(&approvals);
}

static inline struct span approved_by_t0(uint32_t n)
{
    const struct key keys[] = {t0_key(0), t0_key(1), t0_key(2)};
    return approved_by(keys, n);
}

static inline struct span approved_by_validators(uint32_t n)
{
    struct key keys[VALIDATORS_MAX];
    for (uint32_t i = 0; i < n; i++)
        keys[i] = validator_key(i, 0);
    return approved_by(keys, n);
}

static inline struct hash instance_of(unsigned int n, unsigned int generation)
{
    struct key key = validator_key(n, generation);
    struct hash instance;
    memcpy(instance.b, key.b, sizeof(key.b));
    return instance;
}

static inline struct world *world_of_validators(unsigned int n)
{
    n_validators = n;
    struct world *world = world_new();
    n_validators = 0;
    return world;
}

/* What voters say of the change, then what execution does. Both must agree, and on the set. */
static inline enum outcome change_in(struct world *world, const char *space, enum event_type type,
                                     const union event_payload *payload)
{
    struct members next = {.n = 0}, now;
    (void)world_bundle_in(world, 0, space);
    world_event(world, type, payload);
    enum outcome judged = authority_judge_change(world->authority, &world->bundles[0],
                                                 world->height + 1, world->time_ms, &next);
    world->next_set = (struct hash){{1}};
    ck_assert_int_eq(world_apply(world)->codes.data[0], judged);
    authority_members(world->authority, &now);
    if (judged == OUTCOME_APPLIED) {
        struct hash a = members_digest(&next), b = members_digest(&now);
        ck_assert(hash_eq(&a, &b));
        ck_assert(members_are_valid(&now));
    }
    return judged;
}

static inline enum outcome change(struct world *world, enum event_type type,
                                  const union event_payload *payload)
{
    return change_in(world, "kernel", type, payload);
}

static inline union event_payload removal_of(const char *id, struct hash replaces,
                                             struct span approvals)
{
    return (union event_payload){.ValidatorRemoved = {.id = text(id),
                                                      .replaces = replaces,
                                                      .expires_at_ms = 1000000 + SOON_MS,
                                                      .approvals = approvals}};
}

static inline enum outcome remove_validator(struct world *world, unsigned int n,
                                            struct span approvals)
{
    char id[8];
    snprintf(id, sizeof(id), "v%u", n);
    union event_payload payload = removal_of(id, instance_of(n, 0), approvals);
    return change(world, EVENT_ValidatorRemoved, &payload);
}

static inline enum outcome replace(struct world *world, enum event_type type, struct span card,
                                   struct hash replaces)
{
    union event_payload payload = {
        .ValidatorKeyRotated = {.card = card,
                                .replaces = replaces,
                                .expires_at_ms = world->time_ms + SOON_MS,
                                .approvals = approved_by_validators(3)}};
    return change(world, type, &payload);
}

static inline enum outcome add(struct world *world, struct span card, uint32_t n_t0)
{
    union event_payload payload = {.ValidatorAdded = {.card = card,
                                                      .expires_at_ms = 1000000 + SOON_MS,
                                                      .approvals = approved_by_t0(n_t0)}};
    return world_do(world, 1, EVENT_ValidatorAdded, &payload);
}

static inline enum outcome enter(struct world *world, unsigned int n, unsigned int generation)
{
    char id[8];
    snprintf(id, sizeof(id), "v%u", n);
    union event_payload payload = {.EpochChanged = {.id = text(id),
                                                    .key = validator_key(n, generation),
                                                    .instance = instance_of(n, generation),
                                                    .height = world->height,
                                                    .block = world->last_block,
                                                    .signature = {{1}}}};
    return change(world, EVENT_EpochChanged, &payload);
}

static inline uint32_t place_of(const struct world *world, unsigned int n, unsigned int generation)
{
    struct members members;
    struct key key = validator_key(n, generation);
    struct hash instance = instance_of(n, generation);
    authority_members(world->authority, &members);
    uint32_t place = members_pin(&members, &key, &instance);
    return place == members.n ? VALIDATORS_MAX : place;
}

#endif
