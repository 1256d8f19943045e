/* ObjectsChanged and ObjectsTransacted: expectations, compares, branches, puts and deletes. */
#include "tests/oracle/model/attempt.h"

constexpr unsigned WRITES_MAX = 128;
constexpr unsigned NAMES_OF_RECORD = 16;

/* A put or a delete of one name that is not skipped. */
struct write {
    const struct object_edit *edit;
    struct model_object next;
    bool existed, grows;
};

struct transaction {
    struct object_edits edits;
    uint32_t n_writes, n_ranges;
    struct write writes[WRITES_MAX];
    const struct object_edit *ranges[WRITES_MAX]; /* to be deleted, sorted by their first names */
};

static bool is_about_range(const struct object_edit *edit)
{
    return edit->action == OBJECT_EXPECT_RANGE || edit->action == OBJECT_DELETE_RANGE ||
           (edit->action == OBJECT_COMPARE && edit->count > 0);
}

static bool selects(const struct attempt *attempt, const struct object_edit *edit,
                    const struct model_object *object)
{
    return object->space == attempt->space &&
           (is_about_range(edit) ? span_is_between(object->fact.name, edit->name, edit->to)
                                 : span_eq(object->fact.name, edit->name));
}

/* ---- checks ---- */

/* The range begins within the capability's prefix. It must not reach the first name behind it. */
static bool covers_range(const struct model *model, uint32_t capability, const void *context)
{
    const struct object_edit *edit = context;
    struct span prefix = model->capabilities.at[capability].prefix;
    uint8_t behind[EVENT_RESOURCE_MAX];

    while (prefix.size > 0 && prefix.data[prefix.size - 1] == '~')
        prefix.size--;
    if (prefix.size == 0 || !is_about_range(edit) || model->rules < 4)
        return true;
    memcpy(behind, prefix.data, prefix.size);
    behind[prefix.size - 1]++;
    return !span_is_between(span_of(behind, prefix.size), edit->name, edit->to);
}

static enum outcome check_names(const struct attempt *attempt, const struct object_edits *edits)
{
    const struct object_edit *edit, *end = edits->list + edits->n;

    for (edit = edits->list; edit < end; edit++)
        if (model_charge(attempt->model, signer_needs(attempt, "object/write", edit->name),
                         covers_range, edit) == MODEL_NONE ||
            (edit->action == OBJECT_PUT &&
             (model_is_t0(&attempt->signer) || !model_may_put_key(attempt, edit))))
            return OUTCOME_NO_RIGHT;
    for (edit = edits->list; edit < end; edit++) {
        const struct model_version *type = model_type(attempt->model, attempt->space, edit->name);
        if (type != nullptr && !model_is_t0(&attempt->signer) &&
            (edit->action == OBJECT_PUT ||
             (edit->action == OBJECT_DELETE && !definition_is_retired(type->definition))))
            return OUTCOME_OBJECT_TYPED;
    }
    return OUTCOME_APPLIED;
}

/* An absent object is all zero. */
static bool holds(const struct object_edit *edit, const struct object_fact *object)
{
    const int orders[] = {[OBJECT_REVISION] = u64_cmp(object->revision, edit->number),
                          [OBJECT_CREATED] = u64_cmp(object->created, edit->number),
                          [OBJECT_CHANGES] = u64_cmp(object->n_changes, edit->number),
                          [OBJECT_VALUE] = span_order(object->value, edit->value),
                          [OBJECT_LEASE] = span_order(object->lease, edit->lease)};
    const int order = orders[edit->property];
    const bool results[] = {[OBJECT_EQUAL] = order == 0,
                            [OBJECT_NOT_EQUAL] = order != 0,
                            [OBJECT_LESS] = (order < 0),
                            [OBJECT_GREATER] = (order > 0)};

    if (edit->action == OBJECT_COMPARE)
        return results[edit->relation] && (object->revision > 0 || edit->property != OBJECT_VALUE);
    if (edit->action == OBJECT_EXPECT_RANGE)
        return object->revision <= edit->if_revision;
    return !edit->has_if_revision || object->revision == edit->if_revision;
}

