#include "services/consensus/authority/lookup/lease.h"

struct hash lease_key(const struct authority *authority, uint32_t space, struct span resource)
{
    return entry_key(LEASE_TAG, name_span(&authority->spaces[space]), resource);
}

uint32_t lease_find(const struct authority *authority, uint32_t space, struct span resource)
{
    struct hash key = lease_key(authority, space, resource);
    return table_find(&authority->lease_table, &key);
}

uint32_t lease_find_id(const struct authority *authority, const struct hash *id)
{
    return hash_is_zero(id) ? SLOT_NONE : slot_index_find(&authority->lease_ids, id);
}
