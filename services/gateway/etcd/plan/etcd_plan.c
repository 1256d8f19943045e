#include "services/gateway/etcd/plan/etcd_plan.h"

#include <inttypes.h>

#include "common/pure/base/must.h"
#include "common/pure/object/object_edit.h"

struct walk {
    struct etcd_plan *plan;
    bool lacks_read;
    bool may_have_changed; /* an earlier operation; this does not depend on what was read */
    uint32_t n_ranges;
    uint64_t range_weight;    /* of the names in all deleted ranges */
    struct etcd_error beyond; /* the first limit that the request exceeds */
};

static const struct etcd_range nothing = {.kind = ETCD_RANGE_EMPTY};

const struct apm2_object *etcd_read_find(const struct etcd_read *read, const char *name)
{
    size_t low = 0, high = read->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(name, read->objects[middle]->name);
        if (order == 0)
            return read->objects[middle];
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return nullptr;
}

bool etcd_get_reads_few(const struct etcd_get *get)
{
    const bool keeps_order =
        get->order == ETCD_ORDER_NONE || (get->order == ETCD_ASCEND && get->sort == ETCD_BY_KEY);

    return get->limit > 0 && keeps_order && get->min_mod == 0 && get->max_mod == 0 &&
           get->min_create == 0 && get->max_create == 0;
}

/* nullptr: it is not done yet. One key is always read whole, so that all its users share the read.
 */
static const struct etcd_read *need(struct walk *walk, struct etcd_read wish)
{
    struct etcd_plan *plan = walk->plan;
    struct etcd_read *read = plan->reads;
    bool is_decisive = wish.is_decisive || !plan->has_mirror;

    if (wish.range->kind != ETCD_RANGE_MANY)
        wish = (struct etcd_read){.range = wish.range, .at = wish.at};
    while (read < plan->reads + plan->n_reads &&
           !(etcd_range_eq(read->range, wish.range) && read->limit == wish.limit &&
             read->at == wish.at && read->omits_values == wish.omits_values &&
             read->only_counts == wish.only_counts))
        read++;
    if (read == plan->reads + plan->n_reads) {
        MUST(plan->n_reads++ < plan->reads_max);
        *read = wish;
        read->is_decisive = false;
    }
    read->is_used = true;
    read->is_decisive |= is_decisive && read->range->kind != ETCD_RANGE_EMPTY;
    walk->lacks_read |= !read->is_done;
    return read->is_done ? read : nullptr;
}

static void exceed(struct walk *walk, const char *before, unsigned limit, const char *after)
{
    if (walk->beyond.kind == ETCD_OK)
        (void)etcd_error_explain(&walk->beyond, ETCD_UNIMPLEMENTED, "%s %u %s", before, limit,
                                 after);
}

static bool covers(const struct etcd_plan *plan, uint32_t i, const char *name)
{
    return plan->ranges[i] != nullptr ? etcd_range_has(plan->ranges[i], name)
                                      : strcmp(plan->changes[i].name, name) == 0;
}

bool etcd_plan_changes(const struct etcd_plan *plan, uint32_t n_changes, const char *name)
{
    for (uint32_t i = 0; i < n_changes; i++)
        if (covers(plan, i, name))
            return true;
    return false;
}

static void exceed_changes(struct walk *walk)
{
    exceed(walk, "this request can change at most", OBJECT_WRITES_MAX,
           "keys; delete a larger range in parts");
}

static void fail(struct walk *walk, enum etcd_error_kind kind)
{
    if (walk->plan->error.kind == ETCD_OK)
        (void)etcd_error_set(&walk->plan->error, kind);
}

static void append_change(struct walk *walk, const struct apm2_change *change,
                          const struct etcd_range *range)
{
    struct etcd_plan *plan = walk->plan;

    if (plan->n_changes == OBJECT_WRITES_MAX) {
        exceed_changes(walk);
        return;
    }
    plan->ranges[plan->n_changes] = range;
    plan->changes[plan->n_changes++] = *change;
}

static void add_change(struct walk *walk, const struct apm2_change *change)
{
    struct etcd_plan *plan = walk->plan;

    for (uint32_t i = 0; i < plan->n_changes; i++) {
        if (!covers(plan, i, change->name))
            continue;
        if (!plan->changes[i].is_delete || !change->is_delete)
            exceed(walk, "one request can change a key", 1, "time, so not put and delete it");
        return;
    }
    append_change(walk, change, nullptr);
}

/* ---- operations ---- */

