#include "services/gateway/etcd/plan/etcd_entry.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct etcd_entry_suffix etcd_entry_suffix(int64_t lease)
{
    struct etcd_entry_suffix suffix;

    (void)snprintf(suffix.text, sizeof(suffix.text), "%s%" PRIx64, lease < 0 ? "-" : "",
                   lease < 0 ? -(uint64_t)lease : (uint64_t)lease);
    return suffix;
}

static bool is_named_after_lease(const struct etcd_op *op)
{
    return op->kind == ETCD_OP_PUT && op->put.lease != nullptr &&
           etcd_name_of_lock(span_of_text(op->range.from), span_of_text(op->put.lease)).is_key;
}

static const struct apm2_object *find_present(const struct etcd_plan *plan, const char *name)
{
    for (const struct etcd_read *read = plan->reads; read < plan->reads + plan->n_reads; read++)
        if (read->is_used && read->at == 0 && read->range->kind == ETCD_RANGE_ONE &&
            strcmp(read->range->from, name) == 0)
            return etcd_read_find(read, name);
    return nullptr;
}

/* Whether a compare of the object leads to the branch that was taken, and would not without it. */
static bool has_decided(const struct etcd_plan *plan, const struct etcd_op *request,
                        const struct apm2_object *object)
{
    const bool has_succeeded = request->taken.has_succeeded;

    for (size_t i = 0; i < request->txn.n_compares; i++) {
        const struct etcd_compare *compare = &request->txn.compares[i];
        if (compare->range.kind == ETCD_RANGE_ONE &&
            strcmp(compare->range.from, object->name) == 0 &&
            etcd_compare_holds(compare, object, plan->prefix) == has_succeeded &&
            etcd_compare_holds(compare, nullptr, plan->prefix) != has_succeeded)
            return true;
    }
    return false;
}

struct etcd_entry etcd_entry_in_the_way(const struct etcd_plan *plan, const struct etcd_op *request)
{
    const struct etcd_branch *missed =
        request->taken.has_succeeded ? &request->txn.failure : &request->txn.success;

    if (request->kind != ETCD_OP_TXN || plan->n_changes > 0)
        return (struct etcd_entry){nullptr, nullptr};
    for (size_t i = 0; i < missed->n; i++) {
        const struct etcd_op *op = &missed->ops[i];
        const struct apm2_object *found =
            is_named_after_lease(op) ? find_present(plan, op->range.from) : nullptr;
        if (found != nullptr && has_decided(plan, request, found))
            return (struct etcd_entry){found, op->put.lease};
    }
    return (struct etcd_entry){nullptr, nullptr};
}
