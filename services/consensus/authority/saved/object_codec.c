#include "common/pure/governance/rules.h"
#include "services/consensus/authority/lookup/lease.h"
#include "services/consensus/authority/object/object.h"
#include "services/consensus/authority/object/object_change.h"
#include "services/consensus/authority/object/object_lease.h"
#include "services/consensus/authority/object/object_share.h"
#include "services/consensus/authority/capability/share_count.h"
#include "services/consensus/authority/saved/state_codec.h"
#include "services/consensus/authority/object/object_party.h"

CODEC_COVERS(struct object, 192);
CODEC_COVERS(struct object_author, 80);

#define BROKEN_RING "a link between objects and leases is broken"

/* ---- entries ---- */

static void payers_codec(struct codec *codec, const struct authority *authority,
                         struct object_payers *payers)
{
    codec_u64(codec, &payers->n_made);
    codec_count(codec, &payers->n, N_ELEMENTS(payers->slots));
    (void)codec_expect(codec, payers->n > 0 && payers->n_made <= authority->n_capabilities_made,
                       "an object counts for no capability");
    for (uint32_t i = 0; i < payers->n; i++)
        codec_slot(codec, &payers->slots[i], authority->capability_table.n_touched);
}

static bool has_room(struct codec *codec, struct authority *authority, uint32_t n_cells)
{
    struct objects *objects = &authority->objects;
    uint32_t n_after = objects->n_cells + n_cells;

    return codec_expect(codec,
                        n_after <= authority->limits.object_cells &&
                            table_reach(&objects->cells.table, n_after),
                        "its objects have more cells than there is room for");
}

void party_mark_codec(struct codec *codec, struct party_mark *mark)
{
    codec_key(codec, &mark->key);
    codec_string(codec, mark->member.text, sizeof(mark->member.text));
}

static void author_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    bool *has_author = &authority->objects.all[slot].has_author;

    if (authority->rules >= RULES_PARTIES_OF_ACTS)
        codec_bool(codec, has_author);
    if (!*has_author)
        return;
    party_mark_codec(codec, &authority->objects.authors[slot].mark);
    codec_u64(codec, &authority->objects.authors[slot].height);
}

static void object_codec(struct codec *codec, struct authority *authority, uint32_t slot)
{
    UNCLEARED uint8_t name_bytes[OBJECT_NAME_MAX], lease_bytes[EVENT_RESOURCE_MAX];
    uint8_t *value_bytes = authority->objects.scratch;
    struct object *object = &authority->objects.all[slot];
    const struct object_fact saved = codec_loads(codec)
                                         ? (struct object_fact){.revision = 0}
                                         : object_fact_at(authority, slot, value_bytes);
    uint32_t space = object->space;

    space_codec(codec, authority, &space);
    const struct span name = name_codec(codec, saved.name, name_bytes, OBJECT_NAME_MAX);
    const struct span lease = name_codec(codec, saved.lease, lease_bytes, EVENT_RESOURCE_MAX);
    const struct span value = name_codec(codec, saved.value, value_bytes, OBJECT_VALUE_MAX);
    codec_optional_hash(codec, &object->lease_id);
    codec_u64(codec, &object->revision);
    codec_u64(codec, &object->created);
    codec_u64(codec, &object->n_changes);
    codec_bool(codec, &object->is_typed);
    payers_codec(codec, authority, &object->payers);
    author_codec(codec, authority, slot);
    if (!codec_expect(codec,
                      object_name_is_valid(name, OBJECT_NAME_MAX) &&
                          hash_is_zero(&object->lease_id) !=
                              object_name_is_valid(lease, EVENT_RESOURCE_MAX) &&
                          hash_is_zero(&object->lease_id) == (lease.size == 0),
                      "the name of an object or of its lease is malformed") ||
        !codec_loads(codec) || !has_room(codec, authority, object_cells_of(name.size, value.size)))
        return;
    object->space = (uint8_t)space;
    object_store(authority, slot, name, lease, value);
}

static struct hash key_of_object(const struct authority *authority, uint32_t slot)
{
    return object_key(authority, authority->objects.all[slot].space, object_name(authority, slot));
}

