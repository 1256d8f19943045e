#include "services/anti-entropy/merged/prefix_index.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/observe/merge.h"

#define CHEAP_ROWS_MAX 16u
#define READ_AHEAD_SLICES_MAX 8u
#define UNUSED_SLICES_MAX 512u

static uint64_t hash_of(const struct prefix_index *index, struct span prefix)
{
    uint64_t hash = 0;

    (void)crypto_shorthash((uint8_t *)&hash, prefix.data, prefix.size, index->seed);
    return hash;
}

static struct indexed_prefix **link_to(struct prefix_index *index, struct span prefix,
                                       uint64_t hash)
{
    struct indexed_prefix **link = &index->chains[hash % PREFIX_INDEX_CHAINS];

    while (*link != NULL && !span_eq(span_of((*link)->bytes, (*link)->size), prefix))
        link = &(*link)->next_in_chain;
    return link;
}

struct indexed_prefix *prefix_index_find(struct prefix_index *index, struct span prefix)
{
    const uint64_t hash = hash_of(index, prefix);
    struct indexed_prefix **link = link_to(index, prefix, hash);

    if (*link == NULL) {
        struct indexed_prefix *added = mem_resize(NULL, sizeof(*added) + prefix.size);
        *added = (struct indexed_prefix){.next = index->all, .hash = hash, .size = prefix.size};
        memcpy(added->bytes, prefix.data, prefix.size);
        *(index->expected != NULL ? &index->last_expected->next_expected : &index->expected) =
            added;
        *link = index->all = index->last_expected = added;
        index->has_new = true;
    }
    (*link)->used_in_slice = index->slice;
    return *link;
}

size_t prefix_index_holders(struct prefix_index *index, struct span key,
                            struct indexed_prefix *ret_holders[3])
{
    size_t sizes[3], n = 0;

    for (size_t i = index->all != NULL ? merge_prefixes(key, sizes) : 0; i-- > 0;) {
        const struct span prefix = span_of(key.data, sizes[i]);
        ret_holders[n] = *link_to(index, prefix, hash_of(index, prefix));
        n += ret_holders[n] != NULL;
    }
    return n;
}

static void forget(struct prefix_index *index, struct indexed_prefix **link)
{
    struct indexed_prefix *prefix = *link;

    *link = prefix->next;
    *link_to(index, span_of(prefix->bytes, prefix->size), prefix->hash) = prefix->next_in_chain;
    due_tree_destroy(&prefix->keys);
    free(prefix->unread);
    free(prefix);
}

/* What was read ahead waits for the next turn of its report. */
static uint64_t slices_kept(const struct indexed_prefix *prefix)
{
    if (prefix->n_rows_read > CHEAP_ROWS_MAX || prefix->unread != NULL)
        return UNUSED_SLICES_MAX;
    return prefix->is_complete && !prefix->was_searched ? READ_AHEAD_SLICES_MAX : 0;
}

void prefix_index_end_slice(struct prefix_index *index)
{
    index->expected = NULL;
    index->slice++;
    for (struct indexed_prefix **link = &index->all; *link != NULL;) {
        if (index->slice > (*link)->used_in_slice + slices_kept(*link))
            forget(index, link);
        else
            link = &(*link)->next;
    }
}

void prefix_index_release(struct prefix_index *index)
{
    index->expected = NULL;
    while (index->all != NULL)
        forget(index, &index->all);
}
