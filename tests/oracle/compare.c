#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "services/consensus/authority/lookup/actor.h"
#include "services/consensus/authority/governance/observations.h"
#include "services/consensus/authority/query/queue_query.h"
#include "services/consensus/authority/query/row_walk.h"
#include "tests/oracle/compare.h"
#include "tests/oracle/model/attempt.h"

const char *compare_numbers(struct span name, const char *what, uint64_t product, uint64_t model)
{
    return product == model ? nullptr
                            : mem_printf("%s: %s is %" PRIu64 ", and in the model %" PRIu64,
                                         model_shorten(name), what, product, model);
}

/* ---- rows ---- */

static const char *compare_row(const struct row *shown, const struct row *due, bool only_facts)
{
    const struct row_layout *layout = row_layout(due->table);
    const struct span name = due->values[0].bytes;

    for (uint32_t i = 0; i < layout->n_fields; i++) {
        if (only_facts && layout->fields[i].role != ROLE_FACT)
            continue;
        EXPECT_SAME(compare_numbers(name, layout->fields[i].name, shown->values[i].number,
                                    due->values[i].number));
        if (!span_eq(shown->values[i].bytes, due->values[i].bytes))
            return mem_printf("%s: %s is %s, and in the model %s", model_shorten(name),
                              layout->fields[i].name, model_shorten(shown->values[i].bytes),
                              model_shorten(due->values[i].bytes));
    }
    EXPECT_EQUAL(name, shown->over_at_ms, only_facts ? shown->over_at_ms : due->over_at_ms);
    return nullptr;
}

/* Such a lease may gain or lose an heir later, and a list of this block is then refused. */
static bool has_unsettled_lease(const struct model *model)
{
    EACH (lease, model->leases)
        if (model_is_unsettled(model, lease))
            return true;
    return false;
}

const char *compare_rows(const struct model *model, const struct authority *authority,
                         struct row_question question)
{
    static struct row_walk walk;
    static struct row due[ROW_WALK_SLOTS];
    const struct row_search search = {question.table, model->spaces.at[question.space].name,
                                      question.prefix, 0};
    const char *table = row_layout(question.table)->name;
    struct row shown;
    uint32_t n = 0;

    for (uint32_t i = 0; i < model_count_rows(model, question.table); i++)
        n += model_row(model, question.table, question.space, i, &due[n]) &&
             span_begins(due[n].values[0].bytes, question.prefix);
    if (question.is_past)
        row_walk_begin_past(&walk, authority, &search, model->height);
    else
        row_walk_begin(&walk, authority, &search, ROW_WALK_SLOTS);
    while (row_walk_next(&walk, &shown)) {
        struct row judged = shown, *same = due;
        if (walk.has_failed)
            return has_unsettled_lease(model) ? nullptr : "the list is refused";
        row_judge_time(&judged, model->time_ms);
        if (row_is_over(&judged))
            continue;
        while (same < due + n && !span_eq(same->values[0].bytes, shown.values[0].bytes))
            same++;
        if (same == due + n)
            return mem_printf("only the product's %s have %s", table,
                              model_shorten(shown.values[0].bytes));
        EXPECT_SAME(compare_row(&shown, same, question.is_past));
        *same = due[--n];
    }
    EXPECT_EQUAL(search.space, row_walk_cursor(&walk), 0);
    return n == 0 ? nullptr
                  : mem_printf("only the model's %s have %s", table,
                               model_shorten(due->values[0].bytes));
}

/* ---- objects ---- */

static const char *compare_object(const struct object_fact *shown, const struct object_fact *due)
{
    EXPECT_EQUAL(due->name, span_eq(shown->name, due->name), true);
    EXPECT_EQUAL(due->name, shown->revision, due->revision);
    EXPECT_EQUAL(due->name, shown->created, due->created);
    EXPECT_EQUAL(due->name, shown->n_changes, due->n_changes);
    EXPECT_EQUAL(due->name, shown->omits_value || span_eq(shown->value, due->value), true);
    EXPECT_EQUAL(due->name, span_eq(shown->lease, due->lease), true);
    EXPECT_EQUAL(due->name, hash_eq(&shown->lease_id, &due->lease_id), true);
    EXPECT_EQUAL(due->name, span_eq(shown->typed.type, due->typed.type), true);
    EXPECT_EQUAL(due->name, span_eq(shown->typed.state, due->typed.state), true);
    EXPECT_EQUAL(due->name, key_eq(&shown->typed.creator, &due->typed.creator), true);
    EXPECT_EQUAL(due->name, shown->typed.lapses_ms, due->typed.lapses_ms);
    EXPECT_EQUAL(due->name, shown->typed.request_revision, due->typed.request_revision);
    EXPECT_EQUAL(due->name, shown->typed.yes, due->typed.yes);
    EXPECT_EQUAL(due->name, shown->typed.no, due->typed.no);
    EXPECT_EQUAL(due->name, shown->typed.votes_version, due->typed.votes_version);
    return nullptr;
}

