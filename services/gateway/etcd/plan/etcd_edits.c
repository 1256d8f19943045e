#include "services/gateway/etcd/plan/etcd_edits.h"

#include <string.h>

#include "common/platform/os/log.h"

/* A range may grow by an eighth and so many keys before the event is executed. */
constexpr unsigned RANGE_MARGIN = 256;

struct compiler {
    struct etcd_parser *parser;
    const struct etcd_guess *guess;
    struct object_edits *edits;
    uint64_t n_counted;
    bool has_failed;
};

static void add(struct compiler *compiler, struct object_edit edit)
{
    if (compiler->edits->n < OBJECT_EDITS_MAX)
        compiler->edits->list[compiler->edits->n++] = edit;
    else
        compiler->has_failed = true;
}

static struct span end_of(const struct etcd_range *range)
{
    return log_text(strcmp(range->to, ETCD_NAMES_END) != 0 ? range->to : "");
}

static const struct apm2_object *guess_object(const struct compiler *compiler, const char *name)
{
    return etcd_store_get(compiler->guess->store, name, compiler->guess->revision);
}

/* At least 1. add_margins raises it. */
static uint64_t guess_count(struct compiler *compiler, const struct etcd_range *range)
{
    struct etcd_store_walk walk =
        etcd_store_walk(compiler->guess->store, range->from, range->to, compiler->guess->revision);
    uint64_t count = 0;

    for (const struct apm2_object *object;
         !compiler->has_failed && (object = etcd_store_next(&walk)) != nullptr;) {
        count += object_name_weight(strlen(object->name));
        compiler->has_failed = ++compiler->n_counted > 3 * OBJECT_RANGE_MAX;
    }
    return count > 0 ? count : 1;
}

static void add_margins(struct object_edits *edits, enum object_action action, bool is_generous)
{
    uint64_t sum = 0, n = 0;

    for (uint32_t i = 0; i < edits->n; i++) {
        if (edits->list[i].action != action)
            continue;
        sum += edits->list[i].count;
        n += edits->list[i].count > 0;
    }
    if (n == 0 || sum >= OBJECT_RANGE_MAX)
        return;
    for (struct object_edit *edit = edits->list; edit < edits->list + edits->n; edit++) {
        uint64_t most = (OBJECT_RANGE_MAX - sum) / n, usual = RANGE_MARGIN + edit->count / 8;
        if (edit->action == action && edit->count > 0)
            edit->count += is_generous || usual > most ? most : usual;
    }
}

/* ---- compares ---- */

static struct object_edit compare_of(const char *name, enum object_property property,
                                     enum object_relation relation)
{
    return (struct object_edit){.action = OBJECT_COMPARE,
                                .name = log_text(name),
                                .property = property,
                                .relation = relation};
}

static void expect_lease(struct compiler *compiler, const char *name,
                         const struct apm2_object *object)
{
    struct object_edit edit = compare_of(name, OBJECT_LEASE, OBJECT_EQUAL);

    edit.lease = log_text(object != nullptr ? object->lease : nullptr);
    add(compiler, edit);
}

/* Validators compare leases by name, which gives the same result only for this kind. */
static bool names_lease(const struct etcd_compare *compare)
{
    return compare->number != 0 &&
           (compare->relation == ETCD_EQUAL || compare->relation == ETCD_NOT_EQUAL);
}

/* The edits that lead to the other branch get a `skip` of 1, which add_txn corrects. */
static void add_compare(struct compiler *compiler, const struct etcd_compare *compare)
{
    static const enum object_property properties[] = {[ETCD_VERSION] = OBJECT_CHANGES,
                                                      [ETCD_CREATE] = OBJECT_CREATED,
                                                      [ETCD_MOD] = OBJECT_REVISION,
                                                      [ETCD_VALUE] = OBJECT_VALUE,
                                                      [ETCD_LEASE] = OBJECT_LEASE};
    static const enum object_relation relations[] = {[ETCD_EQUAL] = OBJECT_EQUAL,
                                                     [ETCD_GREATER] = OBJECT_GREATER,
                                                     [ETCD_LESS] = OBJECT_LESS,
                                                     [ETCD_NOT_EQUAL] = OBJECT_NOT_EQUAL};
    const struct etcd_range *range = &compare->range;
    bool is_of_lease = compare->target == ETCD_LEASE;
    bool is_decided = range->kind == ETCD_RANGE_EMPTY ||
                      (!is_of_lease && (uint64_t)compare->number > OBJECT_REVISION_MAX);
    const struct apm2_object *object = nullptr;

    if (!is_decided && is_of_lease && !names_lease(compare)) {
        compiler->has_failed |= range->kind == ETCD_RANGE_MANY;
        object = guess_object(compiler, range->from);
        expect_lease(compiler, range->from, object);
        is_decided = true;
    }
    if (is_decided) {
        if (!etcd_compare_holds(compare, object, compiler->parser->prefix))
            add(compiler, (struct object_edit){.action = OBJECT_SKIP, .skip = 1});
        return;
    }
    struct object_edit edit =
        compare_of(range->from, properties[compare->target], relations[compare->relation]);
    edit.skip = 1;
    edit.value = compare->value;
    if (is_of_lease)
        edit.lease = log_text(etcd_parse_lease(compiler->parser, compare->number));
    else
        edit.number = (uint64_t)compare->number;
    if (range->kind == ETCD_RANGE_MANY) {
        edit.to = end_of(range);
        edit.count = guess_count(compiler, range);
    }
    add(compiler, edit);
}

/* ---- operations ---- */