static bool may_change(const struct attempt *attempt, const struct model_object *object)
{
    const struct model_lease *lease = model_lease_by_id(attempt->model, &object->fact.lease_id);

    if (lease == nullptr)
        return !model_is_awaited_stand_in(attempt->model, object);
    return model_is_lost(attempt->model, lease) || model_may_release(attempt, lease);
}

static enum outcome test(const struct attempt *attempt, const struct object_edit *edit)
{
    const bool deletes = edit->action == OBJECT_DELETE_RANGE;
    uint64_t n = 0;

    EACH (object, attempt->model->objects) {
        if (!selects(attempt, edit, object))
            continue;
        n += deletes && object->fact.name.size > 1024 ? 2 : 1;
        if (is_about_range(edit) && edit->action != OBJECT_EXPECT_RANGE && n > edit->count)
            return OUTCOME_OBJECT_RANGE_EXCEEDED;
        if (!holds(edit, &object->fact))
            return OUTCOME_REVISION_MISMATCH;
        if (deletes && object->type_prefix.size > 0)
            return OUTCOME_OBJECT_TYPED;
        if (deletes && !may_change(attempt, object))
            return OUTCOME_LEASE_NOT_HOLDER;
    }
    const bool is_met = edit->action == OBJECT_EXPECT_RANGE
                            ? n == edit->count
                            : n > 0 || holds(edit, &(struct object_fact){.revision = 0});
    return is_met ? OUTCOME_APPLIED : OUTCOME_REVISION_MISMATCH;
}

static enum outcome add_write(struct transaction *work, const struct object_edit *edit)
{
    for (uint32_t i = 0; i < work->n_writes && edit->action != OBJECT_DELETE_RANGE; i++)
        if (span_eq(work->writes[i].edit->name, edit->name))
            return edit->action == OBJECT_PUT || work->writes[i].edit->action == OBJECT_PUT
                       ? OUTCOME_OBJECT_WRITES_CLASH
                       : OUTCOME_APPLIED;
    if (work->n_writes + work->n_ranges == WRITES_MAX)
        return OUTCOME_OBJECT_WRITES_CLASH;
    if (edit->action != OBJECT_DELETE_RANGE) {
        work->writes[work->n_writes++].edit = edit;
        return OUTCOME_APPLIED;
    }
    uint32_t at = work->n_ranges++;
    for (; at > 0 && span_order(work->ranges[at - 1]->name, edit->name) > 0; at--)
        work->ranges[at] = work->ranges[at - 1];
    work->ranges[at] = edit;
    return OUTCOME_APPLIED;
}

static enum outcome follow_branches(const struct attempt *attempt, struct transaction *work)
{
    work->n_writes = work->n_ranges = 0;
    for (uint64_t i = 0; i < work->edits.n; i++) {
        const struct object_edit *edit = &work->edits.list[i];
        if (edit->action == OBJECT_DELETE_RANGE)
            REQUIRE(add_write(work, edit));
        const enum outcome outcome = test(attempt, edit);
        if (edit->action == OBJECT_SKIP || (outcome == OUTCOME_REVISION_MISMATCH && edit->skip > 0))
            i += edit->skip;
        else
            REQUIRE(outcome);
        if (edit->action == OBJECT_PUT || edit->action == OBJECT_DELETE)
            REQUIRE(add_write(work, edit));
    }
    for (const struct write *write = work->writes; write < work->writes + work->n_writes; write++)
        for (uint32_t i = 0; i < work->n_ranges && write->edit->action == OBJECT_PUT; i++)
            if (span_is_between(write->edit->name, work->ranges[i]->name, work->ranges[i]->to))
                return OUTCOME_OBJECT_WRITES_CLASH;
    return OUTCOME_APPLIED;
}

static bool is_compaction_among_members(const struct attempt *attempt, struct span name)
{
    const struct span end = span_of_text("!!compacted");

    return attempt->model->rules >= 6 && model_is_joint(attempt->model, attempt->space) &&
           name.size >= end.size &&
           span_eq(span_of(name.data + name.size - end.size, end.size), end);
}

