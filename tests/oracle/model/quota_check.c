/*
 * The invariant that a member can always use its quota, whatever the others do
 * (docs/reference/capability-rules.md#promises). It does not know how room is divided.
 *
 * A table *backs* its promises while it has a free entry for each unused one. T0 can promise room
 * that is already taken. But once a table backs its promises, only T0 may change that, and nobody
 * within a quota may be refused for lack of room.
 */
#include "tests/oracle/model/promises.h"
#include "tests/oracle/model/reserved.h"

/* Bits of `backed_tables`, behind those of the limits. Types are checked in the first namespace. */
enum { BACKS_WAITERS = LIMITS, BACKS_TYPE_BYTES, BACKED_TABLES };

static bool is_backed(const struct model *model, uint32_t table)
{
    return (model->backed_tables >> table & 1) != 0;
}

/* ---- the room stays free ---- */

static bool needs_entry(const struct model *model, uint32_t capability)
{
    const struct model_capability *own = &model->capabilities.at[capability];

    return !own->is_forgotten && (!own->is_removed || own->awaits != AWAITS_NOTHING ||
                                  model_count_charged(model, LIMIT_leases_max, capability) > 0);
}

static uint64_t count_free(const struct model *model, enum limit limit)
{
    uint64_t n_entries = model->parameters.limits[LIMIT_capabilities_max];

    if (limit != LIMIT_actors_max)
        return model_count_free(model, limit);
    for (uint32_t i = 0; i < model->capabilities.n; i++)
        n_entries -= n_entries > 0 && needs_entry(model, i);
    return n_entries;
}

/* The entry of a capability that this block has removed is free, so it must not count as used too,
 * although the member's promise covers a new one only from the next block on. */
static uint64_t count_used(const struct model *model, enum limit limit, uint32_t grant)
{
    uint64_t n = 0;

    if (limit != LIMIT_actors_max)
        return model_count_stored(model, limit, grant);
    for (uint32_t i = grant + 1; i < model->capabilities.n; i++)
        n += model_descends(model, i, grant) && needs_entry(model, i);
    return n;
}

/* Only live capabilities need the place of an actor, while ended ones may still need an entry. */
static bool backs_actors(const struct model *model)
{
    uint64_t n = model_count_live(model);

    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        const uint64_t promise = model_promise(model, LIMIT_actors_max, i);
        if (promise > 0)
            n += promise - smaller(promise, model_count_live_below(model, i));
    }
    return n <= model->parameters.limits[LIMIT_actors_max];
}

static bool backs_limit(const struct model *model, enum limit limit)
{
    uint64_t n_unused = 0;

    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        const uint64_t promise = model_promise(model, limit, i);
        if (promise > 0)
            n_unused += promise - smaller(promise, count_used(model, limit, i));
    }
    return n_unused <= count_free(model, limit) &&
           (limit != LIMIT_actors_max || backs_actors(model));
}

static struct model_parts parts_of_types(const struct model *model)
{
    return model_type_parts(model, &(struct model_version){.space = 0}, nullptr, true);
}

static bool backs(const struct model *model, uint32_t table)
{
    if (table < LIMITS)
        return backs_limit(model, table);
    if (table == BACKS_WAITERS)
        return model->waiters.n + model_count_promised_places(model, MODEL_NONE) <=
               larger(1024, model->parameters.limits[LIMIT_leases_max]);
    uint64_t size = parts_of_types(model).of_others;
    EACH (version, model->versions)
        if (version->space == 0 && model_is_in_force(model, version))
            size += definition_weight(version->definition);
    return size <= 1024 * KIB;
}

static bool is_of_t0(const struct attempt *attempt)
{
    return model_is_t0(&attempt->signer) || attempt->type == EVENT_NamespaceRootReplaced ||
           attempt->type == EVENT_NamespaceCreated;
}

/* The parts for types grow when a member leaves, and the new room need not be free. */
static void expect_room_kept(struct attempt *attempt)
{
    struct model *model = attempt->model;
    const uint64_t n_parts = parts_of_types(model).n;
    uint32_t backed = 0;

    for (uint32_t table = 0; table < BACKED_TABLES; table++) {
        if (table == LIMIT_capabilities_max ||
            !(table == BACKS_TYPE_BYTES
                  ? n_parts > 0
                  : model_keeps_promises(model, table < LIMITS ? table : LIMIT_leases_max)))
            continue;
        if (backs(model, table))
            backed |= 1u << table;
        else if (is_backed(model, table) && !is_of_t0(attempt) &&
                 (table != BACKS_TYPE_BYTES || n_parts == model->n_type_parts))
            promise_break(attempt, PROMISE_quota, "takes promised room of %s",
                          table < LIMITS           ? limit_info(table)->name
                          : table == BACKS_WAITERS ? "waiters"
                                                   : "types");
    }
    model->backed_tables = backed;
    model->n_type_parts = n_parts;
}

