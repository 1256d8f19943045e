#include "services/gateway/etcd/plan/etcd_rights.h"

#include <stdio.h>

/* The range that a client sends for this prefix. UTF-8 has no byte 0xff, so the last one can rise.
 */
static struct etcd_range range_of(const struct key_right *right, const char *prefix,
                                  struct etcd_name room[2])
{
    const size_t size = strlen(right->beginning);
    uint8_t end[KEY_RIGHT_BYTES_MAX];

    if (size == 0)
        return etcd_range_below(prefix, room);
    memcpy(end, right->beginning, size);
    end[size - 1]++;
    return etcd_range_of(prefix, span_of(right->beginning, size), span_of(end, size), room);
}

/* Moves `at` behind a right that covers it. False: none does. */
static bool pass_right(const struct key_rights *rights, const char *prefix, bool is_write,
                       struct etcd_name *at)
{
    UNCLEARED struct etcd_name room[2];

    for (const struct key_right *right = rights->list; right < rights->list + rights->n; right++) {
        const struct etcd_range range = range_of(right, prefix, room);
        if ((right->may_write || !is_write) && etcd_range_has(&range, at->text)) {
            (void)snprintf(at->text, sizeof(at->text), "%s", range.to);
            return true;
        }
    }
    return false;
}

bool etcd_rights_cover(const struct key_rights *rights, const char *prefix,
                       const struct etcd_range *range, bool is_write)
{
    UNCLEARED struct etcd_name at;

    if (rights->n == 0 || range->kind == ETCD_RANGE_EMPTY)
        return true;
    (void)snprintf(at.text, sizeof(at.text), "%s", range->from);
    while (pass_right(rights, prefix, is_write, &at))
        if (range->kind == ETCD_RANGE_ONE || strcmp(at.text, range->to) >= 0)
            return true;
    return false;
}

bool etcd_rights_allow(const struct key_rights *rights, const char *prefix,
                       const struct etcd_op *op)
{
    const struct etcd_branch branches[] = {op->txn.success, op->txn.failure};

    for (size_t i = 0; i < op->txn.n_compares; i++)
        if (!etcd_rights_cover(rights, prefix, &op->txn.compares[i].range, false))
            return false;
    for (size_t b = 0; b < N_ELEMENTS(branches); b++)
        for (size_t i = 0; i < branches[b].n; i++)
            if (!etcd_rights_allow(rights, prefix, &branches[b].ops[i]))
                return false;
    return etcd_rights_cover(rights, prefix, &op->range, op->kind != ETCD_OP_GET);
}
