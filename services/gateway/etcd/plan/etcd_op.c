#include "services/gateway/etcd/plan/etcd_op.h"

/* Whether a leaf in or below `op` puts the name, or deletes it in a way that etcd notices. */
static bool touches(const struct etcd_op *op, const char *name, bool counts_deletes)
{
    const struct etcd_branch branches[] = {op->txn.success, op->txn.failure};

    if (op->kind == ETCD_OP_PUT ||
        (op->kind == ETCD_OP_DELETE && counts_deletes && !op->is_open_ended))
        return etcd_range_has(&op->range, name);
    for (size_t b = 0; b < N_ELEMENTS(branches); b++)
        for (size_t i = 0; i < branches[b].n; i++)
            if (touches(&branches[b].ops[i], name, counts_deletes))
                return true;
    return false;
}

/* Whether `other` touches a name that a leaf in or below `op` puts. */
static bool collides(const struct etcd_op *op, const struct etcd_op *other, bool counts_deletes)
{
    const struct etcd_branch branches[] = {op->txn.success, op->txn.failure};

    if (op->kind == ETCD_OP_PUT)
        return touches(other, op->range.from, counts_deletes);
    for (size_t b = 0; b < N_ELEMENTS(branches); b++)
        for (size_t i = 0; i < branches[b].n; i++)
            if (collides(&branches[b].ops[i], other, counts_deletes))
                return true;
    return false;
}

static bool has_duplicate(const struct etcd_branch *branch)
{
    for (size_t i = 0; i < branch->n; i++) {
        const struct etcd_op *op = &branch->ops[i];
        if (etcd_op_has_duplicate(op))
            return true;
        for (size_t k = 0; k < branch->n; k++) {
            const struct etcd_op *other = &branch->ops[k];
            bool is_later_sibling = k > i && op->kind == ETCD_OP_TXN && other->kind == ETCD_OP_TXN;
            if (k != i && collides(op, other, !is_later_sibling))
                return true;
        }
    }
    return false;
}

bool etcd_op_has_duplicate(const struct etcd_op *op)
{
    return has_duplicate(&op->txn.success) || has_duplicate(&op->txn.failure);
}

bool etcd_op_is_serializable(const struct etcd_op *op)
{
    const struct etcd_branch branches[] = {op->txn.success, op->txn.failure};

    for (size_t b = 0; b < N_ELEMENTS(branches); b++)
        for (size_t i = 0; i < branches[b].n; i++)
            if (!branches[b].ops[i].get.is_serializable)
                return false;
    return op->get.is_serializable || branches[0].n + branches[1].n > 0;
}

bool etcd_op_may_write(const struct etcd_op *op)
{
    const struct etcd_branch branches[] = {op->txn.success, op->txn.failure};

    for (size_t b = 0; b < N_ELEMENTS(branches); b++)
        for (size_t i = 0; i < branches[b].n; i++)
            if (etcd_op_may_write(&branches[b].ops[i]))
                return true;
    return op->kind == ETCD_OP_PUT || op->kind == ETCD_OP_DELETE;
}

static int order_of(const struct etcd_compare *compare, const struct apm2_object *object,
                    const char *prefix)
{
    int64_t number = 0;

    switch (compare->target) {
    case ETCD_VALUE:
        return span_cmp(span_of(object->value, object->value_size), compare->value);
    case ETCD_VERSION:
        number = (int64_t)object->n_changes;
        break;
    case ETCD_CREATE:
        number = (int64_t)object->created_revision;
        break;
    case ETCD_MOD:
        number = (int64_t)object->revision;
        break;
    case ETCD_LEASE:
        number = etcd_name_to_lease(prefix, object->lease);
        break;
    }
    return (number > compare->number) - (number < compare->number);
}

bool etcd_compare_holds(const struct etcd_compare *compare, const struct apm2_object *object,
                        const char *prefix)
{
    static const struct apm2_object absent = {0};

    /* An absent key has no value, not even one that differs. Its numbers are 0. */
    if (object == nullptr && compare->target == ETCD_VALUE)
        return false;
    int order = order_of(compare, object != nullptr ? object : &absent, prefix);
    switch (compare->relation) {
    case ETCD_EQUAL:
        return order == 0;
    case ETCD_GREATER:
        return order > 0;
    case ETCD_LESS:
        return order < 0;
    case ETCD_NOT_EQUAL:
        return order != 0;
    }
    return false;
}