static void plan_get(struct walk *walk, struct etcd_op *op)
{
    const struct etcd_get *get = &op->get;
    struct etcd_read wish = {
        .range = &op->range,
        .omits_values = get->is_count_only || (get->is_keys_only && get->sort != ETCD_BY_VALUE),
    };

    if (walk->plan->has_mirror && get->revision > 0)
        wish.at = (uint64_t)get->revision;
    if (!walk->may_have_changed) {
        wish.only_counts = get->is_count_only;
        wish.limit = etcd_get_reads_few(get) ? (uint64_t)get->limit + 1 : 0;
    }
    const struct etcd_read *read = op->taken.read = need(walk, wish);
    if (read == nullptr || get->revision <= 0)
        return;
    if ((uint64_t)get->revision > read->revision)
        fail(walk, ETCD_FUTURE_REVISION);
    else if ((uint64_t)get->revision < walk->plan->oldest_revision)
        fail(walk, ETCD_COMPACTED);
    else if (wish.at == 0 &&
             ((uint64_t)get->revision < read->revision || walk->plan->n_changes > 0) &&
             walk->beyond.kind == ETCD_OK)
        (void)etcd_error_explain(&walk->beyond, ETCD_UNIMPLEMENTED,
                                 "old revisions cannot be read, because the gateway has no mirror "
                                 "of this caller (see its status); the present one is %" PRIu64
                                 ", so leave out \"revision\"",
                                 read->revision);
}

static void plan_put(struct walk *walk, struct etcd_op *op)
{
    const struct etcd_put *put = &op->put;
    struct apm2_change change = {.name = op->range.from,
                                 .value = put->value.data,
                                 .value_size = put->value.size,
                                 .lease = put->lease};

    if (op->wants_previous || put->keeps_value || put->keeps_lease)
        op->taken.read =
            need(walk, (struct etcd_read){.range = &op->range,
                                          .is_decisive = put->keeps_value || put->keeps_lease});
    if (op->taken.read != nullptr && (put->keeps_value || put->keeps_lease)) {
        const struct apm2_object *present = etcd_read_find(op->taken.read, change.name);
        if (present == nullptr) {
            fail(walk, ETCD_KEY_NOT_FOUND);
            return;
        }
        if (put->keeps_value) {
            change.value = present->value;
            change.value_size = present->value_size;
        }
        if (put->keeps_lease && present->lease != nullptr) {
            change.lease = present->lease;
            change.lease_id = present->lease_id;
        }
    }
    add_change(walk, &change);
}

static uint64_t weight_of(const struct etcd_read *read)
{
    uint64_t weight = read->count - read->n;

    for (size_t i = 0; i < read->n; i++)
        weight += object_name_weight(strlen(read->objects[i]->name));
    return weight;
}

static void plan_range_delete(struct walk *walk, const struct etcd_op *op, uint64_t weight)
{
    const struct etcd_read *read = op->taken.read;
    bool has_effect = false;

    for (size_t i = 0; i < read->n && !has_effect; i++)
        has_effect = !etcd_plan_changes(walk->plan, op->taken.n_before, read->objects[i]->name);
    if (!has_effect)
        return;
    append_change(walk, &(struct apm2_change){.name = op->range.from, .is_delete = true},
                  &op->range);
    walk->plan->weights[walk->plan->n_changes - 1] = (uint32_t)weight;
}

static void plan_delete(struct walk *walk, struct etcd_op *op)
{
    const struct etcd_plan *plan = walk->plan;
    const bool may_be_whole =
        op->range.kind == ETCD_RANGE_MANY && (plan->is_for_validators || !plan->has_mirror);
    const struct etcd_read wish = {.range = &op->range,
                                   .limit = may_be_whole ? OBJECT_RANGE_MAX : OBJECT_WRITES_MAX,
                                   .is_decisive = true,
                                   .omits_values = !op->wants_previous};
    const struct etcd_read *read = op->taken.read = need(walk, wish);

    if (read == nullptr)
        return;
    const uint64_t weight = op->range.kind == ETCD_RANGE_MANY ? weight_of(read) : 0;
    walk->range_weight += weight;
    /* Single deletes keep the order of the changes, if they leave room for all other operations. */
    const bool is_whole =
        may_be_whole && (plan->is_for_validators ||
                         plan->n_changes + read->count + plan->reads_max > OBJECT_WRITES_MAX);
    if (!is_whole && read->count > OBJECT_WRITES_MAX)
        exceed_changes(walk);
    for (uint32_t i = 0; i < op->taken.n_before; i++)
        if (etcd_range_has(&op->range, plan->changes[i].name))
            add_change(walk,
                       &(struct apm2_change){.name = plan->changes[i].name, .is_delete = true});
    if (is_whole)
        plan_range_delete(walk, op, weight);
    for (size_t i = 0; !is_whole && i < read->n; i++)
        add_change(walk, &(struct apm2_change){.name = read->objects[i]->name, .is_delete = true});
}

static void plan_op(struct walk *walk, struct etcd_op *op);

/* An empty range is compared like an absent key. */
static bool holds_for_all(const struct etcd_compare *compare, const struct etcd_read *read,
                          const char *prefix)
{
    for (size_t i = 0; i < read->n; i++)
        if (!etcd_compare_holds(compare, read->objects[i], prefix))
            return false;
    return read->n > 0 || etcd_compare_holds(compare, nullptr, prefix);
}

