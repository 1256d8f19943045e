/* Limits, quotas and shares (docs/execution.md, "Room"). */
#include "tests/oracle/model/reserved.h"

static uint64_t minus(uint64_t a, uint64_t b)
{
    return a > b ? a - b : 0;
}

uint64_t model_cells(const struct object_fact *object)
{
    return (object->name.size + object->value.size + 255) / 256;
}

/* A revocation with release_leases gives the room back to the ancestors at once. */
static bool counts_for(const struct model *model, uint32_t payer, uint32_t capability)
{
    return model_descends(model, payer, capability) &&
           model_released_above(model, payer) == model_released_above(model, capability);
}

uint64_t model_count_charged(const struct model *model, enum limit limit, uint32_t capability)
{
    const struct model_capability *all = model->capabilities.at;
    uint64_t n = 0;

    if (limit == LIMIT_leases_max) {
        EACH (lease, model->leases)
            n += counts_for(model, lease->payer, capability);
    } else if (limit == LIMIT_actors_max) {
        for (uint32_t i = capability + 1; i < model->capabilities.n; i++)
            n += counts_for(model, i, capability) &&
                 (all[i].state == ROW_LIVE ||
                  (all[i].is_removed && model_count_charged(model, LIMIT_leases_max, i) > 0));
    } else {
        EACH (object, model->objects)
            if (model_descends(model, object->payer, capability))
                n += limit == LIMIT_objects_max ? 1 : model_cells(&object->fact);
    }
    return n;
}

uint64_t model_count_live(const struct model *model)
{
    uint64_t n = 0;

    EACH (capability, model->capabilities) {
        bool counts = capability->state == ROW_LIVE;
        for (const struct model_capability *older = model->capabilities.at;
             capability->depth == 0 && older < capability; older++)
            counts &= older->depth > 0 || !key_eq(&older->subject, &capability->subject);
        n += counts;
    }
    return n;
}

uint64_t model_count_actors(const struct model *model)
{
    uint64_t n = 0;

    EACH (actor, model->actors)
        n += key_is_zero(&actor->successor);
    return n;
}

uint64_t model_count_used(const struct model *model, enum limit limit)
{
    uint64_t n = 0;

    if (limit == LIMIT_leases_max)
        return model->leases.n;
    if (limit == LIMIT_objects_max)
        return model->objects.n;
    if (limit == LIMIT_actors_max)
        return model_count_live(model) + minus(model_count_actors(model), model_count_live(model));
    if (limit == LIMIT_capabilities_max) {
        EACH (capability, model->capabilities)
            n += !capability->is_forgotten;
        return n;
    }
    EACH (object, model->objects)
        n += model_cells(&object->fact);
    return n;
}

uint64_t model_count_free(const struct model *model, enum limit limit)
{
    return minus(model->parameters.limits[limit], model_count_used(model, limit));
}

/* Half of the table is reserved for the roots in equal parts. Promises come before these. */
static uint64_t free_for_root(const struct model *model, uint32_t root, struct model_demand demand)
{
    uint64_t size = model->parameters.limits[demand.limit], n_roots = 0, reserved = 0, own = 0;

    if (demand.limit == LIMIT_actors_max)
        size = smaller(size, model->parameters.limits[LIMIT_capabilities_max]);
    EACH (capability, model->capabilities)
        n_roots += capability->depth == 0;
    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        if (model->capabilities.at[i].depth > 0)
            continue;
        const uint64_t unused =
            minus(size / 2 / n_roots, minus(model_count_charged(model, demand.limit, i),
                                            model_count_promised(model, demand.limit, i).n_used));
        reserved += unused;
        own += i == root ? unused : 0;
    }
    if (!model_keeps_promises(model, demand.limit))
        return minus(demand.n_free, reserved) + own;
    const uint64_t n_free =
        minus(demand.n_free, model_count_promised(model, demand.limit, MODEL_NONE).n_unused);
    return smaller(minus(n_free, reserved) + own, n_free);
}

