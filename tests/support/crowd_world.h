/*
 * crowd_world - worlds with more actors and leases than authority_world.h has names for.
 */
#ifndef APM2_TESTS_CROWD_WORLD_H
#define APM2_TESTS_CROWD_WORLD_H

#include "tests/support/validators_world.h"

#define CROWD_TTL_MS 900000u

struct crowd_name {
    char text[32];
};

static inline struct crowd_name crowd_name(uint32_t n)
{
    struct crowd_name name;

    (void)snprintf(name.text, sizeof(name.text), "crowd/%u", n);
    return name;
}

static inline struct key crowd_key(uint32_t n)
{
    struct key key = {.b = {0xc0, [31] = 0xc0}};

    memcpy(key.b + 1, &n, sizeof(n));
    return key;
}

/* With validators, under these rules, and with address space for the highest limits. */
static inline struct world *crowd_world(uint64_t rules, struct authority_limits limits)
{
    limits.leases_reserved = LEASES_HIGHEST;
    limits.capabilities_reserved = CAPABILITIES_HIGHEST;
    limits.actors_reserved = ACTORS_HIGHEST;
    n_validators = 4;
    struct world *world = world_with(limits);
    n_validators = 0;
    world->rules = rules;
    (void)world_apply(world);
    return world;
}

static inline enum outcome crowd_set(struct world *world, const char *assignment)
{
    const union event_payload payload = {
        .ParameterChanged = {.assignment = text(assignment),
                             .number = authority_parameter_changes(world->authority) + 1,
                             .expires_at_ms = world->time_ms + SOON_MS,
                             .approvals = approved_by_t0(2)}};

    return change(world, EVENT_ParameterChanged, &payload);
}

/* The actor takes the leases, or grants the capabilities, with the numbers from `first` to before
 * `end`. Each capability goes to the key of its number. Returns how many were applied. */
static inline uint32_t crowd_add(struct world *world, unsigned int actor, enum event_type type,
                                 uint32_t first, uint32_t end)
{
    uint32_t n_applied = 0;

    for (uint32_t i = first; i < end; i++) {
        const struct crowd_name name = crowd_name(i);
        union event_payload payload = issue_of(name.text, "holder", CROWD_TTL_MS);
        if (type == EVENT_CapabilityGranted) {
            payload = (union event_payload){
                .CapabilityGranted = {.capability_id = text(name.text), .subject = crowd_key(i)}};
            add_rights(&payload.CapabilityGranted.rights, "lease/*");
        }
        if (world->n_bundles == 0)
            (void)world_bundle(world, actor);
        world_event(world, type, &payload);
        if (world->n_events == BUNDLE_EVENTS_MAX || i + 1 == end)
            n_applied += world_apply(world)->n_applied;
    }
    return n_applied;
}

/* Adds a bundle of the key with this number to the next block. */
static inline void crowd_event(struct world *world, uint32_t n, enum event_type type,
                               const union event_payload *payload)
{
    world_bundle(world, 255)->body.actor = crowd_key(n);
    world_event(world, type, payload);
}

static inline bool crowd_may_lease(const struct world *world, uint32_t n)
{
    const struct authority_question question = {text("kernel"), crowd_key(n), EVENT_LeaseIssued,
                                                text("x"), world->time_ms};

    return authority_may(world->authority, &question);
}

#endif
