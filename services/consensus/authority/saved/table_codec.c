#include "services/consensus/authority/saved/state_codec.h"

struct span name_codec(struct codec *codec, struct span saved, uint8_t *buffer, uint32_t max)
{
    uint32_t size = codec_loads(codec) ? 0 : (uint32_t)saved.size;
    /* A saving codec changes nothing. */
    uint8_t *bytes = codec_loads(codec) ? buffer : (uint8_t *)(uintptr_t)saved.data;

    codec_text(codec, bytes, &size, max);
    return span_of(bytes, size);
}

static void enter(struct codec *codec, struct authority *authority, struct table *table,
                  const struct table_form *form, uint32_t slot)
{
    const struct hash key = form->key(authority, slot);

    if (!codec_expect(codec, table_find(table, &key) == SLOT_NONE, "an entry is there twice"))
        return;
    table->keys[slot] = key;
    slot_index_insert(&table->index, slot);
    table->n++;
    if (form->index != nullptr)
        form->index(codec, authority, slot);
}

static bool lists_all_free_slots(const struct table *table)
{
    uint32_t slot = table->free_list;

    for (uint32_t n = table->n; n < table->n_touched; n++) {
        if (slot == SLOT_NONE || table_is_used(table, slot))
            return false;
        slot = table->next_free[slot];
    }
    return slot == SLOT_NONE;
}

void table_codec(struct codec *codec, struct authority *authority, struct table *table,
                 const struct table_form *form)
{
    codec_slot(codec, &table->free_list, table->n_touched);
    for (uint32_t slot = 0; slot < table->n_touched && codec_is_good(codec); slot++) {
        bool is_used = !codec_loads(codec) && table_is_used(table, slot);
        codec_bool(codec, &is_used);
        if (!is_used) {
            codec_slot(codec, &table->next_free[slot], table->n_touched);
            continue;
        }
        form->entry(codec, authority, slot);
        if (codec_loads(codec) && codec_is_good(codec))
            enter(codec, authority, table, form, slot);
    }
    if (codec_is_good(codec))
        (void)codec_expect(codec, lists_all_free_slots(table), "a list of free slots is broken");
}
