#include "services/libapm2/watch/holders.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

static struct holder *new_holder(const struct listed_lease *lease)
{
    const struct span resource = lease->fact.resource, name = lease->fact.holder;
    struct holder *holder = mem_new(1, sizeof(*holder) + resource.size + name.size + 2);

    *holder = (struct holder){.id = lease->fact.id,
                              .token = lease->fact.token,
                              .issuer = lease->issuer,
                              .member = joint_name_of(lease->member),
                              .seq = lease->seq,
                              .issued_ms = lease->fact.issued_ms,
                              .is_provisional = lease->is_provisional,
                              .is_over = lease->is_over};
    memcpy(holder->resource, resource.data, resource.size);
    holder->name = memcpy(holder->resource + resource.size + 1, name.data, name.size);
    return holder;
}

void holders_copy(const struct listing *listing, struct holders *ret_holders)
{
    uint64_t n_rows = listing_position(listing).n_rows;
    struct holders holders = {mem_new(n_rows + 1, sizeof(struct holder *)), 0, UINT64_MAX};
    struct listed_lease lease;
    size_t cursor = 0;

    while (holders.n < n_rows && listing_next_lease(listing, &cursor, &lease)) {
        holders.list[holders.n++] = new_holder(&lease);
        if (lease.is_over)
            holders.over_since_ms = min_u64(holders.over_since_ms, lease.free_ms);
    }
    *ret_holders = holders;
}

static int by_resource(const void *a, const void *b)
{
    return strcmp((*(struct holder *const *)a)->resource, (*(struct holder *const *)b)->resource);
}

void holders_sort(struct holders *holders)
{
    if (holders->n > 1)
        qsort((void *)holders->list, holders->n, sizeof(struct holder *), by_resource);
}

void holders_release(struct holders *holders)
{
    for (size_t i = 0; i < holders->n; i++)
        free(holders->list[i]);
    free((void *)holders->list);
    *holders = (struct holders){.n = 0};
}