bool model_is_free_for_root(const struct model *model, uint32_t root, struct model_demand demand)
{
    return demand.n <= free_for_root(model, root, demand);
}

bool model_fits_share(const struct model *model, uint32_t capability, struct model_demand demand)
{
    const struct model_capability *own = &model->capabilities.at[capability];
    const uint64_t used = model_count_charged(model, demand.limit, capability);
    const uint64_t quota = demand.limit == LIMIT_actors_max   ? own->actors_max
                           : demand.limit == LIMIT_leases_max ? own->leases_max
                                                              : 16 * own->leases_max;

    if (quota > 0)
        return used + demand.n <= quota;
    if (own->depth > 1 || demand.n_free == 0) /* a full table has an outcome of its own */
        return true;
    if (own->depth == 0)
        return model_is_free_for_root(model, capability, demand);
    /* Before it adds the last entry, a delegate has to hold fewer than are free. */
    return used + demand.n - 1 < minus(free_for_root(model, own->parent, demand), demand.n - 1);
}

bool model_fits_shares(const struct model *model, uint32_t capability, const void *context)
{
    const struct model_demand *demand = context;

    for (uint32_t at = capability; at != MODEL_NONE; at = model->capabilities.at[at].parent)
        if (!model_fits_share(model, at, *demand) &&
            (model->capabilities.at[at].depth > 0 ||
             !model_is_promised(model, demand->limit, capability)))
            return false;
    return true;
}

bool model_has_room_for_lease(const struct model *model, uint32_t capability, const void *)
{
    const struct model_demand one = {LIMIT_leases_max, 1,
                                     model_count_free(model, LIMIT_leases_max)};

    return model_fits_shares(model, capability, &one);
}

static uint32_t ancestor_at(const struct model *model, uint32_t capability, uint32_t depth)
{
    while (model->capabilities.at[capability].depth > depth)
        capability = model->capabilities.at[capability].parent;
    return capability;
}

bool model_has_room_for_waiter(const struct model *model, uint32_t payer, uint32_t n_before)
{
    const uint64_t n_places = 1024 + minus(model->parameters.limits[LIMIT_leases_max], 1024);
    const uint32_t depth = model->capabilities.at[payer].depth;
    const uint32_t grant = model_promised_grant(model, LIMIT_leases_max, payer);
    uint64_t weight = model->waiters.n + model_count_promised_places(model, MODEL_NONE);

    if (n_before == 0 && grant != MODEL_NONE && model_count_promised_places(model, grant) > 0)
        return model->waiters.n < n_places;
    weight += n_before * (2 + smaller(depth, 2));
    EACH (waiter, model->waiters) {
        weight += model_descends(model, waiter->payer, ancestor_at(model, payer, 0));
        weight += depth > 0 && model_descends(model, waiter->payer, ancestor_at(model, payer, 1));
        weight += depth > 1 && waiter->payer == payer;
    }
    return weight < n_places;
}

bool model_key_has_room(const struct model *model, const struct key *key, uint32_t parent)
{
    const struct model_capability *all = model->capabilities.at;
    const struct key *delegate = &all[ancestor_at(model, parent, 1)].subject;
    uint32_t n_of_root = 0, n_of_delegates = 0, n_of_delegate = 0;

    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        if (all[i].is_removed || !key_eq(&all[i].subject, key) ||
            !model_descends(model, i, ancestor_at(model, parent, 0)))
            continue;
        n_of_root += all[i].depth == 1;
        n_of_delegates += all[i].depth > 1;
        n_of_delegate +=
            all[i].depth > 1 && key_eq(&all[ancestor_at(model, i, 1)].subject, delegate);
    }
    return all[parent].depth == 0 ? n_of_root < 64 : n_of_delegate < 32 && n_of_delegates < 256;
}