/* ---- nobody within a quota is refused ---- */

/* Do the member's grant, and the quotas that the member has set itself, allow `n` more? `old` is
 * the object that the entry replaces, or nullptr. */
static bool is_within_quotas(const struct model *model, enum limit limit, uint32_t capability,
                             uint64_t n, const struct model_object *old)
{
    const uint32_t grant = model_promised_grant(model, limit, capability);

    if (grant == MODEL_NONE || !is_backed(model, limit))
        return false;
    for (uint32_t at = capability; model->capabilities.at[at].depth > 0;
         at = model->capabilities.at[at].parent) {
        const struct model_capability *own = &model->capabilities.at[at];
        const uint64_t quota = limit == LIMIT_actors_max   ? own->actors_max
                               : limit == LIMIT_leases_max ? own->leases_max
                                                           : 16 * own->leases_max;
        uint64_t n_used = at == grant ? model_count_stored(model, limit, at)
                                      : model_count_charged(model, limit, at);
        if (old != nullptr && model_descends(model, old->payer, at))
            n_used -= limit == LIMIT_objects_max ? 1 : model_cells(&old->fact);
        if (quota > 0 && n_used + n > quota)
            return false;
    }
    return true;
}

static void note_refusal(struct attempt *attempt, uint32_t capability, const char *what)
{
    promise_break(attempt, PROMISE_quota, "gets no room for %s within the quota of %.*s", what,
                  SPAN_ARGS(attempt->model->capabilities.at[capability].id));
}

void model_expect_grant_beyond_quota(struct attempt *attempt, uint32_t parent)
{
    if (is_within_quotas(attempt->model, LIMIT_actors_max, parent, 1, nullptr))
        note_refusal(attempt, parent, "a capability");
}

void model_expect_write_beyond_quota(struct attempt *attempt, const struct model_object *next,
                                     struct span right)
{
    const struct model *model = attempt->model;
    const struct model_object *old = model_object(model, next->space, next->fact.name);
    const struct model_need need = {attempt->signer, next->space, right, next->fact.name};

    for (uint32_t i = 0; i < model->capabilities.n; i++)
        if (model_allows(&model->capabilities.at[i], need) &&
            is_within_quotas(model, LIMIT_objects_max, i, 1, old) &&
            is_within_quotas(model, LIMIT_object_cells_max, i, model_cells(&next->fact), old))
            note_refusal(attempt, i, "an object");
}

/* A place is charged to one capability whatever its room is, so all have to be within a quota. */
static void expect_lease_beyond_quota(struct attempt *attempt, bool is_place)
{
    const struct model *model = attempt->model;
    const struct model_need need =
        signer_needs(attempt, "lease/issue", attempt->payload.LeaseIssued.resource);
    uint32_t within = MODEL_NONE;

    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        if (!model_allows(&model->capabilities.at[i], need))
            continue;
        const uint32_t grant = model_promised_grant(model, LIMIT_leases_max, i);
        if (is_place ? grant != MODEL_NONE && is_backed(model, BACKS_WAITERS) &&
                           model_count_promised_places(model, grant) > 0
                     : is_within_quotas(model, LIMIT_leases_max, i, 1, nullptr))
            within = i;
        else if (is_place)
            return;
    }
    if (within != MODEL_NONE)
        note_refusal(attempt, within, is_place ? "a waiter" : "a lease");
}

void model_expect_quotas_usable(struct attempt *attempt, enum outcome outcome)
{
    if (attempt->model->rules < 6)
        return;
    expect_room_kept(attempt);
    if ((outcome == OUTCOME_LEASE_QUEUE_FULL || outcome == OUTCOME_LEASE_SHARE_FULL ||
         (outcome == OUTCOME_STATE_FULL &&
          (attempt->type == EVENT_LeaseIssued || attempt->type == EVENT_LeaseAwaited))) &&
        !event_has_edits(attempt->type))
        expect_lease_beyond_quota(attempt, outcome == OUTCOME_LEASE_QUEUE_FULL);
}