const char *compare_objects(const struct model *model, const struct authority *authority,
                            struct object_search search)
{
    static struct object_walk walk;
    const uint32_t space = model_space(model, search.space);
    struct object_fact shown;
    uint64_t n = 0;

    search.height = model->height;
    search.n_records = model->spaces.at[space].n_records;
    object_walk_begin(&walk, authority, &search);
    EACH (object, model->objects) {
        const struct object_fact *due = &object->fact;
        if (object->space != space ||
            !span_is_between(due->name, search.range.from, search.range.to) ||
            (search.lease.size > 0 && !span_eq(search.lease, due->lease)) || n++ >= OBJECT_WALK_MAX)
            continue;
        EXPECT_EQUAL(due->name, object_walk_next(&walk, &shown), true);
        EXPECT_EQUAL(due->name, shown.omits_value, search.omits_values);
        EXPECT_SAME(compare_object(&shown, due));
        EXPECT_EQUAL(due->name, shown.revision <= walk.revision, true);
    }
    EXPECT_EQUAL(search.space, object_walk_next(&walk, &shown), false);
    EXPECT_EQUAL(search.space, walk.count, n);
    EXPECT_EQUAL(search.space, walk.revision <= model->token_offset + search.n_records, true);
    return nullptr;
}

/* ---- the rest ---- */

static const char *compare_queue(const struct model *model, const struct authority *authority,
                                 const struct model_queue *queue)
{
    static struct place_view places[ROW_WALK_SLOTS];
    const struct queue_name name = {model->spaces.at[queue->space].name, queue->resource};
    const uint32_t n_places = authority_list_places(authority, &name, places, N_ELEMENTS(places));
    uint32_t n = 0;

    EACH (waiter, model->waiters) {
        if (waiter->space != queue->space || !span_eq(waiter->asked.resource, queue->resource))
            continue;
        struct place_view place;
        EXPECT_EQUAL(name.resource, authority_find_place(authority, &name, &waiter->id, &place),
                     true);
        EXPECT_EQUAL(name.resource, hash_eq(&places[n++].id, &waiter->id), true);
        EXPECT_EQUAL(name.resource, span_eq(place.holder, waiter->asked.holder), true);
        EXPECT_EQUAL(name.resource, place.since_ms, waiter->since_ms);
        EXPECT_EQUAL(name.resource, place.is_called, waiter->is_called);
        if (joint_name_is_set(&place.member))
            EXPECT_EQUAL(
                name.resource,
                span_eq(joint_name_span(&place.member), model_member_of(model, waiter->payer)),
                true);
    }
    EXPECT_EQUAL(name.resource, n_places, n);
    return nullptr;
}

static const char *compare_origins(const struct model *model, const struct authority *authority)
{
    EACH (actor, model->actors) {
        const struct key *origin = actor_origin(authority, actor_find(authority, &actor->key));
        EXPECT_EQUAL(span_of(&actor->key, sizeof(actor->key)), key_eq(origin, &actor->origin),
                     true);
    }
    return nullptr;
}

static bool is_named(struct joint_name shown, struct span due)
{
    return span_eq(joint_name_span(&shown), due);
}