/* All compares, also those of nested transactions, see the state before the request. */
static void plan_txn(struct walk *walk, struct etcd_op *op)
{
    bool is_known = true, holds = true;

    for (size_t i = 0; i < op->txn.n_compares; i++) {
        const struct etcd_compare *compare = &op->txn.compares[i];
        const struct etcd_read *read =
            need(walk, (struct etcd_read){.range = &compare->range, .is_decisive = true});
        if (read == nullptr)
            is_known = false;
        else
            holds &= holds_for_all(compare, read, walk->plan->prefix);
    }
    op->taken.has_succeeded = holds;
    const struct etcd_branch *branch = holds ? &op->txn.success : &op->txn.failure;
    for (size_t i = 0; is_known && i < branch->n; i++)
        plan_op(walk, &branch->ops[i]);
}

static void plan_op(struct walk *walk, struct etcd_op *op)
{
    op->taken.read = nullptr;
    op->taken.n_before = walk->plan->n_changes;
    if (op->range.kind == ETCD_RANGE_MANY && !walk->plan->has_mirror &&
        ++walk->n_ranges > ETCD_RANGES_MAX) {
        exceed(walk, "one request can get or delete at most", ETCD_RANGES_MAX, "ranges");
        return;
    }
    switch (op->kind) {
    case ETCD_OP_GET:
        plan_get(walk, op);
        break;
    case ETCD_OP_PUT:
        plan_put(walk, op);
        break;
    case ETCD_OP_DELETE:
        plan_delete(walk, op);
        break;
    case ETCD_OP_TXN:
        plan_txn(walk, op);
        break;
    }
    walk->may_have_changed |= op->kind != ETCD_OP_GET;
    op->taken.n_after = walk->plan->n_changes;
}

/* ---- the whole request ---- */

bool etcd_plan_can_expect(const struct etcd_plan *plan)
{
    uint32_t n = 0;

    for (const struct etcd_read *read = plan->reads; read < plan->reads + plan->n_reads; read++) {
        if (!read->is_decisive)
            continue;
        if (++n > OBJECT_WRITES_MAX || read->count > OBJECT_RANGE_MAX)
            return false;
    }
    return true;
}

/* A key that exists has been so since its last change. For an absent key or a range, only the
 * moment of the read is certain, because a delete leaves no trace. Every read began after the
 * request, so the earliest of them is a moment at which the request may take effect. */
static bool find_common_revision(struct etcd_plan *plan)
{
    uint64_t first = 0, last = UINT64_MAX;

    for (const struct etcd_read *read = plan->reads; read < plan->reads + plan->n_reads; read++) {
        if (!read->is_used)
            continue;
        uint64_t since = read->range->kind == ETCD_RANGE_EMPTY ? 0 : read->revision;
        if (read->range->kind == ETCD_RANGE_ONE && read->n > 0)
            since = read->objects[0]->revision;
        first = since > first ? since : first;
        last = read->revision < last ? read->revision : last;
    }
    plan->revision = last;
    return first <= last;
}

static bool uses_reads(const struct etcd_plan *plan)
{
    for (size_t i = 0; i < plan->n_reads; i++)
        if (plan->reads[i].is_used)
            return true;
    return false;
}

enum etcd_verdict etcd_plan_make(struct etcd_plan *plan, struct etcd_op *request)
{
    struct walk walk = {.plan = plan};

    plan->n_changes = 0;
    (void)etcd_error_set(&plan->error, ETCD_OK);
    for (size_t i = 0; i < plan->n_reads; i++)
        plan->reads[i].is_used = plan->reads[i].is_decisive = false;
    plan_op(&walk, request);
    if (plan->n_changes == 0 && !uses_reads(plan))
        (void)need(&walk, (struct etcd_read){.range = &nothing});
    if (walk.lacks_read)
        return ETCD_PLAN_READ;

    if (plan->error.kind != ETCD_OK) {
        plan->n_changes = 0;
        return find_common_revision(plan) ? ETCD_PLAN_REFUSE : ETCD_PLAN_TORN;
    }
    /* No way of evaluating the request avoids this limit, so it is the one to name. */
    if (walk.range_weight > OBJECT_RANGE_MAX)
        (void)etcd_error_explain(&walk.beyond, ETCD_UNIMPLEMENTED,
                                 "a transaction can delete at most %u keys; delete a larger range "
                                 "with a request of its own",
                                 OBJECT_RANGE_MAX);
    if (walk.beyond.kind == ETCD_OK && plan->n_changes > 0 && !plan->is_for_validators &&
        !etcd_plan_can_expect(plan))
        (void)etcd_error_explain(&walk.beyond, ETCD_UNIMPLEMENTED,
                                 "a request that writes can compare or read at most %u keys and "
                                 "ranges, each of at most %u keys",
                                 OBJECT_WRITES_MAX, OBJECT_RANGE_MAX);
    if (walk.beyond.kind != ETCD_OK) {
        plan->error = walk.beyond;
        plan->n_changes = 0;
        /* Reads of different revisions may have led into a branch that no true state takes. */
        return find_common_revision(plan) || !etcd_plan_can_expect(plan) ? ETCD_PLAN_REFUSE
                                                                         : ETCD_PLAN_TORN;
    }
    if (plan->n_changes > 0)
        return ETCD_PLAN_WRITE;
    return find_common_revision(plan) ? ETCD_PLAN_ANSWER : ETCD_PLAN_TORN;
}
