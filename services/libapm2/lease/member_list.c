#include "services/libapm2/lease/member_list.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "services/libapm2/confirm/listing.h"
#include "services/libapm2/lease/lease_term.h"

/* A page of a list costs about as much as this many reads of one lease. */
constexpr unsigned READS_PER_PAGE = 32;
/* After a list that had too many leases of others. */
constexpr unsigned PAUSE_TTLS = 10;

void member_list_add(struct member_list *list, const struct lease_name *name)
{
    char *prefix = list->common.resource;
    size_t size = 0;

    if (list->n_members++ == 0)
        list->common = *name;
    while (prefix[size] != 0 && prefix[size] == name->resource[size])
        size++;
    prefix[size] = 0;
}

void member_list_remove(struct member_list *list)
{
    list->n_members--;
}

void member_list_release(struct member_list *list)
{
    listing_free(&list->listing);
    free(list->tokens);
    list->tokens = nullptr;
    list->n_tokens = list->listed_ms = 0;
}

bool member_list_is_used(const struct member_list *list)
{
    return list->n_members > READS_PER_PAGE;
}

static int compare_tokens(const void *a, const void *b)
{
    const uint64_t first = *(const uint64_t *)a, second = *(const uint64_t *)b;

    return (first > second) - (first < second);
}

static void take_tokens(struct member_list *list)
{
    const uint64_t n_rows = listing_position(list->listing).n_rows;
    struct listed_lease lease;
    size_t cursor = 0;

    list->tokens = mem_resize(list->tokens, (n_rows + 1) * sizeof(*list->tokens));
    list->n_tokens = 0;
    while (list->n_tokens < n_rows && listing_next_lease(list->listing, &cursor, &lease))
        if (!lease.is_over)
            list->tokens[list->n_tokens++] = lease.fact.token;
    qsort(list->tokens, list->n_tokens, sizeof(*list->tokens), compare_tokens);
    list->listed_ms = list->began_ms;
}

static bool collect(struct member_list *list, uint64_t ttl_ms)
{
    const enum listing_state state = listing_state(list->listing);
    const bool is_too_long =
        listing_position(list->listing).n_pages > 1 + list->n_members / READS_PER_PAGE;

    if (state == LISTING_OPEN && !is_too_long)
        return false;
    if (state == LISTING_DONE)
        take_tokens(list);
    else
        list->next_ms = io_now_ms() + (is_too_long ? PAUSE_TTLS * ttl_ms : lease_retry_ms(ttl_ms));
    listing_free(&list->listing);
    return state == LISTING_DONE;
}

bool member_list_step(struct member_list *list, struct task *owner, uint64_t ttl_ms)
{
    const bool is_new = list->listing != nullptr && collect(list, ttl_ms);
    const struct listing_plan plan = {
        .table = ROWS_LEASES, .space = list->common.space, .prefix = list->common.resource};

    if (list->listing != nullptr || !member_list_is_used(list))
        return is_new;
    if (io_now_ms() < list->next_ms) {
        task_at(owner, list->next_ms);
        return is_new;
    }
    list->began_ms = io_now_ms();
    list->next_ms = list->began_ms + ttl_ms / MEMBER_LOOKS_IN_TTL;
    list->listing = listing_start(owner, &plan);
    return is_new;
}

bool member_list_shows(const struct member_list *list, uint64_t token)
{
    return list->n_tokens > 0 && bsearch(&token, list->tokens, list->n_tokens,
                                         sizeof(*list->tokens), compare_tokens) != nullptr;
}
