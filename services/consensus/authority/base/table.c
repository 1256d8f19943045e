#include "services/consensus/authority/base/table.h"

#include "common/pure/base/must.h"

constexpr unsigned SLOTS_PER_STEP = 4096;

bool table_reach(struct table *table, uint32_t n)
{
    if (n <= table->n_usable)
        return true;
    if (n > table->n_reserved) {
        if (table->host != nullptr)
            table->host->exhaust();
        return false;
    }
    uint32_t from = table->n_usable;
    table->n_usable =
        table->n_reserved - n > SLOTS_PER_STEP ? n + SLOTS_PER_STEP : table->n_reserved;
    for (uint32_t i = 0; table->host != nullptr && i < table->n_columns; i++) {
        const struct table_column *column = &table->columns[i];
        table->host->extend((uint8_t *)column->bytes + from * column->slot_size,
                            (table->n_usable - from) * column->slot_size);
    }
    return true;
}

uint32_t table_find(const struct table *table, const struct hash *key)
{
    return slot_index_find(&table->index, key);
}

uint32_t table_take_slot(struct table *table)
{
    uint32_t slot = table->free_list;

    if (slot == SLOT_NONE) {
        MUST(table_reach(table, table->n_touched + 1));
        return table->n_touched++;
    }
    table->free_list = table->next_free[slot];
    return slot;
}

uint32_t table_add(struct table *table, const struct hash *key)
{
    return table_add_hashed(table, key, slot_index_hash(&table->index, key));
}

uint32_t table_add_hashed(struct table *table, const struct hash *key, uint32_t hash)
{
    if (table_is_full(table))
        return SLOT_NONE;

    uint32_t slot = table_take_slot(table);
    table->keys[slot] = *key;
    slot_index_insert_hashed(&table->index, slot, hash);
    table->n++;
    return slot;
}

void table_remove(struct table *table, uint32_t slot)
{
    slot_index_remove(&table->index, slot);
    table->keys[slot] = (struct hash){{0}};
    table->next_free[slot] = table->free_list;
    table->free_list = slot;
    table->n--;
}

uint32_t table_next(const struct table *table, uint32_t slot)
{
    while (slot < table->n_touched && hash_is_zero(&table->keys[slot]))
        slot++;
    return slot < table->n_touched ? slot : SLOT_NONE;
}
