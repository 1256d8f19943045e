/* Small sets of namespaces as packed lists of hash64, and the rule for writes without a signing key
 * in a joint namespace. */
#include "common/pure/observe/space_set.h"

#include "common/pure/observe/entry.h"

static bool has_hash64(const struct space_set *set, uint64_t hash64)
{
    for (size_t i = 0; i < set->size / sizeof(hash64); i++)
        if (u64_list_get(space_set_span(set), i) == hash64)
            return true;
    return false;
}

static void add_hash64(struct space_set *set, uint64_t hash64)
{
    if (set->size == sizeof(set->hashes) || has_hash64(set, hash64))
        return;
    u64_list_set(set->hashes, set->size / sizeof(hash64), hash64);
    set->size += sizeof(hash64);
}

struct space_set space_set_of(struct span hashes)
{
    struct space_set set = {.size = 0};

    (void)space_set_unite(&set, hashes);
    return set;
}

bool space_set_has(const struct space_set *set, struct span name)
{
    return set->size > 0 && has_hash64(set, hash64_of(name));
}

void space_set_add(struct space_set *set, struct span name)
{
    add_hash64(set, hash64_of(name));
}

bool space_set_unite(struct space_set *set, struct span hashes)
{
    const size_t size_before = set->size;

    for (size_t i = 0; i < hashes.size / sizeof(uint64_t); i++)
        add_hash64(set, u64_list_get(hashes, i));
    return set->size > size_before;
}

bool joint_spaces_eq(const struct joint_spaces *a, const struct joint_spaces *b)
{
    return span_eq(space_set_span(&a->all), space_set_span(&b->all)) &&
           span_eq(space_set_span(&a->founded), space_set_span(&b->founded));
}

bool joint_id_is_of_node(struct span id, struct span node)
{
    UNCLEARED struct entry_key prefix;

    entry_key_set(&prefix, span_of("node/", strlen("node/")));
    entry_key_add(&prefix, node);
    entry_key_byte(&prefix, '/');
    return span_begins_with(id, entry_key_span(&prefix));
}
