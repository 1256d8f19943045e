#include "tests/sim/checkers/check_object.h"

#include "tests/support/fake_sig.h"

/* nullptr: it has no lease that is in force. */
static const struct lease_standing *lease_of(const struct shown_object *object,
                                             const struct lease_standing leases[N_RESOURCES])
{
    for (uint32_t i = 0; i < N_RESOURCES; i++)
        if (leases[i].is_in_force && hash_eq(&leases[i].grant, &object->grant))
            return &leases[i];
    return nullptr;
}

enum outcome checked_objects_due(const struct checked_objects *objects,
                                 const struct object_call *call, uint32_t client,
                                 const struct lease_standing leases[N_RESOURCES])
{
    for (uint32_t i = 0; i < call->n; i++)
        if (call->list[i].has_if_revision &&
            call->list[i].if_revision != objects->all[call->list[i].object].revision)
            return OUTCOME_REVISION_MISMATCH;
    for (uint32_t i = 0; i < call->n; i++) {
        const struct object_wish *wish = &call->list[i];
        const struct lease_standing *present = lease_of(&objects->all[wish->object], leases);
        if (wish->has_lease && !leases[wish->resource].is_in_force)
            return OUTCOME_LEASE_LOST;
        if ((wish->has_lease && leases[wish->resource].client != client) ||
            (present != nullptr && present->client != client))
            return OUTCOME_LEASE_NOT_HOLDER;
    }
    return OUTCOME_APPLIED;
}

void checked_objects_apply(struct checked_objects *objects, const struct object_call *call,
                           uint64_t revision, const struct lease_standing leases[N_RESOURCES])
{
    objects->revision = revision;
    for (uint32_t i = 0; i < call->n; i++) {
        const struct object_wish *wish = &call->list[i];
        struct shown_object *object = &objects->all[wish->object];
        const struct shown_object after = {
            revision, object->revision != 0 ? object->created : revision, object->n_changes + 1,
            fake_digest(0, object_value(wish)),
            wish->has_lease ? leases[wish->resource].grant : (struct hash){{0}}};
        *object = wish->is_delete ? (struct shown_object){.revision = 0} : after;
    }
}

const char *checked_objects_expire(struct checked_objects *objects, struct span name,
                                   const struct lease_standing leases[N_RESOURCES])
{
    for (uint32_t i = 0; i < N_OBJECTS; i++) {
        struct shown_object *object = &objects->all[i];
        if (!span_eq(name, object_name_of(i)) || hash_is_zero(&object->grant))
            continue;
        if (lease_of(object, leases) != nullptr)
            return "an object ends while its lease is in force";
        *object = (struct shown_object){.revision = 0};
        return nullptr;
    }
    return "an object expires that does not exist, or has no lease";
}

const char *checked_objects_compare(const struct checked_objects *objects,
                                    const struct shown_object shown[N_OBJECTS],
                                    const struct lease_standing leases[N_RESOURCES])
{
    for (uint32_t i = 0; i < N_OBJECTS; i++)
        if (!hash_is_zero(&shown[i].grant) && lease_of(&shown[i], leases) == nullptr)
            return "an object outlives its lease";
    return memcmp(objects->all, shown, sizeof(objects->all)) != 0
               ? "a query shows other objects than the outcomes"
               : nullptr;
}