static enum outcome prepare_write(const struct attempt *attempt, struct write *write)
{
    const struct object_edit *edit = write->edit;
    const struct model_object *old = model_object(attempt->model, attempt->space, edit->name);

    if (is_compaction_among_members(attempt, edit->name) &&
        (edit->lease.size > 0 || edit->value.size > 20))
        return OUTCOME_BAD_PAYLOAD;
    write->next = model_next_object(attempt, edit->name);
    write->next.fact.value = edit->value;
    write->existed = old != nullptr;
    write->grows = edit->action == OBJECT_PUT &&
                   (old == nullptr || model_cells(&write->next.fact) > model_cells(&old->fact));
    REQUIRE(model_bind_object(attempt, edit->lease, &edit->lease_id, &write->next.fact));
    return old == nullptr || may_change(attempt, old) ? OUTCOME_APPLIED : OUTCOME_LEASE_NOT_HOLDER;
}

/* ---- effects ---- */

static enum outcome write_one(struct attempt *attempt, const struct write *write)
{
    struct model_object *old = model_object(attempt->model, attempt->space, write->edit->name);

    if (write->edit->action == OBJECT_PUT)
        return model_store(attempt, write->next, span_of_text("object/write"));
    if (old != nullptr)
        REMOVE(attempt->model->objects, old);
    return OUTCOME_APPLIED;
}

static bool is_deleted(const struct attempt *attempt, const struct transaction *work,
                       const struct model_object *object)
{
    bool is_found = false;

    for (uint32_t i = 0; i < work->n_writes; i++)
        is_found |= work->writes[i].edit->action == OBJECT_DELETE &&
                    selects(attempt, work->writes[i].edit, object);
    for (uint32_t i = 0; i < work->n_ranges; i++)
        is_found |= selects(attempt, work->ranges[i], object);
    return is_found;
}

/* Takes away all that the transaction deletes, so that it takes no room. */
static void hide_deleted(struct attempt *attempt, const struct transaction *work)
{
    struct model *model = attempt->model;

    for (uint32_t i = model->objects.n; i-- > 0;)
        if (is_deleted(attempt, work, &model->objects.at[i]))
            REMOVE(model->objects, &model->objects.at[i]);
}

/* Brings back the hidden objects that only a range deletes, because its records name them. */
static void show_ranges(struct attempt *attempt, const struct transaction *work,
                        const struct model_object *before, uint32_t n_before)
{
    for (uint32_t i = 0; i < n_before; i++)
        if (is_deleted(attempt, work, &before[i]))
            model_insert_object(attempt->model, &before[i]);
    for (uint32_t i = 0; i < work->n_writes; i++)
        if (work->writes[i].edit->action == OBJECT_DELETE)
            (void)write_one(attempt, &work->writes[i]);
}

static enum outcome write_all_or_nothing(struct attempt *attempt, const struct transaction *work,
                                         bool deletes_first)
{
    static struct model_object saved[MODEL_ENTRIES_MAX];
    struct model *model = attempt->model;
    const uint32_t n_saved = model->objects.n;
    enum outcome outcome = OUTCOME_APPLIED;

    memcpy(saved, model->objects.at, n_saved * sizeof(*saved));
    if (deletes_first)
        hide_deleted(attempt, work);
    for (uint32_t i = 0; i < work->n_writes && outcome == OUTCOME_APPLIED; i++)
        if (!work->writes[i].grows)
            outcome = write_one(attempt, &work->writes[i]);
    for (uint32_t i = work->n_writes; i-- > 0 && outcome == OUTCOME_APPLIED;)
        if (work->writes[i].grows)
            outcome = write_one(attempt, &work->writes[i]);
    if (outcome != OUTCOME_APPLIED) {
        memcpy(model->objects.at, saved, n_saved * sizeof(*saved));
        model->objects.n = n_saved;
    } else if (deletes_first) {
        show_ranges(attempt, work, saved, n_saved);
    }
    return outcome;
}