static void add_put(struct compiler *compiler, const struct etcd_op *op)
{
    const char *name = op->range.from;
    bool keeps = op->put.keeps_value || op->put.keeps_lease;
    const struct apm2_object *object = keeps ? guess_object(compiler, name) : nullptr;
    struct object_edit edit = {.action = OBJECT_PUT,
                               .name = log_text(name),
                               .value = op->put.value,
                               .lease = log_text(op->put.lease)};

    if (keeps) /* the key has to exist; without a guess, this never holds */
        add(compiler,
            compare_of(name, OBJECT_REVISION, object != nullptr ? OBJECT_GREATER : OBJECT_LESS));
    if (object != nullptr && op->put.keeps_lease) {
        expect_lease(compiler, name, object);
        edit.lease = log_text(object->lease);
    }
    if (object != nullptr && op->put.keeps_value) {
        struct object_edit same = compare_of(name, OBJECT_VALUE, OBJECT_EQUAL);
        same.value = edit.value = span_of(object->value, object->value_size);
        add(compiler, same);
        compiler->has_failed |= object->value_size > SMALL_VALUE_MAX;
    }
    add(compiler, edit);
}

static void add_op(struct compiler *compiler, const struct etcd_op *op);

static void add_branch(struct compiler *compiler, const struct etcd_branch *branch)
{
    for (size_t i = 0; i < branch->n; i++)
        add_op(compiler, &branch->ops[i]);
}

/* The compares, the first branch, a skip over the second, and the second. */
static void add_txn(struct compiler *compiler, const struct etcd_txn *txn)
{
    struct object_edits *edits = compiler->edits;
    const uint32_t first = edits->n;

    for (size_t i = 0; i < txn->n_compares; i++)
        add_compare(compiler, &txn->compares[i]);
    const uint32_t success = edits->n;
    add_branch(compiler, &txn->success);
    if (success == first)
        return;
    add(compiler, (struct object_edit){.action = OBJECT_SKIP});
    uint32_t failure = edits->n;
    add_branch(compiler, &txn->failure);
    edits->list[failure - 1].skip = edits->n - failure;
    if (edits->n == failure)
        edits->n = --failure;
    for (uint32_t i = first; i < success; i++)
        if (edits->list[i].skip > 0)
            edits->list[i].skip = failure - i - 1;
    if (edits->n == success) /* neither branch writes */
        edits->n = first;
}

static void add_op(struct compiler *compiler, const struct etcd_op *op)
{
    const struct span name = log_text(op->range.from);

    switch (op->kind) {
    case ETCD_OP_GET: /* a revision that cannot be read has to stop the write */
        compiler->has_failed |= op->get.revision > 0;
        break;
    case ETCD_OP_PUT:
        add_put(compiler, op);
        break;
    case ETCD_OP_DELETE:
        if (op->range.kind == ETCD_RANGE_ONE)
            add(compiler, (struct object_edit){.action = OBJECT_DELETE, .name = name});
        else if (op->range.kind == ETCD_RANGE_MANY)
            add(compiler, (struct object_edit){.action = OBJECT_DELETE_RANGE,
                                               .name = name,
                                               .to = end_of(&op->range),
                                               .count = guess_count(compiler, &op->range)});
        break;
    case ETCD_OP_TXN:
        add_txn(compiler, &op->txn);
        break;
    }
}

bool etcd_edits_of_request(struct etcd_parser *parser, const struct etcd_op *request,
                           const struct etcd_guess *guess, struct object_edits *ret_edits)
{
    struct compiler compiler = {.parser = parser, .guess = guess, .edits = ret_edits};

    ret_edits->n = 0;
    add_op(&compiler, request);
    add_margins(ret_edits, OBJECT_DELETE_RANGE, guess->is_generous);
    add_margins(ret_edits, OBJECT_COMPARE, guess->is_generous);
    return !compiler.has_failed && etcd_arena_is_good(parser->arena) &&
           object_edits_flaw(ret_edits, OBJECT_EDITS_MAX) == nullptr;
}

/* ---- plans ---- */

bool etcd_edits_reorder(const struct etcd_plan *plan)
{
    for (uint32_t i = 0; i + 1 < plan->n_changes; i++)
        if (plan->ranges[i] != nullptr)
            return true;
    return false;
}

void etcd_edits_of_plan(const struct etcd_plan *plan, struct object_edits *ret_edits)
{
    struct object_edit *edit = ret_edits->list;

    for (const struct apm2_change *change = plan->changes; change < plan->changes + plan->n_changes;
         change++, edit++) {
        *edit = (struct object_edit){.action = change->is_delete ? OBJECT_DELETE : OBJECT_PUT,
                                     .name = log_text(change->name),
                                     .value = span_of(change->value, change->value_size),
                                     .lease = log_text(change->lease)};
        if (plan->ranges[change - plan->changes] != nullptr) {
            edit->action = OBJECT_DELETE_RANGE;
            edit->to = end_of(plan->ranges[change - plan->changes]);
            edit->count = plan->weights[change - plan->changes];
        }
        if (change->lease_id != nullptr)
            memcpy(edit->lease_id.b, change->lease_id, sizeof(edit->lease_id.b));
    }
    for (const struct etcd_read *read = plan->reads; read < plan->reads + plan->n_reads; read++) {
        if (!read->is_decisive)
            continue;
        *edit = (struct object_edit){.action = OBJECT_EXPECT,
                                     .name = log_text(read->range->from),
                                     .has_if_revision = true,
                                     .if_revision = read->n > 0 ? read->objects[0]->revision : 0};
        if (read->range->kind == ETCD_RANGE_MANY) {
            edit->action = OBJECT_EXPECT_RANGE;
            edit->to = end_of(read->range);
            edit->count = read->count;
            edit->if_revision = read->revision;
        }
        edit++;
    }
    ret_edits->n = (uint32_t)(edit - ret_edits->list);
}