static const char *compare_members(const struct model *model, const struct authority *authority,
                                   uint32_t space)
{
    const struct span name = model->spaces.at[space].name;
    struct capability_view view;

    EXPECT_EQUAL(name, authority_is_joint(authority, name), model_is_joint(model, space));
    if (!model_is_joint(model, space))
        return nullptr;
    EACH (held, model->capabilities) {
        if (held->space != space || held->state != ROW_LIVE ||
            !authority_find_capability(authority, name, held->id, &view))
            continue;
        const struct span member = model_member_of(model, INDEX(model->capabilities, held));
        const struct span of_key = model_member_of_key(model, space, &held->subject);
        EXPECT_EQUAL(held->id, is_named(view.member, member), true);
        EXPECT_EQUAL(held->id, key_eq(&view.approved_key, &held->approved_key), true);
        EXPECT_EQUAL(held->id,
                     is_named(authority_member_of_key(authority, name, &held->subject), of_key),
                     true);
    }
    EACH (lease, model->leases)
        if (lease->space == space && !model_is_lost(model, lease))
            EXPECT_EQUAL(lease->resource,
                         is_named(authority_member_of_lease(authority, &lease->id),
                                  model_member_of_lease(model, lease)),
                         true);
    return nullptr;
}

static const char *compare_counts(const struct model *model, const struct authority *authority)
{
    const struct authority_counts counts = authority_count(authority);
    const struct span name = span_of_text("the cluster");

    EXPECT_EQUAL(name, counts.leases, model->leases.n);
    EXPECT_EQUAL(name, counts.waiters, model->waiters.n);
    EXPECT_EQUAL(name, counts.objects, model->objects.n);
    EXPECT_EQUAL(name, counts.namespaces, model->spaces.n);
    EXPECT_EQUAL(name, counts.object_cells, model_count_used(model, LIMIT_object_cells_max));
    EXPECT_EQUAL(name, counts.actor_places, model_count_used(model, LIMIT_actors_max));
    EXPECT_EQUAL(name, authority_parameter_changes(authority), model->n_parameter_changes);
    EXPECT_EQUAL(name, authority_parameters(authority)->reads_open, model->parameters.reads_open);
    EXPECT_EQUAL(name, authority_parameters(authority)->rules_version,
                 model->parameters.rules_version);
    for (enum limit limit = 0; limit < LIMITS; limit++)
        EXPECT_EQUAL(name, authority_limit(authority, limit), model->parameters.limits[limit]);
    return nullptr;
}

/* What anchors of observations say about a namespace. */
static const char *compare_joint(const struct model *model, const struct authority *authority,
                                 uint32_t i)
{
    const struct joint_spaces joint = observations_joint_spaces(authority);
    const struct model_space *space = &model->spaces.at[i];

    EXPECT_EQUAL(space->name, space_set_has(&joint.all, space->name), model_is_joint(model, i));
    EXPECT_EQUAL(space->name, space_set_has(&joint.founded, space->name),
                 model_is_joint(model, i) && !space->has_replaced_root);
    return nullptr;
}

bool compare_stores(const struct model *model, const struct model_capability *capability,
                    const void *context)
{
    struct capability_view view;

    return authority_find_capability(context, model->spaces.at[capability->space].name,
                                     capability->id, &view);
}

const char *compare_state(const struct model *model, const void *context)
{
    const struct authority *authority = context;

    EACH (voided, model->voids)
        EXPECT_EQUAL(span_of_text("a void"), authority_is_void(authority, &voided->id),
                     model_is_void(model, &voided->id));
    EACH (space, model->spaces) {
        const uint32_t i = INDEX(model->spaces, space);
        EXPECT_EQUAL(space->name, authority_has_space(authority, space->name), true);
        EXPECT_EQUAL(space->name, authority_root_changes(authority, space->name),
                     space->n_root_changes);
        EXPECT_EQUAL(space->name, authority_has_wall_clock(authority, space->name),
                     space->has_wall_clock);
        EXPECT_EQUAL(space->name, authority_reads_by_prefix(authority, space->name),
                     space->reads_by_prefix || model->parameters.rules_version >= 7);
        EXPECT_SAME(compare_rows(model, authority, (struct row_question){ROWS_LEASES, .space = i}));
        EXPECT_SAME(
            compare_rows(model, authority, (struct row_question){ROWS_CAPABILITIES, .space = i}));
        EXPECT_SAME(compare_members(model, authority, i));
        EXPECT_SAME(compare_joint(model, authority, i));
        EXPECT_SAME(compare_types(model, authority, i));
    }
    EXPECT_SAME(compare_rows(model, authority, (struct row_question){.table = ROWS_ACTORS}));
    EXPECT_SAME(compare_origins(model, authority));
    EXPECT_SAME(compare_parties(model, authority));
    EACH (queue, model->queues)
        EXPECT_SAME(compare_queue(model, authority, queue));
    return compare_counts(model, authority);
}
