/* Storing objects, and their ends with a lease or by time. */
#include "tests/oracle/model/reserved.h"
#include "tests/oracle/model/steps.h"
#include "tests/oracle/model/reads.h"

struct model_object *model_object(const struct model *model, uint32_t space, struct span name)
{
    EACH (object, model->objects)
        if (object->space == space && span_eq(object->fact.name, name))
            return object;
    return nullptr;
}

struct model_object model_next_object(const struct attempt *attempt, struct span name)
{
    const struct model_object *old = model_object(attempt->model, attempt->space, name);
    const uint64_t revision = model_revision(attempt->model, attempt->seq);
    struct model_object next = {.space = attempt->space, .fact = {name, .created = revision}};

    if (old != nullptr)
        next = *old;
    next.fact.revision = revision;
    next.fact.n_changes++;
    return next;
}

enum outcome model_bind_object(const struct attempt *attempt, struct span resource,
                               const struct hash *id, struct object_fact *object)
{
    const struct model_lease *lease = model_lease(attempt->model, attempt->space, resource);

    object->lease = resource;
    object->lease_id = lease != nullptr ? lease->id : (struct hash){{0}};
    if (resource.size == 0)
        return OUTCOME_APPLIED;
    if (lease == nullptr || model_is_lost(attempt->model, lease) ||
        (!hash_is_zero(id) && !hash_eq(id, &lease->id)))
        return OUTCOME_LEASE_LOST;
    if (model_may_release(attempt, lease))
        return OUTCOME_APPLIED;
    const struct model_read read = {READS_NAME, attempt->signer, attempt->space, .name = resource};
    return !model_limits_reads(attempt->model, attempt->space) ||
                   model_may_read(attempt->model, read)
               ? OUTCOME_LEASE_NOT_HOLDER
               : OUTCOME_LEASE_LOST;
}

/* A capability for which the object counts already needs room only for its growth. An object that
 * leaves a promise is new for the root. `at` is the payer or lies above it. */
static bool has_room_at(const struct model *model, const struct model_object *old, uint32_t payer,
                        uint32_t at, struct model_demand demand)
{
    const bool is_root = model->capabilities.at[at].depth == 0;

    if (is_root && model_promised_grant(model, demand.limit, payer) != MODEL_NONE)
        return true;
    if (is_root && old != nullptr &&
        model_promised_grant(model, demand.limit, old->payer) != MODEL_NONE)
        return model_is_free_for_root(model, at, demand);
    if (old != nullptr && model_descends(model, old->payer, at))
        demand.n -=
            smaller(demand.n, demand.limit == LIMIT_objects_max ? 1 : model_cells(&old->fact));
    return demand.n == 0 || model_fits_share(model, at, demand);
}

static bool has_room(const struct model *model, uint32_t capability, const void *context)
{
    const struct model_object *next = context;
    const struct model_object *old = model_object(model, next->space, next->fact.name);
    const struct model_demand entry = {LIMIT_objects_max, 1,
                                       model_count_free(model, LIMIT_objects_max)};
    const struct model_demand cells = {LIMIT_object_cells_max, model_cells(&next->fact),
                                       model_count_free(model, LIMIT_object_cells_max)};

    for (uint32_t at = capability; at != MODEL_NONE; at = model->capabilities.at[at].parent)
        if (!has_room_at(model, old, capability, at, entry) ||
            !has_room_at(model, old, capability, at, cells))
            return false;
    return true;
}

void model_insert_object(struct model *model, const struct model_object *object)
{
    struct model_object *at = APPEND(model->objects);

    for (; at > model->objects.at && span_order(at[-1].fact.name, object->fact.name) > 0; at--)
        at[0] = at[-1];
    *at = *object;
}

enum outcome model_store(struct attempt *attempt, struct model_object object, struct span right)
{
    struct model *model = attempt->model;
    struct model_object *at = model_object(model, object.space, object.fact.name);
    const struct model_need need = {attempt->signer, object.space, right, object.fact.name};

    const bool is_full =
        (at == nullptr && model_count_free(model, LIMIT_objects_max) == 0) ||
        model_cells(&object.fact) > model_count_free(model, LIMIT_object_cells_max) +
                                        (at != nullptr ? model_cells(&at->fact) : 0);
    object.payer = is_full ? MODEL_NONE : model_charge(model, need, has_room, &object);
    if (object.payer == MODEL_NONE) {
        model_expect_write_beyond_quota(attempt, &object, right);
        return is_full ? OUTCOME_STATE_FULL : OUTCOME_OBJECT_SHARE_FULL;
    }
    if (object.type_prefix.size == 0)
        model_note_author(attempt, &object);
    if (at == nullptr)
        model_insert_object(model, &object);
    else
        *at = object;
    return OUTCOME_APPLIED;
}

