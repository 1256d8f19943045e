#include "services/consensus/authority/governance/limit.h"

#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/capability/share_count.h"

#define LIMITS_TAG "apm2/limits/1"
constexpr unsigned PLACES_MIN = 1024;

static uint32_t *value_of(struct authority_limits *limits, enum limit limit)
{
    uint32_t *const values[LIMITS] = {[LIMIT_leases_max] = &limits->leases,
                                      [LIMIT_capabilities_max] = &limits->capabilities,
                                      [LIMIT_actors_max] = &limits->actors,
                                      [LIMIT_objects_max] = &limits->objects,
                                      [LIMIT_object_cells_max] = &limits->object_cells};

    return values[limit];
}

static bool complete(enum limit limit, uint32_t *value, uint32_t *n_reserved)
{
    if (*value == 0)
        *value = limit_info(limit)->fallback;
    if (*n_reserved < *value)
        *n_reserved = *value;
    return *n_reserved <= limit_info(limit)->highest;
}

bool limit_complete(const struct authority_limits *limits, struct authority_limits *ret_limits)
{
    struct authority_limits all = *limits;

    if (all.expiry_heights_max == 0)
        all.expiry_heights_max = BUNDLE_EXPIRY_HEIGHTS_MAX;
    if (!complete(LIMIT_leases_max, &all.leases, &all.leases_reserved) ||
        !complete(LIMIT_capabilities_max, &all.capabilities, &all.capabilities_reserved) ||
        !complete(LIMIT_actors_max, &all.actors, &all.actors_reserved) ||
        !complete(LIMIT_objects_max, &all.objects, &all.objects_reserved) ||
        !complete(LIMIT_object_cells_max, &all.object_cells, &all.object_cells_reserved) ||
        all.expiry_heights_max > BUNDLE_EXPIRY_HEIGHTS_MAX)
        return false;
    *ret_limits = all;
    return true;
}

uint32_t limit_places(uint32_t leases)
{
    return leases > PLACES_MIN ? leases : PLACES_MIN;
}

void limit_apply(struct authority *authority)
{
    const struct authority_limits *limits = &authority->limits;

    authority->lease_table.capacity = limits->leases;
    authority->queues.place_table.capacity = limit_places(limits->leases);
    authority->queues.table.capacity = limit_places(limits->leases);
    authority->capability_table.capacity = limits->capabilities;
    authority->actor_table.capacity = actor_slots(limits->actors, authority->rules);
    authority->objects.table.capacity = limits->objects;
}

uint32_t authority_limit(const struct authority *authority, enum limit limit)
{
    struct authority_limits limits = authority->limits;

    return *value_of(&limits, limit);
}

/* Older rules know no such parameter. */
enum outcome limit_judge(const struct authority *authority, const struct limit_choice *choice)
{
    if (authority_next_rules(authority) < RULES_LIMITS ||
        choice->value > limit_highest(choice->limit, authority_next_rules(authority)))
        return OUTCOME_BAD_PAYLOAD;
    return choice->value < authority_limit(authority, choice->limit) ? OUTCOME_LIMIT_LOWERED
                                                                     : OUTCOME_APPLIED;
}

/* An entry of its own, so that the other parameters are hashed as under older rules. */
static void put(struct authority *authority)
{
    const struct hash key = hash_tagged(LIMITS_TAG, nullptr, 0);
    uint8_t bytes[32];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    for (enum limit limit = 0; limit < LIMITS; limit++)
        writer_u64(&writer, authority_limit(authority, limit));
    authority_put(authority, &key, &writer);
}

void limit_raise(struct authority *authority, const struct limit_choice *choice)
{
    *value_of(&authority->limits, choice->limit) = (uint32_t)choice->value;
    limit_apply(authority);
    /* A search that is under way has counted the slots of the smaller table. */
    if (authority->cleanup.n_left > 0)
        authority->cleanup.n_left = authority->lease_table.capacity;
    share_divide(authority);
    put(authority);
}
