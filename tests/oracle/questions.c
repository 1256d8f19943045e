/* What clients and the node ask authority/ between two blocks, compared with the model. */
#include <inttypes.h>

#include "common/platform/os/mem.h"
#include "services/consensus/authority/query/queue_query.h"
#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/authority/query/type_query.h"
#include "tests/oracle/trial.h"

static const char *ask_about_rights(const struct authority *authority, struct draw *draw)
{
    const struct model *model = draw->model;
    const struct key key = draw_key(draw);
    const struct span name = draw_name(draw);
    const struct authority_question question = {draw->space_name, key, EVENT_LeaseIssued, name,
                                                model->time_ms};
    const bool may_issue =
        model_may(model, (struct model_need){key, draw->space, span_of_text("lease/issue"), name});
    bool holds_any = false;
    struct actor_view actor;
    uint32_t n_bytes;

    for (uint32_t space = 0; space < model->spaces.n; space++)
        holds_any |= model_may(model, (struct model_need){key, .space = space});
    EXPECT_EQUAL(name, authority_may(authority, &question), may_issue);
    EXPECT_EQUAL(name, authority_find_scope(authority, &question, &n_bytes), may_issue);
    EXPECT_EQUAL(name, authority_branch_of(authority, &key) != UINT32_MAX, holds_any);
    EXPECT_EQUAL(name, authority_find_actor(authority, &key, &actor),
                 model_actor(model, &key) != nullptr);
    return nullptr;
}

static const char *ask_by_name(const struct authority *authority, struct draw *draw)
{
    static uint8_t value[OBJECT_VALUE_MAX];
    const struct span name = draw_name(draw), space = draw->space_name;
    const struct version_choice choice = {space, .name = draw_type_prefix(draw)};
    const struct model_lease *lease = model_lease(draw->model, draw->space, name);
    const struct model_object *object = model_object(draw->model, draw->space, name);
    const struct model_version *type = model_type(draw->model, draw->space, choice.name);
    struct lease_view held;
    struct object_fact fact;
    struct version_view version;
    uint64_t seq = 0;

    EXPECT_EQUAL(name, authority_find_lease(authority, space, name, &held), lease != nullptr);
    EXPECT_EQUAL(name, authority_find_object(authority, space, name, value, &fact),
                 object != nullptr);
    EXPECT_EQUAL(name, object == nullptr || span_eq(fact.value, object->fact.value), true);
    EXPECT_EQUAL(choice.name, authority_find_version(authority, &choice, &version),
                 type != nullptr);
    EXPECT_EQUAL(choice.name, type == nullptr || version.seq == type->seq, true);
    if (lease == nullptr)
        return nullptr;
    EXPECT_EQUAL(name, authority_find_token(authority, space, held.token, &seq), TOKEN_OF_RECORD);
    EXPECT_EQUAL(name, seq, lease->seq);
    EXPECT_EQUAL(name, authority_is_lease_recovered(authority, &held), false);
    return nullptr;
}

static const char *ask_for_lists(const struct model *then, const struct authority *authority,
                                 bool may_restart, struct draw *draw)
{
    const uint64_t present = draw->model->height;
    struct row_question rows = {draw_below(draw, ROW_TABLES), draw->space, .is_past = true};
    struct object_search objects = {.space = draw->space_name, .height = then->height};
    uint64_t n_records = draw->model->spaces.at[draw->space].n_records;

    rows.prefix = rows.table == ROWS_LEASES && draw_one_in(draw, 2) ? draw_prefix(draw) : NO_NAME;
    objects.range.from = draw_one_in(draw, 2) ? draw_name(draw) : NO_NAME;
    objects.range.to = draw_one_in(draw, 2) ? draw_name(draw) : NO_NAME;
    objects.lease = draw_one_in(draw, 4) ? draw_name(draw) : NO_NAME;
    objects.omits_values = draw_one_in(draw, 4);
    const struct row_search search = {rows.table, objects.space, rows.prefix, 0};

    if (!authority_remembers_rows(authority, &search, then->height, present) ||
        !authority_remembers_objects(authority, &objects, present))
        return may_restart ? nullptr : "the block is forgotten";
    (void)authority_past_records(authority, objects.space, then->height, &n_records);
    EXPECT_EQUAL(objects.space, n_records, then->spaces.at[draw->space].n_records);
    EXPECT_SAME(compare_rows(then, authority, rows));
    return compare_objects(then, authority, objects);
}

/* Validators remember replaced rows for 20 s. */
static const struct model *draw_recent(const struct trial *trial, uint64_t oldest,
                                       struct draw *draw)
{
    const struct model *then = draw->model;

    for (uint32_t n = draw_below(draw, 8); n > 0 && then->height > oldest; n--) {
        const struct model *before = trial->models[then->height - 1];
        if (draw->space >= before->spaces.n || before->time_ms + 20000 <= draw->model->time_ms)
            break;
        then = before;
    }
    return then;
}

static bool changes_members(const struct model *before, const struct model *after)
{
    EACH (now, after->capabilities) {
        const uint32_t i = INDEX(after->capabilities, now);
        const struct model_capability *then = i < before->capabilities.n
                                                  ? &before->capabilities.at[i]
                                                  : &(struct model_capability){0};
        if (model_is_t0(&now->subject) != model_is_t0(&then->subject) ||
            (now->member.size > 0 &&
             (then->member.size == 0 || now->is_forgotten != then->is_forgotten)))
            return true;
    }
    return false;
}

/* A list starts again after a rewind, a change of the members, or after T0 has raised the
 * revisions. */
static bool may_restart(const struct trial *trial, const struct model *then)
{
    for (uint64_t height = then->height; height < trial->height; height++)
        if (trial->models[height + 1]->time_ms < trial->models[height]->time_ms ||
            changes_members(trial->models[height], trial->models[height + 1]))
            return true;
    return then->token_offset != trial_model(trial)->token_offset;
}

const char *trial_ask(const struct trial *trial, struct execution *execution, struct draw draw)
{
    const struct authority *authority = execution_authority(execution);
    const struct model *model = draw.model;

    EACH (space, model->spaces) {
        EXPECT_EQUAL(space->name, ledger_find(execution_ledger(execution), space->name)->n_records,
                     space->n_records);
        EXPECT_SAME(
            compare_objects(model, authority, (struct object_search){.space = space->name}));
    }
    EXPECT_SAME(compare_requests(model, authority));
    const struct model_next_block due = model_next_block(model);
    if (!due.may_be_at_once || authority_due_ms(authority) != model->time_ms + 1)
        EXPECT_EQUAL(span_of_text("the next block"), authority_due_ms(authority), due.time_ms);

    draw.space_name =
        draw_one_in(&draw, 4) ? DRAW_TEXT(&draw, "team", "new") : model->spaces.at->name;
    draw.space = model_space(model, draw.space_name);
    EXPECT_SAME(ask_about_rights(authority, &draw));
    EXPECT_SAME(trial_try_reads(authority, &draw));
    EXPECT_SAME(ask_by_name(authority, &draw));
    if (draw.space == MODEL_NONE)
        return nullptr;
    const struct model *then =
        draw_recent(trial, execution == trial->restored ? trial->restored_height : 0, &draw);
    const char *difference = ask_for_lists(then, authority, may_restart(trial, then), &draw);
    return difference != nullptr
               ? mem_printf("as of block %" PRIu64 ": %s", then->height, difference)
               : nullptr;
}