static void index_object(struct codec *, struct authority *authority, uint32_t slot)
{
    struct objects *objects = &authority->objects;

    name_order_insert(&objects->order, &objects->roots[objects->all[slot].space], slot);
    objects->on_lease[slot].next = SLOT_NONE;
}

/* ---- rings: their order is that of the ObjectExpired records ---- */

static void save_ring(struct codec *codec, const struct authority *authority, uint32_t lease)
{
    const struct objects *objects = &authority->objects;
    uint32_t first = object_lease_first(authority, lease);

    for (uint32_t at = first; at != SLOT_NONE; at = ring_next(objects->on_lease, first, at))
        codec_slot(codec, &at, objects->table.n_touched);
}

static void save_rings(struct codec *codec, const struct authority *authority)
{
    if (authority->objects.n_leased == 0)
        return;
    for (uint32_t lease = 0; lease < authority->lease_table.n_touched; lease++)
        save_ring(codec, authority, lease);
    save_ring(codec, authority, SLOT_NONE);
}

static bool is_to_join(const struct objects *objects, uint32_t slot)
{
    return table_is_used(&objects->table, slot) && objects->all[slot].lease_size > 0 &&
           objects->on_lease[slot].next == SLOT_NONE;
}

static void load_rings(struct codec *codec, struct authority *authority)
{
    const struct objects *objects = &authority->objects;
    uint32_t n = 0, slot = SLOT_NONE, last_lease = 0;

    for (uint32_t i = 0; i < objects->table.n_touched; i++)
        n += is_to_join(objects, i);
    for (; n > 0; n--) {
        codec_slot(codec, &slot, objects->table.n_touched);
        if (!codec_expect(codec, is_to_join(objects, slot), BROKEN_RING))
            return;
        uint32_t lease = lease_find_id(authority, &objects->all[slot].lease_id);
        if (!codec_expect(codec, lease >= last_lease, BROKEN_RING))
            return;
        object_lease_join(authority, slot, lease);
        last_lease = lease;
    }
}

/* ---- the keys of locks: leases and places have saved their side ---- */

static void load_role(struct codec *codec, struct authority *authority, uint32_t key,
                      enum lock_role role, uint32_t lock)
{
    const struct objects *objects = &authority->objects;

    if (key != KEY_NONE && codec_expect(codec,
                                        table_is_used(&objects->table, key - 1) &&
                                            objects->all[key - 1].role == LOCK_NONE,
                                        BROKEN_RING))
        object_set_role(authority, key, role, lock);
}

static void load_roles(struct codec *codec, struct authority *authority)
{
    const struct table *leases = &authority->lease_table, *places = &authority->queues.place_table;

    for (uint32_t at = table_next(leases, 0); at != SLOT_NONE; at = table_next(leases, at + 1))
        if (authority->leases[at].key != KEY_DELETED)
            load_role(codec, authority, authority->leases[at].key, LOCK_HOLDS, at);
    for (uint32_t at = table_next(places, 0); at != SLOT_NONE; at = table_next(places, at + 1))
        load_role(codec, authority, authority->queues.places[at].key, LOCK_WAITS, at);
}

/* What the capabilities and the roots' parts count of objects follows from the entries. */
void objects_codec(struct codec *codec, struct authority *authority)
{
    static const struct table_form form = {object_codec, key_of_object, index_object};
    struct table *table = &authority->objects.table;

    if (!codec_is_good(codec))
        return;
    if (codec_loads(codec))
        share_divide_objects(authority);
    if (authority->rules < RULES_OBJECTS)
        return;
    codec_count(codec, &table->n_touched, table->capacity);
    if (!codec_expect(codec, table_reach(table, table->n_touched),
                      "it has more entries than there is room for"))
        return;
    table_codec(codec, authority, table, &form);
    if (!codec_loads(codec))
        save_rings(codec, authority);
    else if (codec_is_good(codec))
        load_rings(codec, authority);
    if (codec_loads(codec) && codec_is_good(codec))
        load_roles(codec, authority);
}
