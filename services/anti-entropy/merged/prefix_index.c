#include "services/anti-entropy/merged/prefix_index.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/observe/merge.h"

constexpr unsigned CHEAP_ROWS_MAX = 16;
constexpr unsigned READ_AHEAD_SLICES_MAX = 8;
constexpr unsigned UNUSED_SLICES_MAX = 512;

static uint64_t hash_of(const struct prefix_index *index, struct span prefix)
{
    uint64_t hash = 0;

    (void)crypto_shorthash((uint8_t *)&hash, prefix.data, prefix.size, index->seed);
    return hash;
}

static struct indexed_prefix *look_up(const struct prefix_index *index, struct span prefix,
                                      uint64_t hash)
{
    for (struct hash_link *at = hash_table_find(&index->table, hash); at != nullptr;
         at = hash_table_next(at)) {
        struct indexed_prefix *found = OWNER_OF(at, struct indexed_prefix, link);
        if (span_eq(span_of(found->bytes, found->size), prefix))
            return found;
    }
    return nullptr;
}

struct indexed_prefix *prefix_index_find(struct prefix_index *index, struct span prefix)
{
    const uint64_t hash = hash_of(index, prefix);
    struct indexed_prefix *found = look_up(index, prefix, hash);

    if (found == nullptr) {
        found = mem_resize(nullptr, sizeof(*found) + prefix.size);
        *found = (struct indexed_prefix){.link.key = hash, .size = prefix.size};
        memcpy(found->bytes, prefix.data, prefix.size);
        hash_table_add(&index->table, &found->link);
        list_append(&index->all, &found->in_all);
        list_append(&index->expected, &found->in_expected);
        index->has_new = true;
    }
    found->used_in_slice = index->slice;
    return found;
}

struct indexed_prefix *prefix_index_expected(const struct prefix_index *index,
                                             const struct indexed_prefix *after)
{
    return OWNER_OF(after != nullptr ? after->in_expected.next : index->expected.first,
                    struct indexed_prefix, in_expected);
}

size_t prefix_index_holders(struct prefix_index *index, struct span key,
                            struct indexed_prefix *ret_holders[3])
{
    size_t sizes[3], n = 0;

    for (size_t i = index->table.n > 0 ? merge_prefixes(key, sizes) : 0; i-- > 0;) {
        const struct span prefix = span_of(key.data, sizes[i]);
        ret_holders[n] = look_up(index, prefix, hash_of(index, prefix));
        n += ret_holders[n] != nullptr;
    }
    return n;
}

static void free_prefix(struct hash_link *link)
{
    struct indexed_prefix *prefix = OWNER_OF(link, struct indexed_prefix, link);

    list_remove(&prefix->in_all);
    list_remove(&prefix->in_expected);
    due_tree_destroy(&prefix->keys);
    free(prefix->unread);
    free(prefix);
}

/* What was read ahead waits for the next turn of its report. */
static uint64_t slices_kept(const struct indexed_prefix *prefix)
{
    if (prefix->n_rows_read > CHEAP_ROWS_MAX || prefix->unread != nullptr)
        return UNUSED_SLICES_MAX;
    return prefix->is_complete && !prefix->was_searched ? READ_AHEAD_SLICES_MAX : 0;
}

void prefix_index_end_slice(struct prefix_index *index)
{
    index->slice++;
    for (struct list_link *at = index->all.first, *next; at != nullptr; at = next) {
        struct indexed_prefix *prefix = OWNER_OF(at, struct indexed_prefix, in_all);
        next = at->next;
        list_remove(&prefix->in_expected);
        if (index->slice > prefix->used_in_slice + slices_kept(prefix)) {
            hash_table_remove(&index->table, &prefix->link);
            free_prefix(&prefix->link);
        }
    }
}

void prefix_index_release(struct prefix_index *index)
{
    hash_table_release(&index->table, free_prefix);
}