/* Deletes as many objects as the record with this number can name, and returns their names. */
static struct span delete_some(struct attempt *attempt, const struct object_edit *range,
                               uint64_t seq)
{
    static uint8_t names[NAMES_OF_RECORD * (OBJECT_NAME_MAX + 1)];
    struct model *model = attempt->model;
    size_t size = 0;

    for (uint32_t i = 0, n = 0; i < model->objects.n && n < NAMES_OF_RECORD;) {
        struct model_object *object = &model->objects.at[i];
        if (!selects(attempt, range, object)) {
            i++;
            continue;
        }
        if (n++ > 0)
            names[size++] = ' ';
        memcpy(names + size, object->fact.name.data, object->fact.name.size);
        size += object->fact.name.size;
        object->fact.revision = model_revision(model, attempt->seq);
        model_note_object(model, OBJECT_IS_DELETED, object, seq);
        REMOVE(model->objects, object);
        model_follow_keys(attempt);
    }
    return model_copy(span_of(names, size));
}

static void delete_ranges_and_record(struct attempt *attempt, const struct transaction *work)
{
    static struct span removed[MODEL_ENTRIES_MAX];
    const bool is_transaction = attempt->type == EVENT_ObjectsTransacted;
    uint8_t bytes[OBJECT_HISTORY_BYTES_MAX];
    struct writer history = writer_of(bytes, sizeof(bytes));
    uint32_t n = 0;
    bool has_replaced = false;

    for (const struct write *write = work->writes; write < work->writes + work->n_writes; write++) {
        const bool is_put = write->edit->action == OBJECT_PUT;
        if (is_transaction)
            writer_u64(&history, (uint64_t)(write->edit - work->edits.list));
        writer_u64(&history, write->existed ? write->next.fact.created : 0);
        writer_u64(&history, write->next.fact.n_changes - 1);
        has_replaced |= write->existed;
        if (is_put || write->existed)
            model_note_object(attempt->model, is_put ? OBJECT_IS_PUT : OBJECT_IS_DELETED,
                              &write->next, attempt->seq);
    }
    for (uint32_t i = 0; i < work->n_ranges; i++)
        while ((removed[n] = delete_some(attempt, work->ranges[i], attempt->seq + 2 + n)).size > 0)
            n++;
    if (is_transaction && work->n_writes + n > 0)
        DERIVE(attempt, attempt->space, ObjectsSettled, span_of(bytes, history.size),
               .following = n);
    else if (has_replaced)
        DERIVE(attempt, attempt->space, ObjectsReplaced, span_of(bytes, history.size));
    for (uint32_t i = 0; i < n; i++)
        DERIVE(attempt, attempt->space, ObjectsRemoved, .names = removed[i]);
}

enum outcome model_transact(struct attempt *attempt)
{
    const struct payload_ObjectsChanged *asked = &attempt->payload.ObjectsChanged;
    static struct transaction work;
    static struct object_fact puts[WRITES_MAX];

    object_edits_reopen(asked->changes, &work.edits);
    REQUIRE(check_names(attempt, &work.edits));
    if (asked->before_ms > 0 && asked->before_ms <= attempt->model->time_ms)
        return OUTCOME_OBJECT_TOO_LATE;
    REQUIRE(follow_branches(attempt, &work));
    for (uint32_t i = 0; i < work.n_writes; i++) {
        REQUIRE(prepare_write(attempt, &work.writes[i]));
        puts[i] = work.writes[i].next.fact;
    }
    REQUIRE(model_check_keys(attempt, puts, work.n_writes));
    enum outcome written = write_all_or_nothing(attempt, &work, false);
    if (written != OUTCOME_APPLIED && attempt->model->rules >= 5)
        written = write_all_or_nothing(attempt, &work, true);
    REQUIRE(written);
    model_follow_keys(attempt);
    delete_ranges_and_record(attempt, &work);
    model_enter_keys(attempt);
    return OUTCOME_APPLIED;
}