void model_note_object(struct model *model, enum model_change_kind kind,
                       const struct model_object *object, uint64_t seq)
{
    *APPEND(model->changes) =
        (struct model_change){kind, object->space, seq, .object = object->fact};
}

/* ---- ends ---- */

void model_expire_object(struct attempt *attempt, struct model_object *object, uint64_t revision)
{
    const struct object_fact *fact = &object->fact;
    const uint64_t seq = fact->name.size <= 512 ? DERIVE(attempt, object->space, ObjectExpired,
                                                         fact->name, fact->lease, fact->lease_id)
                                                : DERIVE(attempt, object->space, ObjectsRemoved,
                                                         fact->name, fact->lease, fact->lease_id);

    object->fact.revision = revision;
    model_note_object(attempt->model, OBJECT_IS_EXPIRED, object, seq);
    REMOVE(attempt->model->objects, object);
    model_follow_keys(attempt);
}

/* The object whose end or lapse the product records next. All three records begin with its name. */
static struct model_object *peek_object(const struct attempt *attempt)
{
    const struct told_record told = attempt_peek(attempt);

    if (told.type != EVENT_ObjectExpired && told.type != EVENT_ObjectsRemoved &&
        told.type != EVENT_ObjectLapsed)
        return nullptr;
    return model_object(attempt->model, told.space, told.payload.ObjectExpired.name);
}

/* An object whose lease has ended. With `lease_id`, only a plain object of that lease. */
static struct model_object *next_orphan(const struct attempt *attempt, const struct hash *lease_id)
{
    struct model_object *told = peek_object(attempt), *found = nullptr;

    EACH (object, attempt->model->objects) {
        if (object->fact.lease.size == 0 ||
            model_lease_by_id(attempt->model, &object->fact.lease_id) != nullptr ||
            (lease_id != nullptr &&
             (object->type_prefix.size > 0 || !hash_eq(lease_id, &object->fact.lease_id))))
            continue;
        if (found == nullptr || object == told)
            found = object;
    }
    return found;
}

/* The plain objects of a lease end at one revision. Its typed objects may divide them into groups.
 */
static void end_together(struct attempt *attempt, const struct model_object *one, uint64_t n_told)
{
    const struct model *model = attempt->model;
    const struct hash lease_id = one->fact.lease_id;
    const uint64_t revision = model_revision(model, model_next_seq(model, one->space));
    uint64_t n_plain = 0, n_typed = 0;

    EACH (object, model->objects)
        if (hash_eq(&object->fact.lease_id, &lease_id))
            ++*(object->type_prefix.size > 0 ? &n_typed : &n_plain);
    uint64_t n = model->rules < 4 ? 1 : n_typed > 0 ? smaller(n_plain, n_told) : n_plain;
    if (n > 1)
        DERIVE(attempt, one->space, ObjectsSettled, .following = n, .lease_id = lease_id);
    for (; n > 0; n--)
        model_expire_object(attempt, next_orphan(attempt, &lease_id), revision);
}

void model_end_leased_objects(struct attempt *attempt)
{
    for (struct model_object *object; (object = next_orphan(attempt, nullptr)) != nullptr;) {
        const struct told_record told = attempt_peek(attempt);
        const struct payload_ObjectsSettled *group = &told.payload.ObjectsSettled;
        if (told.type == EVENT_ObjectsSettled && group->following > 0 &&
            next_orphan(attempt, &group->lease_id) != nullptr)
            end_together(attempt, next_orphan(attempt, &group->lease_id), group->following);
        else if (object->type_prefix.size > 0)
            model_lapse(attempt, object);
        else
            end_together(attempt, object, 1);
    }
}

static uint64_t lapse_time(const struct model_object *object)
{
    return object != nullptr && object->fact.typed.lapses_ms > 0 ? object->fact.typed.lapses_ms
                                                                 : UINT64_MAX;
}

void model_lapse_objects(struct attempt *attempt)
{
    for (;;) {
        struct model_object *first = peek_object(attempt);
        EACH (object, attempt->model->objects)
            first = lapse_time(object) < lapse_time(first) ? object : first;
        if (lapse_time(first) > attempt->model->time_ms)
            return;
        model_lapse(attempt, first);
    }
}

void model_rewind_objects(struct model *model)
{
    EACH (object, model->objects) {
        const uint64_t entered_ms = smaller(object->entered_ms, model->time_ms + AFTER_REWIND_MS);
        if (object->fact.typed.lapses_ms > 0)
            object->fact.typed.lapses_ms -= object->entered_ms - entered_ms;
        object->entered_ms = entered_ms;
    }
}
